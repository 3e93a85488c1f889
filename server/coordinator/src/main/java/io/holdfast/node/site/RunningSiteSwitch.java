package io.holdfast.node.site;

import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.jobs.SwitchoverTimeouts;
import io.holdfast.standard.Epoch;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A failover or switchover command in progress. */
final class RunningSiteSwitch {
    final UUID operation;
    final String reason;
    final String operator;
    final Epoch fromEpoch;
    final UUID fromLineage;
    final SwitchoverTimeouts timeouts;
    final Set<UUID> checkpointedJobs = new TreeSet<>();
    volatile @Nullable String abortReason;
    final long startNanos = System.nanoTime();
    final List<StepView> steps = new ArrayList<>();
    final CompletableFuture<Epoch> result = new CompletableFuture<>();
    long lastStepNanos = startNanos;

    RunningSiteSwitch(
            UUID operation,
            String reason,
            String operator,
            Epoch fromEpoch,
            UUID fromLineage,
            SwitchoverTimeouts timeouts) {
        this.operation = operation;
        this.reason = reason;
        this.operator = operator;
        this.fromEpoch = fromEpoch;
        this.fromLineage = fromLineage;
        this.timeouts = timeouts;
    }

    synchronized void recordStep(String name, String detail) {
        long now = System.nanoTime();
        steps.add(new StepView(name, (now - lastStepNanos) / 1_000_000, detail));
        lastStepNanos = now;
    }

    synchronized List<StepView> steps() {
        return List.copyOf(steps);
    }

    synchronized MoveView progress(String currentActivity) {
        long millis = (System.nanoTime() - lastStepNanos) / 1_000_000;
        return new MoveView(operation, steps, currentActivity, millis);
    }
}
