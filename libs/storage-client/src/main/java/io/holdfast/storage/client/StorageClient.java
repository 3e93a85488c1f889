package io.holdfast.storage.client;

import com.google.common.collect.Iterables;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.holdfast.agent.proto.v1.CloseSessionRequest;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.HaveReply;
import io.holdfast.agent.proto.v1.HaveRequest;
import io.holdfast.agent.proto.v1.InventoryEntry;
import io.holdfast.agent.proto.v1.InventoryRequest;
import io.holdfast.agent.proto.v1.KnowReply;
import io.holdfast.agent.proto.v1.KnowRequest;
import io.holdfast.agent.proto.v1.OpenSessionReply;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.PieceReply;
import io.holdfast.agent.proto.v1.PieceRequest;
import io.holdfast.agent.proto.v1.ProveShareReply;
import io.holdfast.agent.proto.v1.ProveShareRequest;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.StoreStatusReply;
import io.holdfast.agent.proto.v1.StoreStatusRequest;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.tls.MultiConnectionChannel;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The gRPC client of one storage service, used by agents and other storage services. All calls block and may come from any number
 * of threads; each carries a context of its own. An interrupted call leaves the thread's interrupt flag set and throws a
 * {@link RemoteException}.
 */
public final class StorageClient implements StorageTarget {

    /** The maximum number of ids in one Have request. */
    public static final int MAX_HAVE_IDS = 4096;

    /** For calls such as CommitPiece, which verifies a whole manifest. */
    private static final int LONG_TIMEOUT_FACTOR = 10;

    private static final int SEND_AHEAD_BYTES = 2 << 20;

    /**
     * A client's timeouts and limits.
     *
     * @param callTimeout of one call; ten times as much for commits and inventories
     * @param stallTimeout of a stream: how long the storage may be silent
     * @param maxInFlightBytes of one {@link PutStream}: sent and not yet durable
     */
    public record Options(Duration callTimeout, Duration stallTimeout, long maxInFlightBytes) {
        /** A minute for calls and for silence; 32 MiB of frames in flight. */
        public static final Options DEFAULT = new Options(Duration.ofSeconds(60), Duration.ofSeconds(60), 32L << 20);
    }

    private final Channel channel;
    private final Supplier<RequestContext> contexts;
    private final Options options;
    private final LinkLatency latency = new LinkLatency();
    private final StripedReader reader;

    /**
     * The caller closes the channel.
     *
     * @param contexts called once per RPC; see {@link WireCodec#contexts}
     */
    public StorageClient(Channel channel, Supplier<RequestContext> contexts, Options options) {
        this.channel = channel;
        this.contexts = contexts;
        this.options = options;
        this.reader = new StripedReader(latency, options.stallTimeout());
    }

    /**
     * Opens a session for a job, as its agent.
     *
     * @param identifier physical output of a backup or input of a restore
     * @param ticket that came with the job order
     */
    @Override
    public StorageSession openSession(UUID job, String identifier, OpenSessionRequest.Purpose purpose, Ticket ticket)
            throws RemoteException {
        return openSession(job, identifier, purpose, ticket, "");
    }

    /** @param pool the printed pool map; empty for a standalone storage */
    StorageSession openSession(
            UUID job, String identifier, OpenSessionRequest.Purpose purpose, Ticket ticket, String pool)
            throws RemoteException {
        OpenSessionRequest request = OpenSessionRequest.newBuilder()
                .setContext(contexts.get())
                .setJob(WireCodec.bytes(job))
                .setIdentifier(identifier)
                .setPurpose(purpose)
                .setTicket(ticket)
                .setPool(pool)
                .setCanAsk(true)
                .build();
        OpenSessionReply reply = call(StorageGrpc.getOpenSessionMethod(), request, 1);
        try {
            return new StorageSession(
                    WireCodec.uuid(reply.getSession(), "session id"),
                    WireCodec.uuid(reply.getStoreIncarnation(), "store incarnation"),
                    reply.getAskFirst(),
                    Duration.ofSeconds(reply.getIdleSeconds()));
        } catch (FormatException e) {
            throw new RemoteException.Unknown("The storage's answer is malformed", e);
        }
    }

