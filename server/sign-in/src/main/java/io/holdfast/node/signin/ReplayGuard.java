package io.holdfast.node.signin;

import io.holdfast.common.DurableFile;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.UserAccount;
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
 * Prevents the reuse of single-use tokens. A mark takes effect locally at once, and is kept in a file until it appears in the
 * cluster state, where it applies to all nodes. Replication is asynchronous, and idle when nothing is pending. Thread-safe.
 */
final class ReplayGuard implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplayGuard.class);
    private static final Duration AGAIN = Duration.ofSeconds(15);

    private final Path file;
    private final AccountStore accounts;
    private final InstantSource clock;
    private final Map<UUID, UsedTokenMarks> owed = new ConcurrentHashMap<>();
    private final Semaphore news = new Semaphore(0);
    private final Thread teller;

    ReplayGuard(Path file, AccountStore accounts, InstantSource clock) {
        this.file = file;
        this.accounts = accounts;
        this.clock = clock;
        try {
            if (Files.exists(file)) {
                Json.parse(Files.readString(file))
                        .view()
                        .strings()
                        .forEach((id, marks) ->
                                owed.put(UUID.fromString(id), UsedTokenMarks.parse(marks)));
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "{} cannot be read: sessions that were ended here without a leader may stay valid until they expire: {}",
                    file,
                    e.toString());
        }
        teller = Thread.ofVirtual().name("spent").start(this::run);
    }

    boolean has(UserAccount account, String mark) {
        return owed(account).ends().containsKey(mark)
                || accounts.account(account.id())
                        .orElse(account)
                        .field(UserAccount.SPENT)
                        .contains(mark + ":");
    }

    /** Whether the account has so many unreplicated marks that it must not start another session. */
    boolean isFull(UserAccount account) {
        return owed(account).ends().size() >= UsedTokenMarks.MOST;
    }

    private UsedTokenMarks owed(UserAccount account) {
        return owed.getOrDefault(account.id(), UsedTokenMarks.NONE);
    }

    /** Marks a token as used; returns false if it already was. */
    synchronized boolean take(UserAccount account, String mark, Instant until) {
        if (has(account, mark)) {
            return false;
        }
        owed.merge(
                account.id(),
                new UsedTokenMarks(Map.of(mark, until.getEpochSecond())),
                UsedTokenMarks::and);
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

    /** Makes one attempt to write the pending marks to the cluster state. */
    void tell() {
        forgetWhatIsKnown();
        owed.forEach((account, marks) -> {
            try {
                accounts.spend(account, marks);
            } catch (ApiException e) {
                LOG.debug(
                        "Used codes and sessions of account {} will be recorded later: {}",
                        account,
                        e.getMessage());
            }
        });
    }

    private synchronized void forgetWhatIsKnown() {
        Map<UUID, UsedTokenMarks> before = Map.copyOf(owed);
        if (accounts.mbr().isPresent()) {
            owed.replaceAll((id, marks) ->
                    accounts.account(id)
                            .map(a ->
                                    marks.at(clock.instant())
                                            .without(
                                                    UsedTokenMarks.parse(
                                                            a.field(UserAccount.SPENT))))
                            .orElse(UsedTokenMarks.NONE));
            owed.values().removeIf(UsedTokenMarks.NONE::equals);
        }
        if (!owed.equals(before)) {
            save();
        }
    }

    /** Saves the pending marks. A failure is only logged, so that a full disk does not block sign-ins. */
    private void save() {
        Json.Builder all = Json.object();
        owed.forEach((id, marks) -> all.put(id.toString(), marks.print()));
        try {
            DurableFile.writePrivate(file, all.build().print().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn(
                    "Ended sessions and used codes are in memory alone until the cluster state has them: {}",
                    e.toString());
        }
    }

    @Override
    public synchronized void close() {
        owed.clear();
        teller.interrupt();
    }
}
