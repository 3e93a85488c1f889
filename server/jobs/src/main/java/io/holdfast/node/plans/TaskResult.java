package io.holdfast.node.plans;

import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Site;
import java.util.Optional;
import java.util.UUID;

/** How an attempt of a task has ended. */
record TaskResult(TaskState state, String message) {
    private static final int MAX_MESSAGE_CHARS = 400;

    static TaskResult done(String message) {
        return new TaskResult(TaskState.DONE, message);
    }

    static TaskResult failed(String message) {
        return new TaskResult(TaskState.FAILED, message);
    }

    static TaskResult notTested(String why) {
        return new TaskResult(TaskState.SKIPPED, "Not tested: " + why);
    }

    static TaskResult of(ActionReply reply, Site machine) {
        if (!reply.getSucceeded()) {
            return failed("On its machine at " + machine.word() + ": " + reply.getMessage());
        }
        return new TaskResult(reply.getWarns() ? TaskState.WARNING : TaskState.DONE, reply.getMessage());
    }

    /** @param prefix comes before the message of a job that is complete */
    static TaskResult of(JobRecord job, String prefix) {
        return switch (job.state()) {
            case COMPLETE -> done((prefix + job.message()).strip());
            case COMPLETE_WITH_WARNINGS -> new TaskResult(TaskState.WARNING, (prefix + job.message()).strip());
            default -> failed(job.message());
        };
    }

    /** Makes a message fit into the run, which the cluster state stores. The task's job has all of it. */
    static String shorten(String message, Optional<UUID> job) {
        if (message.length() <= MAX_MESSAGE_CHARS) {
            return LogSanitizer.of(message);
        }
        int end = message.lastIndexOf(". ", MAX_MESSAGE_CHARS - 1);
        return (end < 0 ? LogSanitizer.of(message, MAX_MESSAGE_CHARS) : LogSanitizer.of(message.substring(0, end + 1)))
                + job.map(id -> " The rest: holdfast jobs " + id).orElse("");
    }
}
