package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ships complete backups ahead of a long backlog. One client can write more in an hour than the WAN link carries in a week; in log
 * order, all other backups would wait behind it, even after the client was revoked.
 *
 * <p>A piece that is expected in two consecutive checks is sent top-down, skipping what the peer has. Log order keeps half of the
 * time. The other half is shared among each client's oldest piece, least served first, so small backups finish quickly. Unreadable
 * frames are left to log-order shipping, which reports them.
 *
 * <p>If the backlog does not fit at the peer, all its pieces take part ({@link UnshippedPieces}) and log order waits, since it
 * might fill the peer permanently with one client's flood. The same applies to any long backlog after a revocation. A revoked
 * client's pieces go last, within the space limit of log order.
 *
 * <p>Outlives the connections of its {@link FrameShipper}; confined to its thread. Memory: a few bits for each frame that waits, or
 * that was sent since the backlog began.
 */
final class PriorityShipper {
    private static final int OFFER_BATCH_SIZE = 1_024;
    private static final int TURNS_PER_CHECK = 10;

    /**
     * The link drains before and after a turn. A turn lasts this multiple of the drain time, so a high-latency link is rarely
     * idle.
     */
    private static final int DRAINS_PER_TURN = 20;

    /** The connection to the peer. */
    interface PeerLink {
        /** Waits until all sent frames are durable at the peer. */
        void awaitDurable() throws IOException;

        /** Returns the indexes of the frames that the peer lacks. */
        BitSet missing(List<ChunkId> ids) throws IOException;

        /** Reserves space at the peer for a client's frame. Returns false if the client has none left. */
        boolean tryReserveSpace(UUID client, int bytes) throws IOException;

        /** Sends a DATA or NODE frame. */
        void put(byte[] frame) throws IOException;

        /**
         * Commits a piece.
         *
         * @return the frames that the peer lacks; an empty optional if the piece must be retried later
         */
        Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException;
    }

    private final ChunkStore localStore;

    /** Used only to map frame ids to numbers, which pins nothing. */
    private final ClientVisibleFrames.Frames frames;

    private final Supplier<List<ChunkId>> expected;
    private final Supplier<Function<PieceHeader, FrameShipper.Claim>> claims;
    private final LongSupplier nanoClock;
    private final long checkIntervalNanos;
    private final long turnNanos;
    private final FrameSet sentFrames = new FrameSet();

    /** The expected pieces at the last check, oldest first. */
    private Map<ChunkId, Piece> pieces = Map.of();

    /** The pieces still to ship; null until the backlog first exceeds the peer's space. */
    private @Nullable UnshippedPieces unshipped;

    /** The position of log-order shipping while the backlog does not fit at the peer; otherwise null. */
    private @Nullable LogPosition blockedAt;

    private long nextCheckNanos;
    private long nextTurnNanos;

    /** An expected piece and its shipping progress. */
    static final class Piece {
        final ChunkId id;
        final MarkQueue toOffer = new MarkQueue();

        /** The piece's client; null until the piece has been expected in two consecutive checks. */
        @Nullable
        UUID client;

        long usedNanos;
        boolean done;

        /** Whether the piece is charged to the budget of log-order shipping instead of its client's. */
        boolean lowPriority;

        /**
         * Set until the next check if the client has no space at the peer or a slow commit, or other members must send the
         * rest.
         */
        boolean waiting;

        /** Whether the piece is waiting for free space at the peer. */
        boolean lacksSpace;

        Piece(ChunkId id) {
            this.id = id;
        }
    }

    /**
     * @param expected supplies the complete pieces that the peer is not known to have, oldest first
     * @param claims see {@link ShipPriorities#claims}
     * @param checkInterval how often both are queried
     */
    PriorityShipper(
            ChunkStore localStore,
            Supplier<List<ChunkId>> expected,
            Supplier<Function<PieceHeader, FrameShipper.Claim>> claims,
            Duration checkInterval,
            LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.localStore = localStore;
        this.frames = localStore.frames(UUID.randomUUID());
        this.expected = expected;
        this.claims = claims;
        this.checkIntervalNanos = checkInterval.toNanos();
        this.turnNanos = checkIntervalNanos / TURNS_PER_CHECK;
        this.nextCheckNanos = nanoClock.getAsLong();
        this.nextTurnNanos = nextCheckNanos;
    }

