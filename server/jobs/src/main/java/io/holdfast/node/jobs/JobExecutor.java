package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.transport.wire.RemoteException;

/** Does the work of one kind of job. {@link JobRunner} repeats an attempt until it has an outcome, and so does a new leader. */
interface JobExecutor {
    /**
     * Begins the job, or attaches to it if it runs already, and blocks while it runs.
     *
     * @throws RemoteException if the job's machine has refused, or did not answer
     * @throws ApiException if the job cannot run
     */
    Attempt attempt(JobRecord job, JobFollower follower) throws RemoteException, InterruptedException;

    /** How an attempt has ended. */
    sealed interface Attempt {
        record Ended(Outcome outcome) implements Attempt {}

        /** A step before the job's own work is done. The job is read again, since it may have ended meanwhile. */
        record Advanced() implements Attempt {}

        /** The event stream broke after the agent had responded, so the agent may still be working. */
        record Disconnected() implements Attempt {}

        /** The agent says that it has accepted a higher epoch. */
        record HigherEpoch(RemoteException.Refused refusal) implements Attempt {}
    }
}
