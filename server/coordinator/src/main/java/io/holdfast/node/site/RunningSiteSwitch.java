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
    final Epoch from;
    final UUID fromLineage;
    final SwitchoverTimeouts limits;
    final Set<UUID> stopped = new TreeSet<>();
    volatile @Nullable String gaveUp;
    final long startNanos = System.nanoTime();
    final List<StepView> steps = new ArrayList<>();
    final CompletableFuture<Epoch> done = new CompletableFuture<>();
    long lastNanos = startNanos;

    RunningSiteSwitch(
            UUID operation,
            String reason,
            String operator,
            Epoch from,
            UUID fromLineage,
            SwitchoverTimeouts limits) {
        this.operation = operation;
        this.reason = reason;
        this.operator = operator;
        this.from = from;
        this.fromLineage = fromLineage;
        this.limits = limits;
    }

    synchronized void step(String name, String detail) {
        long now = System.nanoTime();
        steps.add(new StepView(name, (now - lastNanos) / 1_000_000, detail));
        lastNanos = now;
    }

    synchronized List<StepView> steps() {
        return List.copyOf(steps);
    }

    synchronized MoveView soFar(String doing) {
        long millis = (System.nanoTime() - lastNanos) / 1_000_000;
        return new MoveView(operation, steps, doing, millis);
    }
}
