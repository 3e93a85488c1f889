package io.holdfast.node.signin;

import io.holdfast.common.DurableFile;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.Account;
import io.holdfast.standard.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what may be used once from being used again. A mark counts at this node at once, and stays in a file until this node sees it in the
 * record, by which it counts everywhere. Nobody waits for that. While nothing is owed, nothing runs. Thread-safe.
 */
final class Spent implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Spent.class);
    private static final Duration AGAIN = Duration.ofSeconds(15);

    private final Path file;
    private final Register register;
    private final InstantSource clock;
    private final Map<UUID, Marks> owed = new ConcurrentHashMap<>();
    private final Semaphore news = new Semaphore(0);
    private final Thread teller;

    Spent(Path file, Register register, InstantSource clock) {
        this.file = file;
        this.register = register;
        this.clock = clock;
        try {
            if (Files.exists(file)) {
                Json.parse(Files.readString(file))
                        .view()
                        .strings()
                        .forEach((id, marks) -> owed.put(UUID.fromString(id), Marks.parse(marks)));
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "{} cannot be read: sessions that were ended here while nobody led may go on until their time is over: {}",
                    file,
                    e.toString());
        }
        teller = Thread.ofVirtual().name("spent").start(this::run);
    }

    boolean has(Account account, String mark) {
        return owed(account).ends().containsKey(mark)
                || register.account(account.id())
                        .orElse(account)
                        .field(Account.SPENT)
                        .contains(mark + ":");
    }

    /** Whether so much of an account is owed that it must not begin more. */
    boolean isFull(Account account) {
        return owed(account).ends().size() >= Marks.MOST;
    }

    private Marks owed(Account account) {
        return owed.getOrDefault(account.id(), Marks.NONE);
    }

    /** Uses something up; false when it was already. */
    synchronized boolean take(Account account, String mark, Instant until) {
        if (has(account, mark)) {
            return false;
        }
        owed.merge(account.id(), new Marks(Map.of(mark, until.getEpochSecond())), Marks::and);
        save();
        news.release();
        return true;
    }

    private void run() {
        try {
            while (true) {
                if (owed.isEmpty()) {
                    news.acquire();
                } else {
                    var _ = news.tryAcquire(AGAIN.toSeconds(), TimeUnit.SECONDS);
                }
                tell();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** One try to bring into the record what is owed. */
    void tell() {
        forgetWhatIsKnown();
        owed.forEach((account, marks) -> {
            try {
                register.spend(account, marks);
            } catch (ApiException e) {
                LOG.debug("What account {} has used up is told later: {}", account, e.getMessage());
            }
        });
    }

    private synchronized void forgetWhatIsKnown() {
        Map<UUID, Marks> before = Map.copyOf(owed);
        if (register.mbr().isPresent()) {
            owed.replaceAll((id, marks) ->
                    register.account(id)
                            .map(a ->
                                    marks.at(clock.instant())
                                            .without(Marks.parse(a.field(Account.SPENT))))
                            .orElse(Marks.NONE));
            owed.values().removeIf(Marks.NONE::equals);
        }
        if (!owed.equals(before)) {
            save();
        }
    }

    /** A full disk must keep nobody from signing in. */
    private void save() {
        Json.Builder all = Json.object();
        owed.forEach((id, marks) -> all.put(id.toString(), marks.print()));
        try {
            DurableFile.writePrivate(file, all.build().print().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn(
                    "Ended sessions and used codes are in memory alone until the record has them: {}",
                    e.toString());
        }
    }

    @Override
    public synchronized void close() {
        owed.clear();
        teller.interrupt();
    }
}
