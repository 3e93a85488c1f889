package io.holdfast.node.jobs;

import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.PendingSwitchover;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Job;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Source;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides which jobs a switchover waits for, which it stops, and how those resume later. Pure.
 *
 * <table>
 * <caption>A job that is open when the switchover begins</caption>
 * <tr><td>ends during the drain</td><td>keeps its outcome</td></tr>
 * <tr><td>backup, open at the drain timeout</td><td>its agent is asked to stop: CHECKPOINTED. If its client is still backed up,
 *     a successor is opened as soon as the switchover ends; else when the client is backed up again</td></tr>
 * <tr><td>restore, likewise</td><td>CHECKPOINTED, and its message says how to order it again: the files that it
 *     has written are at the site that is left, and the client's stand-in is another machine</td></tr>
 * <tr><td>its agent does not stop within {@link AgentTimeouts#STOP_TIMEOUT}</td><td>the same, without the agent: what it sent
 *     last is not kept</td></tr>
 * <tr><td>open {@link SwitchoverTimeouts#STOP_TIMEOUT} after that</td><td>its end was not committed; the switchover is aborted</td></tr>
 * </table>
 *
 * <p>A successor reads its source again and sends what the storage lacks: the agent's file cache belongs to an epoch and a store.
 * Its id follows from the job and the epoch, so two leaders of one epoch open the same one; the cluster state prevents a second
 * successor in another epoch.
 */
public final class JobDrainPlanner {
    private JobDrainPlanner() {}

    /** The next step of a switchover that is draining jobs. */
    public sealed interface Next {
        /** No job is open, so the switchover can proceed. */
        record Drained() implements Next {}

        /** Wait for these jobs to end by themselves. */
        record Await(List<JobRecord> jobs) implements Next {}

        /** Ask the agents to stop these jobs. */
        record Stop(List<JobRecord> jobs) implements Next {}

        /** Abort the switchover, because these jobs did not stop in time. */
        record GiveUp(List<JobRecord> jobs) implements Next {}
    }

    /** @param elapsed the time since the switchover was prepared */
    public static Next nextStep(List<JobRecord> openJobs, Duration elapsed, SwitchoverTimeouts timeouts) {
        if (openJobs.isEmpty()) {
            return new Next.Drained();
        }
        if (elapsed.compareTo(timeouts.drain()) < 0) {
            return new Next.Await(openJobs);
        }
        return elapsed.compareTo(timeouts.drain().plus(SwitchoverTimeouts.STOP_TIMEOUT)) < 0
                ? new Next.Stop(openJobs)
                : new Next.GiveUp(openJobs);
    }

    /** Returns the message to store for a checkpointed job. {@link #displayMessage} adds its successor. */
    public static String checkpointMessage(JobRecord job, Optional<PendingSwitchover> switchover) {
        String by = "Checkpointed by "
                + switchover.map(m -> "the switchover to " + m.target().word()).orElse("a switchover");
        if (job.isBackup()) {
            return by + "; what it had stored is kept";
        }
        String target = Source.place(job.output());
        if (Source.isNamed(target)) {
            return by + "; it will not resume. Start the restore to " + target + " again";
        }
        String how = JobPlanner.writesWholePiece(job.job())
                ? ": holdfast restore "
                        + job.piece().map(UUID::toString).orElse("BACKUP")
                        + " --to CLIENT --target "
                        + target
                : " as before, with";
        return "%s; the files that it had restored stay in %s, and it will not resume. Start it again%s --overwrite changed%s"
                .formatted(
                        by,
                        target,
                        how,
                        RestoreSpec.of(job.job()).has(RestoreSpec.Flag.NUMERIC_OWNERS) ? " --numeric-owners" : "");
    }

    /** Returns a job's stored message, followed by how it continues if it is a checkpointed backup. */
    public static String displayMessage(ClusterState state, JobRecord job) {
        if (job.state() != JobState.CHECKPOINTED || !job.isBackup()) {
            return job.message();
        }
        UUID next = job.continuedBy().orElse(null);
        if (next == null) {
            return job.message()
                    + ". Continues as another job as soon as a site is active at which its client is backed up";
        }
        String where =
                state.job(next).map(j -> "at " + j.epoch().site().word() + " ").orElse("");
        return job.message() + ". Continues " + where + "as job " + next;
    }

    /** Returns the checkpointed backups to resume: no switchover is in progress, and the active site backs up their client. */
    static List<JobRecord> resumableBackups(ClusterState state) {
        if (!state.isSeeded() || state.pendingSwitchover().isPresent()) {
            return List.of();
        }
        StateQueries queries = StateQueries.of(state);
        return state.checkpointedJobs().stream()
                .filter(JobRecord::awaitsSuccessor)
                .filter(j -> queries.client(j.client())
                        .filter(c ->
                                queries.noBackupReason(c, state.epoch().site()).isEmpty())
                        .isPresent())
                .toList();
    }

    /**
     * Builds the job that continues a checkpointed backup in this epoch, with the same client, sources and level.
     *
     * @throws io.holdfast.node.api.ApiException if the client's device, policy or key is gone
     */
    public static StateCommand.JobOpened successor(StateQueries queries, JobRecord job, Client client) {
        Job next = JobPlanner.repeatBackup(queries, client, job.job(), successorId(queries, job));
        JobPlanner.requireRunnable(queries, client, next);
        return new StateCommand.JobOpened(next, job.kind(), job.client(), job.level(), Optional.of(job.id()));
    }

    private static UUID successorId(StateQueries queries, JobRecord job) {
        UUID name = StateQueries.idOf(
                "successor/" + job.id() + "/" + queries.state().epoch());
        return Uuid7.of(job.endedMicros() / 1000, name.getMostSignificantBits(), name.getLeastSignificantBits());
    }

    /** Returns one line for each checkpointed backup whose successor is pending or running. */
    public static List<String> statusLines(StateQueries queries) {
        List<String> all = new ArrayList<>();
        for (JobRecord job : queries.state().checkpointedJobs()) {
            String name = queries.clientName(job.client());
            Optional<UUID> running = job.continuedBy()
                    .filter(id -> queries.state()
                            .job(id)
                            .filter(j -> j.state() == JobState.OPEN)
                            .isPresent());
            if (job.awaitsSuccessor() && queries.client(job.client()).isPresent()) {
                all.add("Backup %s of %s is CHECKPOINTED, and continues when its client is backed up at the active site"
                        .formatted(job.id(), name));
            } else if (running.isPresent()) {
                all.add("Backup %s of %s was CHECKPOINTED, and continues as job %s"
                        .formatted(job.id(), name, running.get()));
            }
        }
        return all;
    }
}