    /**
     * Declares the client's earlier backups, whose frames the session may then reuse.
     *
     * @param pieces ids of PIECE frames, at most 1000
     * @return the usable ones; bit i stands for {@code pieces.get(i)}
     */
    @Override
    public BitSet declareBasePieces(StorageSession session, List<ChunkId> pieces) throws RemoteException {
        return know(session, pieces, Set.of());
    }

    /** @param absent the pool members that the session has excluded */
    BitSet know(StorageSession session, List<ChunkId> pieces, Set<String> absent) throws RemoteException {
        KnowRequest request = KnowRequest.newBuilder()
                .setContext(contexts.get())
                .setSession(WireCodec.bytes(session.id()))
                .setPieces(WireCodec.bytes(pieces))
                .addAllAbsent(absent)
                .build();
        KnowReply reply = call(StorageGrpc.getKnowMethod(), request, 1);
        return WireCodec.bits(reply.getKnown());
    }

    /** Uses a single request. */
    @Override
    public BitSet missingPieces(UUID operation, List<ChunkId> pieces) throws RemoteException {
        StorageSession session = openReplicationSession(operation);
        try {
            return missing(session, pieces);
        } finally {
            closeSession(session);
        }
    }

    /**
     * Which of {@code ids} the storage lacks; bit i stands for {@code ids.get(i)}. What it has is
     * pinned for the session. Any number of ids: they are asked in batches of 4096.
     */
    @Override
    public BitSet missing(StorageSession session, List<ChunkId> ids) throws RemoteException {
        return missing(session, ids, new BitSet());
    }

    /** @param shared receives the frames that this pool member has and all others must have too */
    BitSet missing(StorageSession session, List<ChunkId> ids, BitSet shared) throws RemoteException {
        BitSet missing = new BitSet(ids.size());
        for (int from = 0; from < ids.size(); from += MAX_HAVE_IDS) {
            int to = Math.min(ids.size(), from + MAX_HAVE_IDS);
            HaveRequest request = HaveRequest.newBuilder()
                    .setContext(contexts.get())
                    .setSession(WireCodec.bytes(session.id()))
                    .setIds(WireCodec.bytes(ids.subList(from, to)))
                    .build();
            HaveReply reply = call(StorageGrpc.getHaveMethod(), request, 1);
            int first = from;
            WireCodec.bits(reply.getMissing()).get(0, to - from).stream().forEach(i -> missing.set(first + i));
            WireCodec.bits(reply.getShared()).get(0, to - from).stream().forEach(i -> shared.set(first + i));
        }
        return missing;
    }

    /** Opens a stream of frames; its errors come from its own methods. */
    @Override
    public PutStream put(StorageSession session) {
        return put(session, 0);
    }

    @Override
    public PutStream putUnordered(StorageSession session) {
        return new StripedUpload(connection -> put(session, connection), latency::isHigh);
    }

    private PutStream put(StorageSession session, int connection) {
        return new FrameUploadCall(
                channel.newCall(
                        StorageGrpc.getPutMethod(), optionsFor(connection).withOnReadyThreshold(SEND_AHEAD_BYTES)),
                contexts,
                session,
                options);
    }

    /**
     * Commits a PIECE frame as a data piece. Idempotent.
     *
     * @throws RemoteException.Refused STALE_EPOCH in an epoch lower than one accepted there
     */
    @Override
    public CommitResult commitPiece(StorageSession session, byte[] frame) throws RemoteException {
        return toCommitResult(
                commit(session, CommitPieceRequest.newBuilder().setFrame(UnsafeByteOperations.unsafeWrap(frame))));
    }

    CommitPieceReply commit(StorageSession session, CommitPieceRequest.Builder request) throws RemoteException {
        return call(
                StorageGrpc.getCommitPieceMethod(),
                request.setContext(contexts.get())
                        .setSession(WireCodec.bytes(session.id()))
                        .build(),
                LONG_TIMEOUT_FACTOR);
    }

