package io.holdfast.replication.pool;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CensusReply;
import io.holdfast.agent.proto.v1.CensusRequest;
import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.NodesReply;
import io.holdfast.agent.proto.v1.NodesRequest;
import io.holdfast.agent.proto.v1.PoolGrpc;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.agent.proto.v1.StandingRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.ReachableFrames;
import io.holdfast.chunk.StoreException;
import io.holdfast.standard.PoolMap;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The read-only gRPC service Pool, which a member offers to other members and the leader. Pins nothing. Thread-safe. */
public final class PoolService extends PoolGrpc.PoolImplBase {
    /** The peer roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE);

    private static final long READY_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ChunkStore store;
    private final PoolRebalancer rebalancer;
    private final Grid grid;
    private final RequestContextCheck contextCheck;

    /** Limits concurrent manifest walks: one for each member's rounds, and one for its mark. */
    private final Semaphore walkPermits = new Semaphore(2 * PoolMap.MAX_MEMBERS);

    /** A member's view of its compute grid. */
    public interface Grid {
        /** Returns the sync status of the reachable members that stay in the pool, by node. Blocks. */
        Map<String, PoolSyncStatus> census();

        /** Returns the grid's members and the tasks running on this store; empty if this storage cannot have a grid. */
        default Optional<GridStanding> gridStatus() {
            return Optional.empty();
        }
    }

    /** The caller keeps ownership of the arguments. */
    public PoolService(ChunkStore store, PoolRebalancer rebalancer, Grid grid, RequestContextCheck contextCheck) {
        this.grid = grid;
        this.store = store;
        this.rebalancer = rebalancer;
        this.contextCheck = contextCheck;
    }

    @Override
    public void standing(StandingRequest request, StreamObserver<StandingReply> replies) {
        try {
            var _ = contextCheck.acceptStale(request.getContext());
            if (request.getFromPack() < 0 || request.getFromOffset() < 0) {
                throw RpcErrors.refused("The position from which to list backups must not be negative", "");
            }
            LogPosition from = new LogPosition(request.getFromPack(), request.getFromOffset());
            int first = Math.clamp(request.getPieces(), 0, PoolMemberClient.MAX_PIECES);
            int newest = Math.clamp(request.getNewestPieces(), 0, PoolMemberClient.MAX_PIECES);
            replies.onNext(statusReply(
                    from, newest > 0 ? store.newestPieces(newest) : first > 0 ? store.pieces(from, first) : List.of()));
            replies.onCompleted();
        } catch (IOException | RuntimeException e) {
            replies.onError(RpcErrors.fromHandler(e));
        }
    }

    private StandingReply statusReply(LogPosition from, List<ChunkStore.TailEntry> pieces) throws IOException {
        PoolRebalancer.Progress now = rebalancer.progress();
        PoolSyncStatus standing = now.syncStatus();

        BitSet whole = new BitSet();
        for (int i = 0; i < pieces.size(); i++) {
            whole.set(i, now.complete().test(pieces.get(i)));
        }
        LogPosition after = pieces.isEmpty() ? from : pieces.getLast().after();
        StandingReply.Builder reply = standing.toReply();
        grid.gridStatus().ifPresent(reply::setGrid);
        return reply.setStoreIncarnation(WireCodec.bytes(store.incarnation()))
                .setPieces(WireCodec.bytes(
                        pieces.stream().map(ChunkStore.TailEntry::id).toList()))
                .setWhole(WireCodec.bytes(whole, pieces.size()))
                .setAfterPack(after.pack())
                .setAfterOffset(after.offset())
                .build();
    }

    @Override
    public void census(CensusRequest request, StreamObserver<CensusReply> replies) {
        try {
            var _ = contextCheck.acceptStale(request.getContext());
            CensusReply.Builder reply = CensusReply.newBuilder();
            grid.census()
                    .forEach((node, one) -> reply.putMembers(node, one.toReply().build()));
            replies.onNext(reply.build());
            replies.onCompleted();
        } catch (RuntimeException e) {
            replies.onError(RpcErrors.fromHandler(e));
        }
    }

    @Override
    public void nodes(NodesRequest request, StreamObserver<NodesReply> replies) {
        if (!walkPermits.tryAcquire()) {
            replies.onError(RpcErrors.unavailable(
                    "This storage is busy listing manifests for other members", "Try again later"));
            return;
        }
        try {
            var _ = contextCheck.acceptStale(request.getContext());
            streamNodes(
                    WireCodec.chunkIds(request.getPieces(), PoolMemberClient.MAX_PIECES),
                    (ServerCallStreamObserver<NodesReply>) replies);
        } catch (IOException | RuntimeException e) {
            replies.onError(RpcErrors.fromHandler(e));
            return;
        } finally {
            walkPermits.release();
        }
        replies.onCompleted(); // only after the release: the caller may ask again at once
    }

    /** Also lists nodes that are damaged here, so that the caller knows that they are nodes. */
    private void streamNodes(List<ChunkId> pieces, ServerCallStreamObserver<NodesReply> replies) throws IOException {
        ClientVisibleFrames.Frames frames = store.frames(UUID.randomUUID());
        List<ChunkId> found = new ArrayList<>();
        int[] roots = pieces.stream().mapToInt(frames::find).filter(n -> n >= 0).toArray();
        ReachableFrames.mark(
                roots,
                number -> {
                    ChunkId id = frames.id(number);
                    if (frames.kind(number) == FrameKind.NODE) {
                        found.add(id);
                    }
                    if (found.size() == PoolMemberClient.MAX_NODES) {
                        send(found, replies);
                    }
                    try {
                        return frames.children(id).stream()
                                .mapToInt(frames::findIncludingDamaged)
                                .filter(n -> n >= 0 && frames.kind(n) == FrameKind.NODE)
                                .toArray();
                    } catch (StoreException.Corrupt | StoreException.Missing e) {
                        return new int[0];
                    }
                },
                new FrameSet());
        send(found, replies);
    }

    private static void send(List<ChunkId> ids, ServerCallStreamObserver<NodesReply> replies) {
        while (!Context.current().isCancelled() && !replies.isReady()) {
            LockSupport.parkNanos(READY_POLL_NANOS);
        }
        if (Context.current().isCancelled()) {
            throw Status.CANCELLED.asRuntimeException();
        }
        replies.onNext(NodesReply.newBuilder().setIds(WireCodec.bytes(ids)).build());
        ids.clear();
    }
}
