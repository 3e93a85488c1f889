package io.holdfast.node.service.search;

import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules the indexing of new backups ahead of searches: one idle client at a time, some minutes after its backup. An agent that
 * misses its turn catches up at its next backup or search. One leader thread scans the jobs once per {@link #QUIET_PERIOD}.
 */
public final class SearchIndexScheduler implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(SearchIndexScheduler.class);

    static final Duration QUIET_PERIOD = Duration.ofMinutes(5);

    private final Supplier<ClusterState> state;
    private final Consumer<StateQueries.Client> indexer;
    private final InstantSource clock;

    /** By client, the end time of the newest backup that its agent was asked to index. */
    private final Map<UUID, Long> requestedUpToMicros = new HashMap<>();

    /** Backups that ended earlier are skipped, so that a starting node does not call every agent. */
    private final long cutoffMicros;

    private Instant lastScan;

    /** @param indexer asks a client's agent to update its index; may block or throw */
    public SearchIndexScheduler(
            Supplier<ClusterState> state, Consumer<StateQueries.Client> indexer, InstantSource clock) {
        this.state = state;
        this.indexer = indexer;
        this.clock = clock;
        this.lastScan = clock.instant();
        this.cutoffMicros = Micros.of(lastScan.minus(QUIET_PERIOD.multipliedBy(2)));
    }

    @Override
    public synchronized void run() {
        if (Duration.between(lastScan, clock.instant()).abs().compareTo(QUIET_PERIOD) < 0) {
            return;
        }
        lastScan = clock.instant();
        for (Map.Entry<UUID, Long> due : dueClients(state.get()).entrySet()) {
            if (Thread.currentThread().isInterrupted()) {
                return; // leadership was lost
            }
            requestedUpToMicros.put(due.getKey(), due.getValue());
            try {
                StateQueries.of(state.get())
                        .client(due.getKey())
                        .filter(client -> !client.view().isDevice())
                        .ifPresent(indexer);
            } catch (RuntimeException e) {
                LOG.info(
                        "Client {} does not index its backups now: {}",
                        due.getKey(),
                        AgentReportTruncator.truncateLine(e.getMessage()));
            }
        }
    }

    /** Only backups of the current epoch count, because right after a failover the storage is needed for restores. */
    private Map<UUID, Long> dueClients(ClusterState now) {
        long quietSince = Micros.of(lastScan.minus(QUIET_PERIOD));
        Map<UUID, Long> due = new HashMap<>();
        for (JobRecord job : now.jobs()) {
            if (job.row().isPresent()
                    && !job.isContinuous()
                    && !job.isUndoCopy()
                    && job.epoch().equals(now.epoch())
                    && job.endedMicros() <= quietSince
                    && job.endedMicros() > requestedUpToMicros.getOrDefault(job.client(), cutoffMicros)) {
                due.merge(job.client(), job.endedMicros(), Math::max);
            }
        }
        now.openJobs().stream().filter(job -> !job.isContinuous()).forEach(job -> due.remove(job.client()));
        return due;
    }
}
