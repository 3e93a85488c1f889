package io.holdfast.portal.ledger;

import io.holdfast.node.api.FeedApi;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a {@link JobStatsStore} in sync with the cluster's feed. Only one thread may poll; the rest is thread-safe. */
public final class JobFeedConsumer {
    private static final Logger LOG = LoggerFactory.getLogger(JobFeedConsumer.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

    /** Statistics that were last in sync longer ago are reported as incomplete. */
    private static final Duration MAX_STALENESS = Duration.ofMinutes(2);

    /** How many systems are backfilled before the feed is polled for new jobs again. */
    private static final int BACKFILL_BATCH_SIZE = 100;

    private final JobStatsStore statsStore;
    private final FeedApi feed;
    private final InstantSource clock;
    private volatile Instant lastInSyncAt = Instant.EPOCH;
    private long lastPrunedDay;

    public JobFeedConsumer(JobStatsStore statsStore, FeedApi feed, InstantSource clock) {
        this.statsStore = statsStore;
        this.feed = feed;
        this.clock = clock;
    }

    /** Polls the feed until the thread is interrupted. A failure is retried, and logged only once. */
    public void run() {
        String lastError = "";
        while (!Thread.currentThread().isInterrupted()) {
            boolean more = false;
            try {
                more = pollOnce();
                lastError = "";
            } catch (RuntimeException e) {
                String why = String.valueOf(e.getMessage());
                if (!why.equals(lastError)) {
                    LOG.warn("Could not update the job statistics; will retry: {}", why);
                }
                lastError = why;
            }
            if (!more) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }

    /** Processes one page of the feed, and returns whether more work is pending. */
    boolean pollOnce() {
        Instant now = clock.instant();
        FeedCursorEntity cursor = statsStore.cursor();
        FeedApi.Page page = feed.runs(new FeedApi.Ask(cursor.place(), null));
        // A page filtered by another roster than the stored one has skipped jobs that would never
        // be fetched.
        if (!page.roster().equals(cursor.roster())) {
            lastInSyncAt = Instant.EPOCH;
            statsStore.updateRoster(feed.roster());
            return true;
        }
        if (!page.cursor().equals(cursor.place())) {
            statsStore.storePage(page);
        }
        if (page.more()) {
            return true;
        }
        lastInSyncAt = now;
        List<Long> behind = statsStore.systemsToBackfill();
        behind.stream().limit(BACKFILL_BATCH_SIZE).forEach(system -> backfill(system, cursor.roster()));
        long today = LocalDate.ofInstant(now, ZoneOffset.UTC).toEpochDay();
        if (today != lastPrunedDay) {
            statsStore.prune(today);
            lastPrunedDay = today;
        }
        return !behind.isEmpty();
    }

    private void backfill(long system, String roster) {
        FeedApi.Page page = feed.runs(new FeedApi.Ask("", system));
        while (page.roster().equals(roster)) {
            statsStore.storeBackfillPage(system, page);
            if (!page.more()) {
                return;
            }
            page = feed.runs(new FeedApi.Ask(page.cursor(), system));
        }
    }

    /** Whether the store has all jobs of these systems, except for the most recent ones. */
    public boolean isComplete(List<Long> systems) {
        return lastInSyncAt.plus(MAX_STALENESS).isAfter(clock.instant()) && statsStore.isInSync(systems);
    }
}