    /** Called when the backlog is cleared, or the peer's store was replaced. */
    void reset() {
        pieces = Map.of();
        sentFrames.clear();
        unshipped = null;
        blockedAt = null;
    }

    void markBacklogFits() {
        blockedAt = null;
    }

    /**
     * Records that the backlog from {@code at} does not fit at the peer, and takes a turn at once if a piece should go first.
     *
     * @return whether a turn was taken
     */
    boolean preemptLogOrder(LogPosition at, PeerLink link) throws IOException {
        UnshippedPieces all = unshipped == null ? new UnshippedPieces(localStore, frames) : unshipped;
        unshipped = all;
        if (blockedAt == null) {
            all.refresh(at, claims.get(), link);
        }
        blockedAt = at;
        if (!all.hasUntried()) {
            return false;
        }
        nextTurnNanos = nanoClock.getAsLong();
        return takeTurn(link);
    }

    /** Whether this has sent a frame, or committed a piece. */
    boolean hasSent(ChunkId id) {
        int number = sentFrames.isEmpty() ? -1 : frames.find(id);
        return number >= 0 && sentFrames.contains(number);
    }

    /**
     * Ships for one time slice if a turn is due; cheap otherwise.
     *
     * @return whether a turn was taken
     */
    boolean takeTurn(PeerLink link) throws IOException {
        if (nanoClock.getAsLong() - nextTurnNanos < 0) {
            return false;
        }
        if (nanoClock.getAsLong() - nextCheckNanos >= 0) {
            if (unshipped != null && blockedAt != null) {
                unshipped.refresh(blockedAt, claims.get(), link);
            }
            refreshExpected();
        }
        Optional<Piece> next = nextPiece();
        if (next.isEmpty()) {
            nextTurnNanos = nextCheckNanos;
            return false;
        }
        long asked = nanoClock.getAsLong();
        link.awaitDurable();
        long began = nanoClock.getAsLong();
        long deadlineNanos = began + Math.clamp(DRAINS_PER_TURN * (began - asked), turnNanos, checkIntervalNanos);
        try {
            do {
                step(next.get(), link, deadlineNanos);
                next = nextPiece();
            } while (next.isPresent() && nanoClock.getAsLong() - deadlineNanos < 0);
        } finally {
            long now = nanoClock.getAsLong();
            nextTurnNanos = now + Math.max(turnNanos, now - began);
        }
        return true;
    }

    private void refreshExpected() throws IOException {
        Map<ChunkId, Piece> now = new LinkedHashMap<>();
        for (ChunkId id : expected.get()) {
            Piece piece = pieces.get(id);
            if (piece == null) {
                piece = new Piece(id);
            } else if (piece.client == null && !piece.done) {
                try {
                    piece.client =
                            PieceHeader.parse(localStore.read(id)).record().client();
                } catch (StoreException e) {
                    piece.done = true;
                }
            }
            piece.waiting = false;
            now.put(id, piece);
        }
        pieces = now;
        nextCheckNanos = nanoClock.getAsLong() + checkIntervalNanos;
    }

    private Optional<Piece> nextPiece() throws IOException {
        Map<@Nullable UUID, Piece> oldest = new HashMap<>();
        for (Piece piece : pieces.values()) {
            if (piece.client != null && !piece.done) {
                oldest.putIfAbsent(piece.client, piece);
            }
        }
        oldest.values().removeIf(piece -> piece.waiting);
        if (unshipped != null && blockedAt != null) {
            unshipped.readyPieces(FrameShipper.Claim.FIRST).forEach(piece -> oldest.putIfAbsent(piece.client, piece));
            if (oldest.isEmpty()) {
                unshipped.readyPieces(FrameShipper.Claim.LAST).forEach(piece -> oldest.put(piece.client, piece));
            }
        }
        return oldest.values().stream().min(Comparator.comparingLong(piece -> piece.usedNanos));
    }

