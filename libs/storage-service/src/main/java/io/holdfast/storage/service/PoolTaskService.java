package io.holdfast.storage.service;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.JobReport;
import io.holdfast.agent.proto.v1.PoolTaskReply;
import io.holdfast.agent.proto.v1.PoolTaskRequest;
import io.holdfast.agent.proto.v1.PoolTasksGrpc;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC service PoolTasks: runs an order of the leader as a task of this member's grid, and tells how far its jobs are. Each
 * member judges the order as if the leader had given it directly ({@link GcService#runGridJob}). Thread-safe.
 */
public final class PoolTaskService extends PoolTasksGrpc.PoolTasksImplBase {
    /** The peer roles that may call this service. */
    public static final Set<String> ROLES = GcService.ROLES;

    /** How long a call waits for the task to finish. */
    private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(1);

    /** A task that is not polled for this long is cancelled. */
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(15);

    private static final int MAX_TASKS = 16;

    /** Begins tasks, as {@code ComputeGrid} does. */
    public interface Grid {
        GridTask execute(TaskKind kind, byte[] order, Collection<String> members);
    }

    private record RequestedTask(GridTask task, long lastPolledNanos) {}

    private final Grid grid;
    private final RequestContextCheck contextCheck;
    private final Map<UUID, RequestedTask> tasksById = new HashMap<>();

    public PoolTaskService(Grid grid, RequestContextCheck contextCheck) {
        this.grid = grid;
        this.contextCheck = contextCheck;
    }

    @Override
    public void run(PoolTaskRequest request, StreamObserver<PoolTaskReply> replies) {
        StorageService.respond(replies, () -> {
            var _ = contextCheck.acceptStale(request.getContext());
            GridTask task = getOrStartTask(request);
            task.await(RESULT_TIMEOUT);
            PoolTaskReply.Builder reply = PoolTaskReply.newBuilder();
            for (String member : task.members()) {
                task.latest(member)
                        .flatMap(PoolTaskService::parseReport)
                        .ifPresent(report -> reply.putJobs(member, report));
            }
            return reply.build();
        });
    }

    private static Optional<JobReport> parseReport(byte[] bytes) {
        try {
            return Optional.of(JobReport.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
            return Optional.empty(); // the leader then asks that member itself
        }
    }

    private synchronized GridTask getOrStartTask(PoolTaskRequest request) {
        UUID id = WireCodec.uuid(request.getTask(), "task id");
        RequestedTask known = tasksById.get(id);
        GridTask task = known == null ? begin(request) : known.task();
        tasksById.put(id, new RequestedTask(task, System.nanoTime()));
        if (known == null) {
            scheduleExpiry(id);
        }
        return task;
    }

    private GridTask begin(PoolTaskRequest request) {
        TaskKind kind = kind(request);
        if (kind == null) {
            throw RpcErrors.refused("This storage runs no such task", "Ask each member itself");
        }
        // Finished tasks stay until they time out, unless their slots are needed.
        if (tasksById.size() >= MAX_TASKS) {
            tasksById.values().removeIf(one -> one.task().hasEnded());
        }
        if (tasksById.size() >= MAX_TASKS) {
            throw RpcErrors.refused("This storage runs many tasks", "Ask each member itself");
        }
        return grid.execute(kind, request.toByteArray(), request.getRunsMap().keySet());
    }

    private static @Nullable TaskKind kind(PoolTaskRequest request) {
        return switch (request.getOrderCase()) {
            case MARK -> TaskKind.MARK;
            case SWEEP -> TaskKind.SWEEP;
            case VERIFY -> TaskKind.VERIFY;
            case ORDER_NOT_SET -> null;
        };
    }

    private void scheduleExpiry(UUID id) {
        CompletableFuture.delayedExecutor(POLL_TIMEOUT.toMillis() / 3, TimeUnit.MILLISECONDS)
                .execute(() -> expireIfIdle(id));
    }

    private synchronized void expireIfIdle(UUID id) {
        RequestedTask asked = tasksById.get(id);
        if (asked != null && System.nanoTime() - asked.lastPolledNanos() < POLL_TIMEOUT.toNanos()) {
            scheduleExpiry(id);
        } else if (asked != null) {
            tasksById.remove(id);
            asked.task().cancel();
        }
    }
}
