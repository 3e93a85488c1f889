package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Checks that each fault aimed at a pool task has hit a running task, and that the task's work was completed afterwards. */
public final class PoolTaskChecker {
    private PoolTaskChecker() {}

    /** @param planned the faults of the run, each as {@code task-kill:mark} */
    public static CheckResult check(List<Operation> history, List<String> planned) {
        CheckResult.Findings findings = new CheckResult.Findings();
        Map<String, Integer> hits = new TreeMap<>();
        planned.forEach(fault -> hits.put(fault, 0));
        for (Operation task : Operation.ofType(history, OperationType.POOL_TASK)) {
            String fault = task.text("fault") + ":" + task.text("task");
            hits.merge(fault, task.flag("hit") ? 1 : 0, Integer::sum);
            if (!task.isOk()) {
                findings.addViolation(task + ", after " + fault + ": " + task.text("error"));
            }
        }
        hits.forEach((fault, count) -> {
            if (count == 0) {
                findings.addDoubt(fault + " has hit no running task.");
            }
        });
        return findings.toResult(
                "pool-tasks",
                hits.entrySet().stream()
                        .map(one -> one.getKey() + " " + one.getValue())
                        .collect(Collectors.joining(", ", "running tasks hit: ", "")));
    }
}
