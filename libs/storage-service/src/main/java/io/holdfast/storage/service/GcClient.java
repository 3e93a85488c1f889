package io.holdfast.storage.service;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CollectReply;
import io.holdfast.agent.proto.v1.CollectedWork;
import io.holdfast.agent.proto.v1.CollectorGrpc;
import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.CollectorStatusRequest;
import io.holdfast.agent.proto.v1.EndJobsRequest;
import io.holdfast.agent.proto.v1.EndedJob;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.agent.proto.v1.GcOrder;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.agent.proto.v1.MarkRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.RevokedClient;
import io.holdfast.agent.proto.v1.SweepRequest;
import io.holdfast.agent.proto.v1.VerifyReply;
import io.holdfast.agent.proto.v1.VerifyRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The leader's client for a storage's garbage collector. Blocking; thread-safe. */
public final class GcClient {

    public static final int MAX_VERIFY_PIECES = 1_000;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration END_JOB_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration EXPLAIN_TIMEOUT = Duration.ofMinutes(30);

    /** Bounds a dry-run report, which the leader holds in memory. Enough for half a million pieces. */
    private static final long MAX_EXPLAINED_BYTES = 64L << 20;

    private final CollectorGrpc.CollectorBlockingStub stub;
    private final Supplier<RequestContext> contexts;

    /** The caller closes the channel. */
    public GcClient(Channel channel, Supplier<RequestContext> contexts) {
        this.stub = CollectorGrpc.newBlockingStub(channel);
        this.contexts = contexts;
    }

    /** The result of a finished mark or sweep. */
    public record Work(UUID run, String outcome, List<String> reasons, long frames, long bytes) {
        public Work {
            reasons = List.copyOf(reasons);
        }

