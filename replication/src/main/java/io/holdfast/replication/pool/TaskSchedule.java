package io.holdfast.replication.pool;

import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Repeats one kind of task in a grid. Each job returns the delay until its member's next job, so a member that works for hours
 * delays no other. Thread-safe.
 */
final class TaskSchedule {
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    /** Caps the delay that a member can request. */
    private static final Duration MAX_DELAY = Duration.ofMinutes(2);

    private final TaskKind kind;
    private final LongSupplier nanoClock;
    private final Set<String> busyMembers = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> dueNanosByMember = new ConcurrentHashMap<>();

    TaskSchedule(TaskKind kind, LongSupplier nanoClock) {
        this.kind = kind;
        this.nanoClock = nanoClock;
    }

    /** Encodes a job's result: the delay until the next job. */
    static byte[] encodeResult(Duration untilDue) {
        return ByteBuffer.allocate(Long.BYTES).putLong(untilDue.toNanos()).array();
    }

    /** Starts one task on the members that are due and idle. */
    synchronized void run(ComputeGrid grid, List<String> members) {
        long now = nanoClock.getAsLong();
        List<String> ready = members.stream()
                .filter(one -> !busyMembers.contains(one) && now - dueNanosByMember.getOrDefault(one, now) >= 0)
                .toList();
        if (ready.isEmpty()) {
            return;
        }
        busyMembers.addAll(ready);
        GridTask task = grid.execute(kind, new byte[0], ready);
        for (String member : ready) {
            var _ = task.result(member)
                    .thenApply(result -> ByteBuffer.wrap(result).getLong())
                    .exceptionally(_ -> RETRY_DELAY.toNanos())
                    .thenAccept(pause -> {
                        dueNanosByMember.put(member, nanoClock.getAsLong() + Math.clamp(pause, 0, MAX_DELAY.toNanos()));
                        busyMembers.remove(member);
                    });
        }
    }
}