    /** Asks another member of this storage's pool for its part of a commit. */
    public ProveShareReply proveShare(ProveShareRequest request) throws RemoteException {
        return call(
                StorageGrpc.getProveShareMethod(),
                request.toBuilder().setContext(contexts.get()).build(),
                LONG_TIMEOUT_FACTOR);
    }

    static CommitResult toCommitResult(CommitPieceReply reply) throws RemoteException {
        try {
            return new CommitResult(WireCodec.chunkIds(reply.getMissing(), 10_000));
        } catch (FormatException e) {
            throw new RemoteException.Unknown("The storage's answer is malformed", e);
        }
    }

    /**
     * Reads frames and hands them to {@code sink} in the order of {@code ids}, in this thread. Ids are pulled up to some
     * hundreds ahead, so {@code ids} may be lazy. While the storage has no stream free, it waits for up to the stall timeout.
     *
     * @throws RemoteException NOT_FOUND or CORRUPT name the frame; those before it have been handed on
     * @throws IOException what the sink threw
     */
    @Override
    public void read(StorageSession session, Iterable<ChunkId> ids, FrameSink sink) throws IOException {
        for (List<ChunkId> some : Iterables.partition(ids, FrameReadCall.MAX_PENDING_IDS)) {
            reader.readInOrder(some, readCalls(session, true), sink);
        }
    }

    @Override
    public void readIndependent(StorageSession session, List<ChunkId> ids, FrameSink sink) throws IOException {
        reader.read(ids, readCalls(session, true), sink);
    }

    @Override
    public void readUnverified(StorageSession session, List<ChunkId> ids, FrameSink sink) throws IOException {
        reader.read(ids, readCalls(session, false), sink);
    }

    private StripedReader.Calls readCalls(StorageSession session, boolean verified) {
        return (connection, some) -> new FrameReadCall(
                channel.newCall(ParsedReadReply.METHOD, optionsFor(connection)),
                contexts,
                session,
                options.stallTimeout().toNanos(),
                some,
                verified,
                latency);
    }

    @Override
    public int readConcurrency() {
        return latency.isHigh() ? LinkLatency.CONNECTIONS : 1;
    }

