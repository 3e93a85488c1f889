package io.holdfast.node.plans;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.RemoteException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of the leader through which plans and warm stand-ins act.
 *
 * @param openBackup opens a backup with its lock, subject to the ack policy
 * @param rollOver ends a continuous job, whose successor begins at once; false if it goes on
 * @param replicatedCheckpoint the newest clean checkpoint of an open job that DR has
 * @param ls asks an agent for the names in a backup
 * @param switchover blocks until the switchover has ended
 */
public record PlanContext(
        RaftClusterStateStore stateStore,
        NodeRpcClients rpcClients,
        JobRunner jobRunner,
        JobProgressTracker progressTracker,
        BiConsumer<Client, Job> openBackup,
        Function<Client, List<ClientView.Wal>> continuousStatus,
        Predicate<JobRecord> rollOver,
        Function<JobRecord, Optional<PieceHeader>> replicatedCheckpoint,
        Function<Requests.Listing, List<EntryView>> ls,
        Function<BrowseApi.Comparison, BrowseApi.ChangeList> compare,
        BiConsumer<Client, Endpoint> pushHooks,
        Consumer<Requests.Switchover> switchover,
        Audit audit,
        InstantSource clock) {
    private static final Logger LOG = LoggerFactory.getLogger(PlanContext.class);

    void open(StateCommand.JobOpened job) {
        stateStore.submit(job, job.job().id());
        jobRunner.follow(job.job().id());
    }

    /** Asks a job's agent to stop it. */
    void cancel(JobRecord job) {
        try {
            jobRunner.cancel(job);
        } catch (RemoteException | ApiException e) {
            LOG.info("Job {} was cancelled, but its agent does not answer: {}", job.id(), e.getMessage());
        }
    }

    /** Whether a client has a checkpoint that is no backup yet, because its job was interrupted. */
    boolean isWalUnlisted(UUID client) {
        return stateStore.queries().client(client).map(continuousStatus).orElse(List.of()).stream()
                .anyMatch(wal -> Boolean.TRUE.equals(wal.listing()));
    }

    long nowMicros() {
        return Micros.now(clock);
    }

    Moment now() {
        return Moment.of(nowMicros());
    }

    UUID newId() {
        return Uuid7.of(clock.millis(), new SecureRandom());
    }
}
