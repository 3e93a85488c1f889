package io.holdfast.storage.service;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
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
    private static final int MAX_PIECES_WALKED = 8;

    private final String storageId;
    private final RequestContextCheck contextCheck;
    private final StorageSessionRegistry sessions;
    private final PieceTicketCheck ticketCheck;
    private final LongSupplier nanoClock;
    private final InFlightCommits inFlightCommits = new InFlightCommits();
    private volatile PoolAssignment poolAssignment = PoolAssignment.NONE;

    /** @param storageId the id in this storage's certificate */
    PieceCommitter(
            String storageId,
            RequestContextCheck contextCheck,
            StorageSessionRegistry sessions,
            SecurityAlarmSink alarms,
            LongSupplier nanoClock) {
        this.storageId = storageId;
        this.contextCheck = contextCheck;
        this.sessions = sessions;
        this.ticketCheck = new PieceTicketCheck(alarms);
        this.nanoClock = nanoClock;
    }

    void setPoolAssignment(PoolAssignment pool) {
        poolAssignment = pool;
    }

    /** Returns the ticket with the pool map that the session will use, after validating the map. It may be empty. */
    TicketBody withPoolMap(TicketBody ticket, Purpose purpose, String map) {
        if (!map.isEmpty()
                && (purpose != Purpose.REPLICATE && !map.equals(ticket.getPool())
                        || !PoolMap.parse(map).nodes().contains(storageId))) {
            throw RpcErrors.refused(
                    "The session's map is not its ticket's, or has no storage " + storageId, "Correct the sender");
        }
        return ticket.toBuilder().setPool(map).build();
    }

    boolean isLeavingPool() {
        return poolAssignment.pool().stream()
                .flatMap(pool -> pool.leaving().stream())
                .anyMatch(member -> member.node().equals(storageId));
    }

    /** A node or storage that sends no pool map counts as a reader. */
    static boolean isWriter(Purpose purpose, TicketBody ticket) {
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
        boolean allowStandalone =
                ticket.getPool().isEmpty() && session.ticket.getPool().isEmpty();
        try {
            if (isWriter(session.purpose, session.ticket)) {
                requireMembership(this::staysInPool, allowStandalone);
            } else if (session.purpose == Purpose.RESTORE) {
                requireMembership(pool -> pool.member(storageId).isPresent(), allowStandalone);
            }
        } catch (StatusRuntimeException e) {
            sessions.close(session.id, session.peer);
            throw e;
        }
    }

    private boolean staysInPool(PoolResource pool) {
        return pool.map().nodes().contains(storageId) || pool.goal().nodes().contains(storageId);
    }

    /** @param allowStandalone whether to pass if this storage knows of no pool */
    private void requireMembership(Predicate<PoolResource> condition, boolean allowStandalone) {
        if (!poolAssignment.pool().map(condition::test).orElse(allowStandalone)) {
            throw RpcErrors.unavailable(
                    "Storage " + storageId + " leaves its pool, or has not heard of it yet", "Run the job again");
        }
    }

    /** Returns the pieces that a backup can build on. In a pool, this member must have its full share of each. */
    BitSet declareBasePieces(StorageSessionRegistry.Session session, List<ChunkId> pieces, List<String> absent)
            throws IOException {
        BitSet known = session.store.declareBasePieces(pieces);
        if (!session.ticket.getPool().isEmpty()) {
            var shareRequest =
                    new PoolShareVerifier.Request(ownershipTest(session, absent), UUID.randomUUID(), new BitSet());
            Map<ChunkId, Boolean> walked = new HashMap<>();
            for (int i = known.nextSetBit(0); i >= 0; i = known.nextSetBit(i + 1)) {
                ChunkId piece = pieces.get(i);
                if (walked.size() < MAX_PIECES_WALKED && !walked.containsKey(piece)) {
                    ChunkId root = PieceHeader.parse(session.store.read(piece)).root();
                    walked.put(
                            piece,
                            session.store
                                    .verifyShare(root, shareRequest)
                                    .missing()
                                    .isEmpty());
                }
                known.set(i, walked.getOrDefault(piece, false));
            }
        }
        return known;
    }

    /** Returns a test for the frames that this member owns. A walk calls it at each step, so it also aborts an abandoned walk. */
    private Predicate<ChunkId> ownershipTest(StorageSessionRegistry.Session session, List<String> absent) {
        if (absent.size() >= PoolMap.MAX_MEMBERS || absent.contains(storageId)) {
            throw RpcErrors.refused(
                    "Storage " + storageId + " is asked, and is said to be left out", "Correct the sender");
        }
        PoolMap map = PoolMap.parse(session.ticket.getPool());
        Set<String> without = Set.copyOf(absent);
        Context call = session.purpose == Purpose.BACKUP ? Context.current() : Context.ROOT;
        return id -> {
            if (session.hasEnded()) {
                throw StorageSessionRegistry.sessionEndedError(session.id);
            }
            if (call.isCancelled()) {
                throw Status.CANCELLED.asRuntimeException();
            }
            return map.owner(id.prefix(), without).node().equals(storageId);
        };
    }

    CommitPieceReply commit(CommitPieceRequest request) throws IOException {
        var _ = request.getProveOnly()
                ? contextCheck.acceptStale(request.getContext())
                : contextCheck.accept(request.getContext());
        try (StorageSessionRegistry.Use use =
                sessions.use(request.getSession(), PeerIdentity.current(), StorageService.WRITE_PURPOSES)) {
            return commit(request, use.session());
        }
    }

    private CommitPieceReply commit(CommitPieceRequest request, StorageSessionRegistry.Session session)
            throws IOException {
        session.chargeCommit(nanoClock.getAsLong());
        PieceHeader piece = ticketCheck.parseAndValidate(request.getFrame(), session);
        if (!session.ticket.getPool().isEmpty()) {
            PoolCommitCoordinator commit = new PoolCommitCoordinator(
                    storageId, poolAssignment, session, request, asked -> handleShareRequest(asked, session, piece));
            // One per client, because a commit holds all members' replies while it waits for the
            // slowest.
            StorageService.Call<CommitPieceReply> run =
                    () -> session.budget.exclusively(Exclusive.POOL_COMMIT, commit::run);
            return request.getProveOnly() ? run.run() : inFlightCommits.runExclusively(piece.id(), run);
        }
        if (request.getProveOnly()) {
            throw RpcErrors.refused("Only a pool proves a backup without keeping it", "Correct the sender");
        }
        if (!isWriter(session.purpose, session.ticket)) {
            requireMembership(this::staysInPool, true);
        }
        byte[] frame = request.getFrame().toByteArray();

        List<ChunkId> missing = session.runWalk(() -> inFlightCommits.commit(session.store, frame));

        return CommitPieceReply.newBuilder()
                .setMissing(WireCodec.bytes(missing))
                .build();
    }

    /** Performs this member's part of a commit that another member coordinates. */
    ProveShareReply proveShare(ProveShareRequest request) throws IOException {
        PeerIdentity.requireCallerRole(Set.of(PeerIdentity.STORAGE_ROLE), "the proof of a share");
        PeerIdentity asking = PeerIdentity.current();
        var _ = request.getKeep()
                ? contextCheck.accept(request.getContext())
                : contextCheck.acceptStale(request.getContext());
        if (poolAssignment.pool().flatMap(pool -> pool.member(asking.id())).isEmpty()) {
            throw RpcErrors.unavailable(
                    "Storage " + asking.id() + " is not known to be in a pool with " + storageId,
                    "See: holdfast storage pool");
        }
        try (StorageSessionRegistry.Use use = sessions.use(
                request.getSession(), PeerIdentity.parse(request.getSender()), StorageService.WRITE_PURPOSES)) {
            StorageSessionRegistry.Session session = use.session();
            if (!session.ticket.getPool().equals(request.getPool())) {
                throw RpcErrors.refused("The sessions of one commit have different maps", "Correct the sender");
            }
            PieceHeader piece = ticketCheck.parseAndValidate(request.getFrame(), session);
            return handleShareRequest(request, session, piece);
        }
    }

    private ProveShareReply handleShareRequest(
            ProveShareRequest request, StorageSessionRegistry.Session session, PieceHeader piece) throws IOException {
        if (session.hasEnded()) {
            throw StorageSessionRegistry.sessionEndedError(session.id);
        }
        if (request.getStay()) {
            return ProveShareReply.getDefaultInstance();
        }
        if (request.getKeep()) {

            session.store.appendPiece(request.getFrame().toByteArray());
            return ProveShareReply.getDefaultInstance();
        }
        var shareRequest = new PoolShareVerifier.Request(
                ownershipTest(session, request.getAbsentList()),
                WireCodec.uuid(request.getSalt(), "salt"),
                WireCodec.bits(request.getTell()));
        PoolShareVerifier.Answer answer = session.runWalk(() -> session.store.verifyShare(piece.root(), shareRequest));
        return ProveShareReply.newBuilder()
                .setMissing(WireCodec.bytes(answer.missing()))
                .addAllDigests(answer.digests())
                .setNodes(answer.nodes())
                .setTold(WireCodec.bytes(answer.listedNodes()))
                .build();
    }
}
