package io.holdfast.node.plans;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides which tasks of a test run in the throwaway copies of its machines, and which cannot be tested. Pure. */
final class IsolationRules {
    private IsolationRules() {}

    /** The steps need each other, so either all machines are isolated, or none is used. */
    static boolean isIsolated(PlanRun test, Task task) {
        List<Task> copies = test.tasksOf(Kind.ISOLATE);
        return copies.stream().allMatch(copy -> copy.state() == TaskState.DONE)
                && copies.stream().anyMatch(copy -> copy.clientName().equals(task.clientName()))
                && (task.kind() != Kind.RESTORE || SourceRestores.fitsIsolation(task.subject()));
    }

    /** The result of a task that is not worth trying. A check would only wait for its timeout, and name a wrong cause. */
    static Optional<TaskResult> withoutTrying(PlanRun test, Task task) {
        return switch (task.kind()) {
            case RESTORE ->
                preview(test, task)
                        .filter(preview -> preview.state() == TaskState.FAILED)
                        .map(IsolationRules::notTried);
            case ISOLATE -> firstBefore(test, task, TaskState.FAILED).map(IsolationRules::notTried);
            case PREPARE, START, CHECK ->
                firstBefore(test, task, TaskState.FAILED)
                        .map(IsolationRules::notTried)
                        .or(() -> firstBefore(test, task, TaskState.SKIPPED)
                                .map(missing -> TaskResult.notTested("it may need: " + missing.title())))
                        .or(() -> before(test, task)
                                .filter(other -> other.kind() == Kind.RESTORE && !isIsolated(test, other))
                                .findFirst()
                                .map(outside ->
                                        TaskResult.notTested("it may need %s, which a test does not start beside it"
                                                .formatted(outside.subject()))))
                        .or(() -> Optional.of(TaskResult.notTested("no source of this client can be isolated"))
                                .filter(_ -> !isIsolated(test, task)));
            default -> Optional.empty();
        };
    }

    /** The pre-flight's dry run of a restore. */
    static Optional<Task> preview(PlanRun run, Task restore) {
        return run.tasksOf(Kind.PREVIEW).stream()
                .filter(other -> other.clientName().equals(restore.clientName())
                        && other.subject().equals(restore.subject()))
                .findFirst();
    }

    private static TaskResult notTried(Task failed) {
        return new TaskResult(TaskState.SKIPPED, "Not tried, after the failure of: " + failed.title());
    }

    private static Optional<Task> firstBefore(PlanRun test, Task task, TaskState state) {
        return before(test, task).filter(other -> other.state() == state).findFirst();
    }

    private static Stream<Task> before(PlanRun test, Task task) {
        return test.tasks().stream()
                .filter(other -> other.stage() < task.stage()
                        || (other.stage() == task.stage()
                                && other.clientName().equals(task.clientName())
                                && other.kind().compareTo(task.kind()) < 0));
    }
}
