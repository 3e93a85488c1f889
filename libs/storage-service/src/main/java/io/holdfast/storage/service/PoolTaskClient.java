package io.holdfast.storage.service;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.JobReport;
import io.holdfast.agent.proto.v1.PoolTaskRequest;
import io.holdfast.agent.proto.v1.PoolTasksGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.VerifyRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader's client for one task of a pool. It hands the order to the first member whose grid takes it. A store for which that
 * grid does not answer must be asked directly: one outside the grid, or one outside any pool. Blocking; thread-safe.
 */
public final class PoolTaskClient {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(4);

    private final List<PoolMap.Member> members;
    private final Function<Endpoint, Channel> channels;
    private final Supplier<RequestContext> contexts;
    private PoolTaskRequest pollRequest = PoolTaskRequest.getDefaultInstance();
    private @Nullable Channel coordinator;
    private Map<String, JobReport> reportsByNode = Map.of();

    /** @param members the pool members according to the cluster state; empty for a standalone store */
    public PoolTaskClient(
            List<PoolMap.Member> members, Function<Endpoint, Channel> channels, Supplier<RequestContext> contexts) {
        this.members = List.copyOf(members);
        this.channels = channels;
        this.contexts = contexts;
    }

    /**
     * Starts or polls a verification, like {@link GcClient#verify}.
     *
     * @return this
     */
    public PoolTaskClient verify(UUID run, List<ChunkId> pieces, boolean repair) {
        VerifyRequest.Builder order =
                VerifyRequest.newBuilder().setPieces(WireCodec.bytes(pieces)).setHeals(repair);
        return begin(run, PoolTaskRequest.newBuilder().setVerify(order), Map.of());
    }

    /**
     * Begins a task.
     *
     * @param runs the id under which each store does its part, where that is not the task's
     * @return this
     */
    public synchronized PoolTaskClient begin(UUID task, PoolTaskRequest.Builder order, Map<Endpoint, UUID> runs) {
        pollRequest = PoolTaskRequest.newBuilder()
                .setContext(contexts.get())
                .setTask(WireCodec.bytes(task))
                .build();
        members.forEach(one -> order.putRuns(one.node(), WireCodec.bytes(runs.getOrDefault(one.endpoint(), task))));
        PoolTaskRequest request = order.mergeFrom(pollRequest).build();
        for (int i = 0; i < members.size() && reportsByNode.isEmpty(); i++) {
            coordinator = channels.apply(members.get(i).endpoint());
            send(request);
        }
        return this;
    }

    private void send(PoolTaskRequest request) {
        try {
            reportsByNode = PoolTasksGrpc.newBlockingStub(coordinator)
                    .withDeadlineAfter(CALL_TIMEOUT)
                    .run(request)
                    .getJobsMap();
        } catch (StatusRuntimeException e) {
            reportsByNode = Map.of(); // the caller then asks each store directly and gets its own error
        }
    }

    private synchronized Optional<JobReport> report(Endpoint store) {
        return members.stream()
                .filter(member -> member.endpoint().equals(store))
                .findFirst()
                .map(member -> reportsByNode.get(member.node()));
    }

    /** Whether the last poll reported a job at this store. */
    public boolean runsAt(Endpoint store) {
        return report(store).isPresent();
    }

    /** Returns empty if the grid has no report for the store. */
    public Optional<StoreVerifier.Progress> verifyProgress(Endpoint store) throws RemoteException {
        Optional<JobReport> report = report(store).filter(JobReport::hasVerify);
        return report.isEmpty()
                ? Optional.empty()
                : Optional.of(GcClient.parseProgress(report.get().getVerify()));
    }

    /** Waits for the end of a store's mark or sweep. @return empty if the grid no longer reports the job */
    public Optional<GcClient.Work> awaitGcResult(Endpoint store) throws RemoteException {
        while (!Thread.currentThread().isInterrupted()) {
            synchronized (this) {
                Optional<JobReport> report = report(store);
                if (report.isEmpty()) {
                    return Optional.empty();
                }
                if (!report.get().getCollect().getUnderWay()) {
                    return GcClient.parseResult(report.get().getCollect());
                }
                // Poll without the task's request, so that a restarted member does not run it
                // again.
                send(pollRequest);
            }
        }
        return Optional.empty();
    }
}