        static Optional<Work> of(CollectedWork work) {
            return work.getOutcome().isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Work(
                            WireCodec.uuid(work.getRun(), "run id"),
                            work.getOutcome(),
                            work.getReasonsList(),
                            work.getFrames(),
                            work.getBytes()));
        }
    }

    /** Returns the collector's status; bit i of its {@code held} field stands for {@code ids.get(i)}. */
    public CollectorStatusReply status(List<ChunkId> ids) throws RemoteException {
        CollectorStatusRequest request = CollectorStatusRequest.newBuilder()
                .setContext(contexts.get())
                .setIds(WireCodec.bytes(ids))
                .build();
        return call(() -> stub(CALL_TIMEOUT).collectorStatus(request));
    }

    /** Returns the result of the storage's most recently finished mark or sweep. */
    public static Optional<Work> lastResult(CollectorStatusReply status) throws RemoteException {
        return parseReply(() -> Work.of(status.getLast()));
    }

    /** Closes the sessions of finished jobs. */
    public void endJobs(Collection<UUID> jobs) throws RemoteException {
        var _ = end(jobs, CALL_TIMEOUT);
    }

    /** Closes one job's sessions, with a short timeout. Returns the bytes it uploaded; empty from an older release. */
    public Optional<Long> endJob(UUID job) throws RemoteException {
        return end(List.of(job), END_JOB_TIMEOUT).stream().findFirst();
    }

    private List<Long> end(Collection<UUID> jobs, Duration timeout) throws RemoteException {
        EndJobsRequest request = EndJobsRequest.newBuilder()
                .setContext(contexts.get())
                .setJobs(WireCodec.uuids(jobs))
                .build();
        return call(() -> stub(timeout).endJobs(request)).getSentList();
    }

    public static List<EndedJob> toEndedJobs(EndedJobPieces ended) {
        return ended.pieces().entrySet().stream()
                .map(job -> EndedJob.newBuilder()
                        .setJob(WireCodec.bytes(job.getKey()))
                        .setPiece(job.getValue().map(WireCodec::bytes).orElse(ByteString.EMPTY))
                        .build())
                .toList();
    }

    public static List<RevokedClient> toRevokedClients(EndedJobPieces ended) {
        return ended.revoked().entrySet().stream()
                .map(client -> RevokedClient.newBuilder()
                        .setClient(WireCodec.bytes(client.getKey()))
                        .setUntilSecond(client.getValue())
                        .build())
                .toList();
    }

    /** Builds a mark request without its context and run id. */
    public static MarkRequest markOrder(GcOrder order, Collection<ChunkId> expired, EndedJobPieces ended) {
        return MarkRequest.newBuilder()
                .setOrder(order)
                .setExpired(WireCodec.bytes(List.copyOf(expired)))
                .addAllEnded(toEndedJobs(ended))
                .addAllRevoked(toRevokedClients(ended))
                .build();
    }

    /** Orders a mark. @return how it ended; empty when it is in progress */
    public Optional<Work> mark(UUID run, GcOrder order, Collection<ChunkId> expired, EndedJobPieces ended)
            throws RemoteException {
        MarkRequest request = markOrder(order, expired, ended).toBuilder()
                .setContext(contexts.get())
                .setRun(WireCodec.bytes(run))
                .build();
        return parseResult(call(() -> stub(CALL_TIMEOUT).mark(request)));
    }

    static Optional<Work> parseResult(CollectReply reply) throws RemoteException {
        return parseReply(() -> Work.of(reply.getWork()));
    }

    /** Orders a sweep. @return how it ended; empty when it is in progress */
    public Optional<Work> sweep(UUID run, GcOrder order, GcStanding standing) throws RemoteException {
        SweepRequest request = SweepRequest.newBuilder()
                .setContext(contexts.get())
                .setRun(WireCodec.bytes(run))
                .setOrder(order)
                .setStanding(standing)
                .build();
        return parseResult(call(() -> stub(CALL_TIMEOUT).sweep(request)));
    }

    /**
     * Starts a verification or polls its progress.
     *
     * @param pieces at most 1,000 PIECE frames; empty for the whole store
     * @param repair whether to repair damage from the other site
     */
    public StoreVerifier.Progress verify(UUID run, List<ChunkId> pieces, boolean repair) throws RemoteException {
        VerifyRequest request = VerifyRequest.newBuilder()
                .setContext(contexts.get())
                .setRun(WireCodec.bytes(run))
                .setPieces(WireCodec.bytes(pieces))
                .setHeals(repair)
                .build();
        return parseProgress(call(() -> stub(CALL_TIMEOUT).verify(request)));
    }

    static StoreVerifier.Progress parseProgress(VerifyReply reply) throws RemoteException {
        return parseReply(() -> new StoreVerifier.Progress(
                reply.getEnded(),
                reply.getFrames(),
                reply.getBytes(),
                reply.getAllBytes(),
                reply.getFound(),
                reply.getLeft(),
                WireCodec.chunkIds(reply.getPieces(), MAX_VERIFY_PIECES),
                reply.getProblem()));
    }

    /** Streams a dry-run report to {@code lines}. Sets the request's context. */
    public void explain(ExplainRequest.Builder request, Consumer<ExplainReply> lines) throws RemoteException {
        ExplainRequest built = request.setContext(contexts.get()).build();
        try {
            long bytes = 0;
            for (Iterator<ExplainReply> replies = stub(EXPLAIN_TIMEOUT).explain(built); replies.hasNext(); ) {
                ExplainReply line = replies.next();
                bytes += line.getSerializedSize();
                if (bytes > MAX_EXPLAINED_BYTES) {
                    throw new RemoteException.Unknown(
                            "The storage sent too long a report: more than %s bytes".formatted(MAX_EXPLAINED_BYTES),
                            null);
                }
                lines.accept(line);
            }
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    private CollectorGrpc.CollectorBlockingStub stub(Duration deadline) {
        return stub.withDeadlineAfter(deadline);
    }

    private static <T> T call(Supplier<T> call) throws RemoteException {
        try {
            return call.get();
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    private static <T> T parseReply(Supplier<T> reading) throws RemoteException {
        try {
            return reading.get();
        } catch (FormatException e) {
            throw new RemoteException.Unknown("The storage's answer is malformed", e);
        }
    }
}
