package io.holdfast.replication.pool;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CensusRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.NodesReply;
import io.holdfast.agent.proto.v1.NodesRequest;
import io.holdfast.agent.proto.v1.PoolGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.agent.proto.v1.StandingRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.FormatException;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StoredPiece;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The client with which the leader or another member calls a pool member. Calls block. Thread-safe. */
public final class PoolMemberClient {
    /** The maximum number of pieces in one request or reply. */
    static final int MAX_PIECES = 10_000;

    /** The maximum number of manifest nodes in one reply. */
    static final int MAX_NODES = 4096;

    private final Channel channel;
    private final Supplier<RequestContext> contexts;

    /** The caller keeps ownership of the channel. */
    public PoolMemberClient(Channel channel, Supplier<RequestContext> contexts) {
        this.channel = channel;
        this.contexts = contexts;
    }

    /**
     * A member's sync status and one page of its pieces.
     *
     * @param pieces PIECE frames, in the order of the member's log
     * @param complete the indexes of the pieces of which the member has its share
     * @param after where the next page starts
     */
    record Page(UUID store, PoolSyncStatus syncStatus, List<ChunkId> pieces, BitSet complete, LogPosition after) {}

    /** Receives batches of frame ids. */
    interface Ids {
        void accept(List<ChunkId> ids) throws IOException;
    }

    private PoolGrpc.PoolBlockingStub stub(Duration deadline) {
        return PoolGrpc.newBlockingStub(channel).withDeadlineAfter(deadline);
    }

    StorageClient storage() {
        return new StorageClient(channel, contexts, StorageClient.Options.DEFAULT);
    }

    /**
     * Reads a PIECE frame; empty if it is missing or corrupt. Pins nothing, or an expired piece would stay on the member for as
     * long as another member lacks it.
     */
    public Optional<PieceHeader> piece(ChunkId id) throws RemoteException {
        try {
            return storage().findPiece(id).map(StoredPiece::header);
        } catch (RemoteException.Refused e) {
            if (e.code() != ErrorDetail.Code.CORRUPT) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Lists all PIECE frames of the storage, which need not be pooled. */
    public List<ChunkId> pieces() throws IOException {
        List<ChunkId> all = new ArrayList<>();
        var _ = forEachPage(null, page -> all.addAll(page.pieces()));
        return all;
    }

    /** Lists the last 10,000 of {@link #pieces}; none if the storage is of 0.4. */
    public List<ChunkId> newestPieces() throws RemoteException {
        try {
            return WireCodec.chunkIds(
                    stub(PoolResponses.SHORT_GRACE)
                            .standing(StandingRequest.newBuilder()
                                    .setContext(contexts.get())
                                    .setNewestPieces(MAX_PIECES)
                                    .build())
                            .getPieces(),
                    MAX_PIECES);
        } catch (StatusRuntimeException | FormatException e) {
            throw RpcErrors.of(e);
        }
    }

    public PoolSyncStatus syncStatus() throws RemoteException {
        return page(LogPosition.START, 0).syncStatus();
    }

    /** Returns the member's sync status, grid membership and running tasks. */
    public StandingReply report(Duration deadline) throws RemoteException {
        try {
            return stub(deadline)
                    .standing(StandingRequest.newBuilder()
                            .setContext(contexts.get())
                            .build());
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    /** Returns the sync status of all members that this member can reach, by node. */
    public Map<String, PoolSyncStatus> census() throws RemoteException {
        try {
            return stub(PoolResponses.SHORT_GRACE)
                    .census(CensusRequest.newBuilder()
                            .setContext(contexts.get())
                            .build())
                    .getMembersMap()
                    .entrySet()
                    .stream()
                    .collect(Collectors.toMap(Map.Entry::getKey, one -> PoolSyncStatus.of(one.getValue())));
        } catch (StatusRuntimeException e) {
            throw RpcErrors.of(e);
        }
    }

    Page page(LogPosition from, int maxPieces) throws RemoteException {
        try {
            StandingReply reply = stub(PoolResponses.SHORT_GRACE)
                    .standing(StandingRequest.newBuilder()
                            .setContext(contexts.get())
                            .setPieces(maxPieces)
                            .setFromPack(from.pack())
                            .setFromOffset(from.offset())
                            .build());
            return new Page(
                    WireCodec.uuid(reply.getStoreIncarnation(), "store incarnation"),
                    PoolSyncStatus.of(reply),
                    WireCodec.chunkIds(reply.getPieces(), maxPieces),
                    WireCodec.bits(reply.getWhole()),
                    new LogPosition(reply.getAfterPack(), reply.getAfterOffset()));
        } catch (StatusRuntimeException | FormatException e) {
            throw RpcErrors.of(e);
        }
    }

    /** How far a store's pieces were listed. */
    record Cursor(UUID store, LogPosition after) {}

    interface Pages {
        void accept(Page page) throws IOException;
    }

    /** Lists the member's pieces after the cursor, or from the start if the cursor belongs to another store. */
    Cursor forEachPage(@Nullable Cursor from, Pages consumer) throws IOException {
        Cursor at = from;
        while (true) {
            Page page = page(at == null ? LogPosition.START : at.after(), MAX_PIECES);
            if (at != null && !at.store().equals(page.store())) {
                at = null;
                continue;
            }
            consumer.accept(page);
            at = new Cursor(page.store(), page.after());
            if (page.pieces().size() < MAX_PIECES) {
                return at;
            }
        }
    }

    /** Streams the ids of the manifest nodes that the member has below the given pieces. */
    void listNodes(List<ChunkId> pieces, Ids sink) throws IOException {
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            Iterator<NodesReply> replies = PoolGrpc.newBlockingStub(channel)
                    .nodes(NodesRequest.newBuilder()
                            .setContext(contexts.get())
                            .setPieces(WireCodec.bytes(pieces))
                            .build());
            while (replies.hasNext()) {
                sink.accept(WireCodec.chunkIds(replies.next().getIds(), MAX_NODES));
            }
        } catch (StatusRuntimeException | FormatException e) {
            throw RpcErrors.of(e);
        } finally {
            call.detachAndCancel(before, null);
        }
    }
}
