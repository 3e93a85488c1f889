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
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(15);

    private final Path file;
    private final AccountStore accounts;
    private final InstantSource clock;
    private final Map<UUID, UsedTokenMarks> pendingMarks = new ConcurrentHashMap<>();
    private final Semaphore wakeUp = new Semaphore(0);
    private final Thread replicatorThread;

    ReplayGuard(Path file, AccountStore accounts, InstantSource clock) {
        this.file = file;
        this.accounts = accounts;
        this.clock = clock;
        try {
            if (Files.exists(file)) {
                Json.parse(Files.readString(file))
                        .view()
                        .strings()
                        .forEach((id, marks) -> pendingMarks.put(UUID.fromString(id), UsedTokenMarks.parse(marks)));
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.warn(
                    "{} cannot be read: sessions that were ended here without a leader may stay valid until they expire: {}",
                    file,
                    e.toString());
        }
        replicatorThread = Thread.ofVirtual().name("spent").start(this::run);
    }

    boolean isUsed(UserAccount account, String mark) {
        return pendingMarksOf(account).expiryByMark().containsKey(mark)
                || accounts.account(account.id())
                        .orElse(account)
                        .field(UserAccount.SPENT_FIELD)
                        .contains(mark + ":");
    }

    /** Whether the account has so many unreplicated marks that it must not start another session. */
    boolean hasTooManyPending(UserAccount account) {
        return pendingMarksOf(account).expiryByMark().size() >= UsedTokenMarks.MAX_PER_ACCOUNT;
    }

    private UsedTokenMarks pendingMarksOf(UserAccount account) {
        return pendingMarks.getOrDefault(account.id(), UsedTokenMarks.NONE);
    }

    /** Marks a token as used; returns false if it already was. */
    synchronized boolean tryConsume(UserAccount account, String mark, Instant expiry) {
        if (isUsed(account, mark)) {
            return false;
        }
        pendingMarks.merge(
                account.id(), new UsedTokenMarks(Map.of(mark, expiry.getEpochSecond())), UsedTokenMarks::merge);
        save();
        wakeUp.release();
        return true;
    }

    private void run() {
        try {
            while (true) {
                if (pendingMarks.isEmpty()) {
                    wakeUp.acquire();
                } else {
                    var _ = wakeUp.tryAcquire(RETRY_INTERVAL.toSeconds(), TimeUnit.SECONDS);
                }
                replicatePending();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Makes one attempt to write the pending marks to the cluster state. */
    void replicatePending() {
        prunePending();
        pendingMarks.forEach((account, marks) -> {
            try {
                accounts.recordUsedTokens(account, marks);
            } catch (ApiException e) {
                LOG.debug("Used codes and sessions of account {} will be recorded later: {}", account, e.getMessage());
            }
        });
    }

    private synchronized void prunePending() {
        Map<UUID, UsedTokenMarks> before = Map.copyOf(pendingMarks);
        if (accounts.mbr().isPresent()) {
            pendingMarks.replaceAll((id, marks) -> accounts.account(id)
                    .map(a -> marks.unexpiredAt(clock.instant())
                            .without(UsedTokenMarks.parse(a.field(UserAccount.SPENT_FIELD))))
                    .orElse(UsedTokenMarks.NONE));
            pendingMarks.values().removeIf(UsedTokenMarks.NONE::equals);
        }
        if (!pendingMarks.equals(before)) {
            save();
        }
    }

    /** Saves the pending marks. A failure is only logged, so that a full disk does not block sign-ins. */
    private void save() {
        Json.Builder all = Json.object();
        pendingMarks.forEach((id, marks) -> all.put(id.toString(), marks.print()));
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
        pendingMarks.clear();
        replicatorThread.interrupt();
    }
}
