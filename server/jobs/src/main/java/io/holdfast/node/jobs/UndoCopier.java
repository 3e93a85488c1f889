package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.UndoCopy;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Makes the undo copy for which a restore has stopped, whoever has ordered that restore. A new leader may repeat each call. Blocks;
 * thread-safe.
 */
public record UndoCopier(RaftClusterStateStore stateStore, JobProgressTracker progressTracker, JobRunner runner) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * @param stop why the restore was asked to stop, once it was
     * @return how the restore ends; empty if it has its copy, and is to be ordered again
     */
    Optional<Outcome> save(JobRecord restore, Outcome unsaved, Supplier<Optional<CancelRequest.Reason>> stop)
            throws InterruptedException {
        UUID id = UndoPlanner.copyJobId(restore.id());
        if (stop.get().isEmpty() && stateStore.state().job(id).isEmpty()) {
            try {
                stateStore.submit(UndoPlanner.copyFor(stateStore.queries(), restore, unsaved.getUnsavedInParent()), id);
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.UNKNOWN) {
                    return Optional.of(notSaved(e.getMessage() + ". " + e.next()));
                }
                Thread.sleep(POLL_INTERVAL);
                return Optional.empty(); // the agent asks again
            }
            runner.follow(id);
        }
        while (stop.get().isEmpty() && isOpen(id)) {
            progressTracker.recordProgress(
                    restore.id(),
                    progressTracker.viewFromMemory(id).progress().toBuilder()
                            .setPhase("save for undo")
                            .build());
            Thread.sleep(POLL_INTERVAL);
        }
        Optional<JobRecord> copy = stateStore.state().job(id);
        if (stop.get().isPresent()) {
            copy.filter(_ -> isOpen(id)).ifPresent(this::cancel);
            return Optional.of(Outcome.newBuilder()
                    .setState(
                            stop.get().get() == CancelRequest.Reason.CHECKPOINT
                                    ? Outcome.State.CHECKPOINTED
                                    : Outcome.State.CANCELLED)
                    .setMessage("Cancelled on request; nothing was restored")
                    .build());
        }
        return copy.filter(job -> !job.state().isComplete()).map(job -> notSaved(job.message()));
    }

    /** Saves a device's settings for a group restore, which has no restore jobs. @return why that has failed, if it has */
    public Optional<String> saveSettings(UUID device, UUID groupRestore) throws InterruptedException {
        UndoCopy link = new UndoCopy(UndoPlanner.derivedId(groupRestore, device.toString()), groupRestore);
        UUID id = UndoPlanner.copyJobId(link.restore());
        if (stateStore.state().job(id).isEmpty()) {
            StateQueries queries = stateStore.queries();
            StateQueries.Client client = queries.client(device.toString());
            try {
                stateStore.submit(
                        UndoPlanner.copyOf(queries, client, client.view().backupRoot(), link), id);
            } catch (ApiException e) {
                return Optional.of(notSaved(e.getMessage() + ". " + e.next()).getMessage());
            }
            runner.follow(id);
        }
        while (isOpen(id)) {
            Thread.sleep(POLL_INTERVAL);
        }
        return stateStore
                .state()
                .job(id)
                .filter(job -> !job.state().isComplete())
                .map(job -> notSaved(job.message()).getMessage());
    }

    private static Outcome notSaved(String why) {
        return Outcome.newBuilder()
                .setState(Outcome.State.FAILED)
                .setReason(EndReason.REFUSED.word())
                .setMessage(
                        "Nothing was restored, because what is there could not be saved first. To give it up, add --no-undo. "
                                + why)
                .build();
    }

    private void cancel(JobRecord copy) {
        try {
            runner.cancel(copy);
        } catch (RemoteException e) {
            // The runner ends a job whose agent does not answer.
        }
    }

    private boolean isOpen(UUID id) {
        return stateStore
                .state()
                .job(id)
                .filter(job -> job.state() == JobState.OPEN)
                .isPresent();
    }

    /** Waits for the restore that precedes this one in an undo, and returns whether this one may run. */
    boolean awaitPredecessor(JobRecord job, BooleanSupplier isStopped) throws InterruptedException {
        UUID id = UndoPlanner.predecessorOf(job).orElse(null);
        if (id == null) {
            return true;
        }
        while (isOpen(id) && !isStopped.getAsBoolean()) {
            Thread.sleep(POLL_INTERVAL);
        }
        return stateStore
                .state()
                .job(id)
                .filter(previous -> previous.state().isComplete())
                .isPresent();
    }
}
