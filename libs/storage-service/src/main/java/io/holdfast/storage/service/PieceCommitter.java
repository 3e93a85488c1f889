package io.holdfast.storage.service;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.ProveShareReply;
import io.holdfast.agent.proto.v1.ProveShareRequest;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.PoolShareVerifier;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.service.ClientBudget.Exclusive;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Commits a piece at a storage: alone, or with the other members of its pool ({@link PoolCommitCoordinator}). Thread-safe. */
final class PieceCommitter {
    /** Per request. An agent names only its last partial backup and the last backup of each source. */
    private static final int MOST_WALKED = 8;

    private final String self;
    private final RequestContextCheck check;
    private final StorageSessionRegistry sessions;
    private final PieceTicketCheck orders;
    private final LongSupplier nanoClock;
    private final InFlightCommits proofs = new InFlightCommits();
    private volatile PoolAssignment seat = PoolAssignment.NONE;

    /** @param self the id in this storage's certificate */
    PieceCommitter(
            String self,
            RequestContextCheck check,
            StorageSessionRegistry sessions,
            SecurityAlarmSink alarms,
            LongSupplier nanoClock) {
        this.self = self;
        this.check = check;
        this.sessions = sessions;
        this.orders = new PieceTicketCheck(alarms);
        this.nanoClock = nanoClock;
    }

    void joins(PoolAssignment pool) {
        seat = pool;
    }

    /** Returns the ticket with the pool map that the session will use, after validating the map. It may be empty. */
    TicketBody routed(TicketBody ticket, Purpose purpose, String map) {
        if (!map.isEmpty()
                && (purpose != Purpose.REPLICATE && !map.equals(ticket.getPool())
                        || !PoolMap.parse(map).nodes().contains(self))) {
            throw RpcErrors.refused(
                    "The session's map is not its ticket's, or has no storage " + self,
                    "Correct the sender");
        }
        return ticket.toBuilder().setPool(map).build();
    }

    boolean isLeaving() {
        return seat.pool().stream()
                .flatMap(pool -> pool.leaving().stream())
                .anyMatch(member -> member.node().equals(self));
    }

    /** A node or storage that sends no pool map counts as a reader. */
    static boolean writes(Purpose purpose, TicketBody ticket) {
        return purpose == Purpose.BACKUP
                || purpose == Purpose.REPLICATE && !ticket.getPool().isEmpty();
    }

    /**
     * Closes a new session that may not write here, or a restore at a store that has left its pool and has only a part of each
     * piece. Runs after registration, so that the writer count cannot miss an arriving session.
     *
     * @param ticket the signed original, since a client need not send its pool map
     */
    void admit(StorageSessionRegistry.Session session, TicketBody ticket) {
        boolean single = ticket.getPool().isEmpty() && session.ticket.getPool().isEmpty();
        try {
            if (writes(session.purpose, session.ticket)) {
                require(this::stays, single);
            } else if (session.purpose == Purpose.RESTORE) {
                require(pool -> pool.member(self).isPresent(), single);
            }
        } catch (StatusRuntimeException e) {
            sessions.close(session.id, session.peer);
            throw e;
        }
    }

    private boolean stays(PoolResource pool) {
        return pool.map().nodes().contains(self) || pool.goal().nodes().contains(self);
    }

