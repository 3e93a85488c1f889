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
    private static final Duration PAUSE = Duration.ofSeconds(10);

    /** Statistics that were last in sync longer ago are reported as incomplete. */
    private static final Duration FRESH = Duration.ofMinutes(2);

    /** How many systems are backfilled before the feed is polled for new jobs again. */
    private static final int BETWEEN = 100;

    private final JobStatsStore stats;
    private final FeedApi feed;
    private final InstantSource clock;
    private volatile Instant level = Instant.EPOCH;
    private long prunedDay;

    public JobFeedConsumer(JobStatsStore stats, FeedApi feed, InstantSource clock) {
        this.stats = stats;
        this.feed = feed;
        this.clock = clock;
    }

    /** Polls the feed until the thread is interrupted. A failure is retried, and logged only once. */
    public void run() {
        String said = "";
        while (!Thread.currentThread().isInterrupted()) {
            boolean more = false;
            try {
                more = round();
                said = "";
            } catch (RuntimeException e) {
                String why = String.valueOf(e.getMessage());
                if (!why.equals(said)) {
                    LOG.warn("Could not update the job statistics; will retry: {}", why);
                }
                said = why;
            }
            if (!more) {
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    /** Processes one page of the feed, and returns whether more work is pending. */
    boolean round() {
        Instant now = clock.instant();
        FeedCursorEntity place = stats.place();
        FeedApi.Page page = feed.runs(new FeedApi.Ask(place.place(), null));
        // A page filtered by another roster than the stored one has skipped jobs that would never
        // be fetched.
        if (!page.roster().equals(place.roster())) {
            level = Instant.EPOCH;
            stats.follow(feed.roster());
            return true;
        }
        if (!page.cursor().equals(place.place())) {
            stats.take(page);
        }
        if (page.more()) {
            return true;
        }
        level = now;
        List<Long> behind = stats.behind();
        behind.stream().limit(BETWEEN).forEach(system -> catchUp(system, place.roster()));
        long today = LocalDate.ofInstant(now, ZoneOffset.UTC).toEpochDay();
        if (today != prunedDay) {
            stats.prune(today);
            prunedDay = today;
        }
        return !behind.isEmpty();
    }

    private void catchUp(long system, String roster) {
        FeedApi.Page page = feed.runs(new FeedApi.Ask("", system));
        while (page.roster().equals(roster)) {
            stats.catchUp(system, page);
            if (!page.more()) {
                return;
            }
            page = feed.runs(new FeedApi.Ask(page.cursor(), system));
        }
    }

    /** Whether the store has all jobs of these systems, except for the most recent ones. */
    public boolean isComplete(List<Long> systems) {
        return level.plus(FRESH).isAfter(clock.instant()) && stats.isLevel(systems);
    }
}