    /** Sends an empty read, which every release accepts in any kind of session. */
    @Override
    public void keepAlive(StorageSession session) throws RemoteException {
        try {
            var _ = ClientCalls.blockingServerStreamingCall(
                            channel,
                            ParsedReadReply.METHOD,
                            withDeadline(1),
                            ReadRequest.newBuilder()
                                    .setContext(contexts.get())
                                    .setSession(WireCodec.bytes(session.id()))
                                    .build())
                    .hasNext();
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    private CallOptions withDeadline(int timeoutFactor) {
        return CallOptions.DEFAULT.withDeadlineAfter(options.callTimeout().multipliedBy(timeoutFactor));
    }

    private static CallOptions optionsFor(int connection) {
        return CallOptions.DEFAULT.withOption(MultiConnectionChannel.CONNECTION, connection);
    }

    @Override
    public void closeSession(StorageSession session) throws RemoteException {
        CloseSessionRequest request = CloseSessionRequest.newBuilder()
                .setContext(contexts.get())
                .setSession(WireCodec.bytes(session.id()))
                .build();
        var _ = call(StorageGrpc.getCloseSessionMethod(), request, 1);
    }

    /** Lists the storage's durable frames after {@code from} in log order, in this thread. */
    public void inventory(LogPosition from, Consumer<ChunkStore.TailEntry> consumer) throws RemoteException {
        try {
            Iterator<InventoryEntry> entries = ClientCalls.blockingServerStreamingCall(
                    channel,
                    StorageGrpc.getInventoryMethod(),
                    withDeadline(LONG_TIMEOUT_FACTOR),
                    InventoryRequest.newBuilder()
                            .setContext(contexts.get())
                            .setFromPack(from.pack())
                            .setFromOffset(from.offset())
                            .build());
            while (entries.hasNext()) {
                consumer.accept(toTailEntry(entries.next()));
            }
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    private static ChunkStore.TailEntry toTailEntry(InventoryEntry entry) throws RemoteException {
        try {
            return new ChunkStore.TailEntry(
                    WireCodec.chunkId(entry.getId()),
                    kind(entry.getKind()),
                    entry.getFrameBytes(),
                    new LogPosition(entry.getAfterPack(), entry.getAfterOffset()),
                    entry.getDamage().isEmpty() ? Optional.empty() : Optional.of(entry.getDamage()));
        } catch (FormatException e) {
            throw new RemoteException.Unknown("The storage's inventory is malformed", e);
        }
    }

    private static FrameKind kind(int code) {
        FrameKind kind = FrameKind.ofCode(code);
        if (kind == null) {
            throw new FormatException("frame kind", Integer.toString(code), "1, 2 or 3");
        }
        return kind;
    }

    @Override
    public Optional<StoredPiece> findPiece(ChunkId header) throws RemoteException {
        PieceReply reply;
        try {
            reply = call(
                    StorageGrpc.getPieceMethod(),
                    PieceRequest.newBuilder()
                            .setContext(contexts.get())
                            .setHeader(WireCodec.bytes(header))
                            .build(),
                    1);
        } catch (RemoteException.Refused e) {
            if (e.code() == ErrorDetail.Code.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
        try {
            return Optional.of(new StoredPiece(
                    PieceHeader.parse(reply.getFrame().toByteArray()),
                    WireCodec.uuid(reply.getStoreIncarnation(), "store incarnation"),
                    new LogPosition(reply.getLogPack(), reply.getLogOffset())));
        } catch (FormatException | StoreException.Corrupt e) {
            throw new RemoteException.Unknown("The storage's answer is malformed", e);
        }
    }

    @Override
    public StoreStatus status() throws RemoteException {
        StoreStatusRequest request =
                StoreStatusRequest.newBuilder().setContext(contexts.get()).build();
        StoreStatusReply reply = call(StorageGrpc.getStoreStatusMethod(), request, 1);
        try {
            return new StoreStatus(
                    WireCodec.uuid(reply.getStoreIncarnation(), "store incarnation"),
                    reply.getFrames(),
                    reply.getFrameBytes(),
                    reply.getPacks(),
                    reply.getFreeBytes(),
                    reply.getDiskBytes(),
                    reply.getRoomBytes(),
                    reply.hasFreeFrames() ? reply.getFreeFrames() : Long.MAX_VALUE,
                    1,
                    reply.getStreams(),
                    new LogPosition(reply.getEndPack(), reply.getEndOffset()),
                    reply.getFailed());
        } catch (FormatException e) {
            throw new RemoteException.Unknown("The storage's answer is malformed", e);
        }
    }

    private <A, B> B call(MethodDescriptor<A, B> method, A request, int timeoutFactor) throws RemoteException {
        try {
            long sentNanos = System.nanoTime();
            B reply = ClientCalls.blockingUnaryCall(channel, method, withDeadline(timeoutFactor), request);
            latency.recordRoundTrip(sentNanos, System.nanoTime());
            return reply;
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    /**
     * A stream of frames to a storage. Thread-safe. After an error every method that throws throws it
     * again; frames that were not acknowledged may or may not be there: ask with {@link #missing}.
     */
    public interface PutStream extends AutoCloseable {
        /**
         * Sends a frame; blocks on back-pressure and while too much is in flight. The array is free
         * again when this returns. Small frames are batched; see {@link #flush}.
         *
         * @return its sequence number: 1, 2, 3, ...
         */
        long put(byte[] frame, int offset, int length) throws RemoteException;

        default long put(byte[] frame) throws RemoteException {
            return put(frame, 0, frame.length);
        }

        /** Sends the batched frames. Call it before a pause; {@link #awaitDurable} and {@link #finish} flush implicitly. */
        void flush() throws RemoteException;

        /** Returns the sequence number up to which all frames are durable. */
        long durableSequence();

        /** Blocks until {@code sequence} is durable. */
        void awaitDurable(long sequence) throws RemoteException;

        /** Sets the listener for acknowledged sequence numbers. It runs on a channel thread and must not block. */
        void onDurable(LongConsumer listener);

        /** Waits until all is durable and ends the stream. */
        void finish() throws RemoteException;

        /** Ends the stream without waiting; harmless after {@link #finish}. */
        @Override
        void close();
    }
}