    /** @param allowStandalone whether to pass if this storage knows of no pool */
    private void require(Predicate<PoolResource> place, boolean single) {
        if (!seat.pool().map(place::test).orElse(single)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAVAILABLE,
                    "Storage " + self + " leaves its pool, or has not heard of it yet",
                    "Run the job again",
                    null);
        }
    }

    /** Returns the pieces that a backup can build on. In a pool, this member must have its full share of each. */
    BitSet know(StorageSessionRegistry.Session session, List<ChunkId> pieces, List<String> absent)
            throws IOException {
        BitSet known = session.store.know(pieces);
        if (!session.ticket.getPool().isEmpty()) {
            var question =
                    new PoolShareVerifier.Request(
                            share(session, absent), UUID.randomUUID(), new BitSet());
            Map<ChunkId, Boolean> walked = new HashMap<>();
            for (int i = known.nextSetBit(0); i >= 0; i = known.nextSetBit(i + 1)) {
                ChunkId piece = pieces.get(i);
                if (walked.size() < MOST_WALKED && !walked.containsKey(piece)) {
                    ChunkId root = PieceHeader.parse(session.store.read(piece)).root();
                    walked.put(piece, session.store.prove(root, question).missing().isEmpty());
                }
                known.set(i, walked.getOrDefault(piece, false));
            }
        }
        return known;
    }

    /** Returns a test for the frames that this member owns. A walk calls it at each step, so it also aborts an abandoned walk. */
    private Predicate<ChunkId> share(StorageSessionRegistry.Session session, List<String> absent) {
        if (absent.size() >= PoolMap.MAX_MEMBERS || absent.contains(self)) {
            throw RpcErrors.refused(
                    "Storage " + self + " is asked, and is said to be left out",
                    "Correct the sender");
        }
        PoolMap map = PoolMap.parse(session.ticket.getPool());
        Set<String> without = Set.copyOf(absent);
        Context call = session.purpose == Purpose.BACKUP ? Context.current() : Context.ROOT;
        return id -> {
            if (session.ended()) {
                throw StorageSessionRegistry.ended(session.id);
            }
            if (call.isCancelled()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return map.owner(id.prefix(), without).node().equals(self);
        };
    }

    CommitPieceReply commit(CommitPieceRequest request) throws IOException {
        var _ =
                request.getProveOnly()
                        ? check.acceptStale(request.getContext())
                        : check.accept(request.getContext());
        try (StorageSessionRegistry.Use use =
                sessions.use(
                        request.getSession(), PeerIdentity.current(), StorageService.WRITING)) {
            return commit(request, use.session());
        }
    }

    private CommitPieceReply commit(
            CommitPieceRequest request, StorageSessionRegistry.Session session) throws IOException {
        session.commit(nanoClock.getAsLong());
        PieceHeader piece = orders.requireFitting(request.getFrame(), session);
        if (!session.ticket.getPool().isEmpty()) {
            PoolCommitCoordinator commit =
                    new PoolCommitCoordinator(
                            self, seat, session, request, asked -> answer(asked, session, piece));
            // One per client, because a commit holds all members' replies while it waits for the
            // slowest.
            StorageService.Call<CommitPieceReply> run =
                    () -> session.budget.exclusively(Exclusive.POOL_COMMIT, commit::run);
            return request.getProveOnly() ? run.answer() : proofs.alone(piece.id(), run);
        }
        if (request.getProveOnly()) {
            throw RpcErrors.refused(
                    "Only a pool proves a backup without keeping it", "Correct the sender");
        }
        if (!writes(session.purpose, session.ticket)) {
            require(this::stays, true);
        }
        byte[] frame = request.getFrame().toByteArray();

        List<ChunkId> missing = session.walk(() -> proofs.commit(session.store, frame));

        return CommitPieceReply.newBuilder().setMissing(WireCodec.bytes(missing)).build();
    }

    /** Performs this member's part of a commit that another member coordinates. */
    ProveShareReply proveShare(ProveShareRequest request) throws IOException {
        PeerIdentity.currentIn(Set.of(PeerIdentity.STORAGE), "the proof of a share");
        PeerIdentity asking = PeerIdentity.current();
        var _ =
                request.getKeep()
                        ? check.accept(request.getContext())
                        : check.acceptStale(request.getContext());
        if (seat.pool().flatMap(pool -> pool.member(asking.id())).isEmpty()) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAVAILABLE,
                    "Storage " + asking.id() + " is not known to be in a pool with " + self,
                    "See: holdfast storage pool",
                    null);
        }
        try (StorageSessionRegistry.Use use =
                sessions.use(
                        request.getSession(),
                        PeerIdentity.parse(request.getSender()),
                        StorageService.WRITING)) {
            StorageSessionRegistry.Session session = use.session();
            if (!session.ticket.getPool().equals(request.getPool())) {
                throw RpcErrors.refused(
                        "The sessions of one commit have different maps", "Correct the sender");
            }
            PieceHeader piece = orders.requireFitting(request.getFrame(), session);
            return answer(request, session, piece);
        }
    }

    private ProveShareReply answer(
            ProveShareRequest request, StorageSessionRegistry.Session session, PieceHeader piece)
            throws IOException {
        if (session.ended()) {
            throw StorageSessionRegistry.ended(session.id);
        }
        if (request.getStay()) {
            return ProveShareReply.getDefaultInstance();
        }
        if (request.getKeep()) {

            session.store.keep(request.getFrame().toByteArray());
            return ProveShareReply.getDefaultInstance();
        }
        var question =
                new PoolShareVerifier.Request(
                        share(session, request.getAbsentList()),
                        WireCodec.uuid(request.getSalt(), "salt"),
                        WireCodec.bits(request.getTell()));
        PoolShareVerifier.Answer answer =
                session.walk(() -> session.store.prove(piece.root(), question));
        return ProveShareReply.newBuilder()
                .setMissing(WireCodec.bytes(answer.missing()))
                .addAllDigests(answer.digests())
                .setNodes(answer.nodes())
                .setTold(WireCodec.bytes(answer.told()))
                .build();
    }
}
