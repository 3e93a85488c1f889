package io.holdfast.node.service;

import io.holdfast.node.jobs.AgentWords;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has agents index their new backups, so that a search need not wait for that: one client after the other, some minutes
 * after the backup, unless it has a job. An agent that misses its turn catches up at its next backup or search. Run by the leader, in one
 * thread; it looks at the record's jobs once in {@link #QUIET}.
 */
public final class IndexCare implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(IndexCare.class);

    static final Duration QUIET = Duration.ofMinutes(5);

    private final Supplier<ClusterState> state;
    private final Consumer<RecordView.Client> index;
    private final InstantSource clock;

    /** For each client, the end of the newest backup that its agent was told to index. */
    private final Map<UUID, Long> told = new HashMap<>();

    /** Backups that ended before have had their turn: a node that starts does not call every agent. */
    private final long firstMicros;

    private Instant looked;

    /** @param index tells a client's agent; may block, and throw */
    public IndexCare(
            Supplier<ClusterState> state, Consumer<RecordView.Client> index, InstantSource clock) {
        this.state = state;
        this.index = index;
        this.clock = clock;
        this.looked = clock.instant();
        this.firstMicros =
                ChronoUnit.MICROS.between(Instant.EPOCH, looked.minus(QUIET.multipliedBy(2)));
    }

    @Override
    public synchronized void run() {
        if (Duration.between(looked, clock.instant()).abs().compareTo(QUIET) < 0) {
            return;
        }
        looked = clock.instant();
        for (Map.Entry<UUID, Long> due : due(state.get()).entrySet()) {
            if (Thread.currentThread().isInterrupted()) {
                return; // this node leads no more
            }
            told.put(due.getKey(), due.getValue());
            try {
                RecordView.in(state.get())
                        .client(due.getKey())
                        .filter(client -> !client.view().isDevice())
                        .ifPresent(index);
            } catch (RuntimeException e) {
                LOG.info(
                        "Client {} does not index its backups now: {}",
                        due.getKey(),
                        AgentWords.line(e.getMessage()));
            }
        }
    }

    /** Backups of this epoch alone count: just after a failover, the storage is needed for restores. */
    private Map<UUID, Long> due(ClusterState now) {
        long quietSince = ChronoUnit.MICROS.between(Instant.EPOCH, looked.minus(QUIET));
        Map<UUID, Long> due = new HashMap<>();
        for (JobRecord job : now.jobs()) {
            if (job.row().isPresent()
                    && job.epoch().equals(now.epoch())
                    && job.endedMicros() <= quietSince
                    && job.endedMicros() > told.getOrDefault(job.client(), firstMicros)) {
                due.merge(job.client(), job.endedMicros(), Math::max);
            }
        }
        now.openJobs().forEach(job -> due.remove(job.client()));
        return due;
    }
}
