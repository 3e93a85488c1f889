package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.EndReason;
import io.holdfast.transport.wire.RemoteException;

/** Runs a restore on its machine. One that stops because it would replace something gets its undo copy, and is ordered again. */
record RestoreExecutor(RaftClusterStateStore stateStore, UndoCopier undoCopier, JobExecutor machine)
        implements JobExecutor {
    @Override
    public Attempt attempt(JobRecord job, JobFollower follower) throws RemoteException, InterruptedException {
        if (UndoPlanner.isSaved(stateStore.state(), job)) {
            return machine.attempt(job, follower);
        }
        if (UndoPlanner.mustSave(job)
                && machine instanceof AgentExecutor agents
                && agents.describe(job).filter(agent -> !agent.getSavesFirst()).isPresent()) {
            throw ApiException.usage(
                    "The agent is older than release 0.5, and cannot save what it would replace; nothing was restored",
                    "Upgrade it, or give that data up with --no-undo");
        }
        Attempt attempt = machine.attempt(job, follower);
        if (attempt instanceof Attempt.Ended(Outcome outcome)
                && EndReason.ofWord(outcome.getReason()) == EndReason.UNSAVED) {
            return undoCopier
                    .save(job, outcome, follower.timeouts::requestedStopReason)
                    .<Attempt>map(Attempt.Ended::new)
                    .orElseGet(() -> {
                        follower.silentSinceNanos = System.nanoTime();
                        return new Attempt.Advanced();
                    });
        }
        return attempt;
    }
}
