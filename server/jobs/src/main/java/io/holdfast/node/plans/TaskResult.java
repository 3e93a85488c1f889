package io.holdfast.node.plans;

import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Site;

/** How an attempt of a task has ended. */
record TaskResult(TaskState state, String message) {
    static TaskResult done(String message) {
        return new TaskResult(TaskState.DONE, message);
    }

    static TaskResult failed(String message) {
        return new TaskResult(TaskState.FAILED, message);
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
}