    private void step(Piece piece, PeerLink link, long deadlineNanos) throws IOException {
        long began = nanoClock.getAsLong();
        // Charge a full turn on failure, so that a piece that breaks the connection does not go
        // first after each reconnect.
        long minChargeNanos = turnNanos;
        try {
            if (piece.toOffer.isEmpty()) {
                commit(piece, link);
            } else {
                offer(piece, link, deadlineNanos);
            }
            minChargeNanos = 0;
        } catch (StoreException e) {
            piece.done = true;
        } finally {
            piece.usedNanos += Math.max(minChargeNanos, nanoClock.getAsLong() - began);
        }
    }

    private void commit(Piece piece, PeerLink link) throws IOException {
        piece.lacksSpace = false;
        if (link.missing(List.of(piece.id)).isEmpty()) {
            piece.done = true;
            return;
        }
        Optional<List<ChunkId>> answer = link.commit(localStore.read(piece.id));
        if (answer.isEmpty()) {
            piece.waiting = true;
            return;
        }
        List<ChunkId> lacking = answer.get();
        if (lacking.isEmpty()) {
            piece.done = true;
            sentFrames.add(frameNumber(piece.id));
        }
        for (ChunkId id : lacking) {
            enqueue(piece, id);
        }
        piece.waiting = piece.toOffer.isEmpty();
    }

    /** Offers a batch of the piece's frames. Skips the subtree of a node that the peer has; the commit reports any gaps in it. */
    private void offer(Piece piece, PeerLink link, long deadlineNanos) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < OFFER_BATCH_SIZE && !piece.toOffer.isEmpty()) {
            numbers.add(piece.toOffer.next());
        }
        numbers.sort(null); // read in pack order
        List<ChunkId> ids = numbers.stream().map(frames::id).toList();
        BitSet missing = link.missing(ids);
        int first = missing.nextSetBit(0);
        boolean done = false;
        for (int i = first; i >= 0; i = missing.nextSetBit(i + 1)) {
            int number = numbers.get(i);
            done = done || i > first && nanoClock.getAsLong() - deadlineNanos >= 0;
            done = done || !send(piece, ids.get(i), link);
            if (done) {
                piece.toOffer.add(number);
                continue;
            }
            sentFrames.add(number);
            if (frames.kind(number) == FrameKind.NODE) {
                for (ChunkId child : frames.children(ids.get(i))) {
                    enqueue(piece, child);
                }
            }
        }
        link.awaitDurable();
    }

    /** Sends a frame to the peer. Returns false if the piece's client has no space for it. */
    private boolean send(Piece piece, ChunkId id, PeerLink link) throws IOException {
        byte[] frame = localStore.read(id);
        UUID payer = piece.lowPriority ? PeerSpaceBudgets.LOG_ORDER : Objects.requireNonNull(piece.client);
        piece.waiting = !link.tryReserveSpace(payer, frame.length);
        piece.lacksSpace = piece.waiting;
        if (!piece.waiting) {
            link.put(frame);
        }
        return !piece.waiting;
    }

    /** Queues a frame to be offered, unless it is at another pool member, which sends it itself. */
    private void enqueue(Piece piece, ChunkId id) throws StoreException.Missing {
        if (frames.find(id) >= 0 || !localStore.poolMembership().isOwnedByPeer(id)) {
            piece.toOffer.add(frameNumber(id));
        }
    }

    private int frameNumber(ChunkId id) throws StoreException.Missing {
        int number = frames.find(id);
        if (number < 0) {
            throw new StoreException.Missing("Chunk " + id + " is not intact here");
        }
        return number;
    }
}
