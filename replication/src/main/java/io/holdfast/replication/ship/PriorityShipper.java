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
    private static final int OFFERED_AT_ONCE = 1_024;
    private static final int TURNS_A_LOOK = 10;

    /**
     * The link drains before and after a turn. A turn lasts this multiple of the drain time, so a high-latency link is rarely
     * idle.
     */
    private static final int DRAINS_A_TURN = 20;

    /** The connection to the peer. */
    interface PeerLink {
        /** Waits until all sent frames are durable at the peer. */
        void settle() throws IOException;

        /** Returns the indexes of the frames that the peer lacks. */
        BitSet missing(List<ChunkId> ids) throws IOException;

        /** Reserves space at the peer for a client's frame. Returns false if the client has none left. */
        boolean takeRoom(UUID client, int bytes) throws IOException;

        /** Sends a DATA or NODE frame. */
        void put(byte[] frame) throws IOException;

        /**
         * Commits a piece.
         *
         * @return the frames that the peer lacks; an empty optional if the piece must be retried later
         */
        Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException;
    }

    private final ChunkStore local;

    /** Used only to map frame ids to numbers, which pins nothing. */
    private final ClientVisibleFrames.Frames frames;

    private final Supplier<List<ChunkId>> expected;
    private final Supplier<Function<PieceHeader, FrameShipper.Claim>> claims;
    private final LongSupplier nanos;
    private final long lookNanos;
    private final long turnNanos;
    private final FrameSet sent = new FrameSet();

    /** The expected pieces at the last check, oldest first. */
    private Map<ChunkId, Piece> pieces = Map.of();

    /** Null until the backlog first exceeds the peer's space. */
    private @Nullable UnshippedPieces unshipped;

    /** The position of log-order shipping while the backlog does not fit at the peer; otherwise null. */
    private @Nullable LogPosition crampedAt;

    private long lookAt;
    private long turnAt;

    /** An expected piece and its shipping progress. */
    static final class Piece {
        final ChunkId id;
        final MarkQueue toOffer = new MarkQueue();

        /** Null until the piece has been expected in two consecutive checks. */
        @Nullable UUID client;

        long usedNanos;
        boolean over;

        /** Whether the piece is charged to the budget of log-order shipping instead of its client's. */
        boolean isLast;

        /**
         * Set until the next check if the client has no space at the peer or a slow commit, or other members must send the
         * rest.
         */
        boolean waits;

        /** Whether the piece is waiting for free space at the peer. */
        boolean lacksRoom;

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
            ChunkStore local,
            Supplier<List<ChunkId>> expected,
            Supplier<Function<PieceHeader, FrameShipper.Claim>> claims,
            Duration look,
            LongSupplier nanos) {
        this.nanos = nanos;
        this.local = local;
        this.frames = local.frames(UUID.randomUUID());
        this.expected = expected;
        this.claims = claims;
        this.lookNanos = look.toNanos();
        this.turnNanos = lookNanos / TURNS_A_LOOK;
        this.lookAt = nanos.getAsLong();
        this.turnAt = lookAt;
    }

    /** Called when the backlog is cleared, or the peer's store was replaced. */
    void forget() {
        pieces = Map.of();
        sent.clear();
        unshipped = null;
        crampedAt = null;
    }

    void fits() {
        crampedAt = null;
    }

    /**
     * Records that the backlog from {@code at} does not fit at the peer, and takes a turn at once if a piece should go first.
     *
     * @return whether a turn was taken
     */
    boolean goesFirst(LogPosition at, PeerLink line) throws IOException {
        UnshippedPieces all = unshipped == null ? new UnshippedPieces(local, frames) : unshipped;
        unshipped = all;
        if (crampedAt == null) {
            all.look(at, claims.get(), line);
        }
        crampedAt = at;
        if (!all.hasFresh()) {
            return false;
        }
        turnAt = nanos.getAsLong();
        return takeTurn(line);
    }

    /** Whether this has sent a frame, or committed a piece. */
    boolean hasSent(ChunkId id) {
        int number = sent.isEmpty() ? -1 : frames.find(id);
        return number >= 0 && sent.contains(number);
    }

    /**
     * Ships for one time slice if a turn is due; cheap otherwise.
     *
     * @return whether a turn was taken
     */
    boolean takeTurn(PeerLink line) throws IOException {
        if (nanos.getAsLong() - turnAt < 0) {
            return false;
        }
        if (nanos.getAsLong() - lookAt >= 0) {
            if (unshipped != null && crampedAt != null) {
                unshipped.look(crampedAt, claims.get(), line);
            }
            look();
        }
        Optional<Piece> next = next();
        if (next.isEmpty()) {
            turnAt = lookAt;
            return false;
        }
        long asked = nanos.getAsLong();
        line.settle();
        long began = nanos.getAsLong();
        long end = began + Math.clamp(DRAINS_A_TURN * (began - asked), turnNanos, lookNanos);
        try {
            do {
                step(next.get(), line, end);
                next = next();
            } while (next.isPresent() && nanos.getAsLong() - end < 0);
        } finally {
            long now = nanos.getAsLong();
            turnAt = now + Math.max(turnNanos, now - began);
        }
        return true;
    }

    private void look() throws IOException {
        Map<ChunkId, Piece> now = new LinkedHashMap<>();
        for (ChunkId id : expected.get()) {
            Piece piece = pieces.get(id);
            if (piece == null) {
                piece = new Piece(id);
            } else if (piece.client == null && !piece.over) {
                try {
                    piece.client = PieceHeader.parse(local.read(id)).record().client();
                } catch (StoreException e) {
                    piece.over = true;
                }
            }
            piece.waits = false;
            now.put(id, piece);
        }
        pieces = now;
        lookAt = nanos.getAsLong() + lookNanos;
    }

    private Optional<Piece> next() throws IOException {
        Map<@Nullable UUID, Piece> oldest = new HashMap<>();
        for (Piece piece : pieces.values()) {
            if (piece.client != null && !piece.over) {
                oldest.putIfAbsent(piece.client, piece);
            }
        }
        oldest.values().removeIf(piece -> piece.waits);
        if (unshipped != null && crampedAt != null) {
            unshipped
                    .ready(FrameShipper.Claim.FIRST)
                    .forEach(piece -> oldest.putIfAbsent(piece.client, piece));
            if (oldest.isEmpty()) {
                unshipped
                        .ready(FrameShipper.Claim.LAST)
                        .forEach(piece -> oldest.put(piece.client, piece));
            }
        }
        return oldest.values().stream().min(Comparator.comparingLong(piece -> piece.usedNanos));
    }

    private void step(Piece piece, PeerLink line, long end) throws IOException {
        long began = nanos.getAsLong();
        // Charge a full turn on failure, so that a piece that breaks the connection does not go
        // first after each reconnect.
        long least = turnNanos;
        try {
            if (piece.toOffer.isEmpty()) {
                commit(piece, line);
            } else {
                offer(piece, line, end);
            }
            least = 0;
        } catch (StoreException e) {
            piece.over = true;
        } finally {
            piece.usedNanos += Math.max(least, nanos.getAsLong() - began);
        }
    }

    private void commit(Piece piece, PeerLink line) throws IOException {
        piece.lacksRoom = false;
        if (line.missing(List.of(piece.id)).isEmpty()) {
            piece.over = true;
            return;
        }
        Optional<List<ChunkId>> answer = line.commit(local.read(piece.id));
        if (answer.isEmpty()) {
            piece.waits = true;
            return;
        }
        List<ChunkId> lacking = answer.get();
        if (lacking.isEmpty()) {
            piece.over = true;
            sent.add(number(piece.id));
        }
        for (ChunkId id : lacking) {
            toOffer(piece, id);
        }
        piece.waits = piece.toOffer.isEmpty();
    }

    /** Offers a batch of the piece's frames. Skips the subtree of a node that the peer has; the commit reports any gaps in it. */
    private void offer(Piece piece, PeerLink line, long end) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < OFFERED_AT_ONCE && !piece.toOffer.isEmpty()) {
            numbers.add(piece.toOffer.next());
        }
        numbers.sort(null); // read in pack order
        List<ChunkId> ids = numbers.stream().map(frames::id).toList();
        BitSet missing = line.missing(ids);
        int first = missing.nextSetBit(0);
        boolean over = false;
        for (int i = first; i >= 0; i = missing.nextSetBit(i + 1)) {
            int number = numbers.get(i);
            over = over || i > first && nanos.getAsLong() - end >= 0;
            over = over || !send(piece, ids.get(i), line);
            if (over) {
                piece.toOffer.add(number);
                continue;
            }
            sent.add(number);
            if (frames.kind(number) == FrameKind.NODE) {
                for (ChunkId child : frames.children(ids.get(i))) {
                    toOffer(piece, child);
                }
            }
        }
        line.settle();
    }

    /** False when the piece's client has no space for it. */
    private boolean send(Piece piece, ChunkId id, PeerLink line) throws IOException {
        byte[] frame = local.read(id);
        UUID payer = piece.isLast ? PeerSpaceBudgets.LOG : Objects.requireNonNull(piece.client);
        piece.waits = !line.takeRoom(payer, frame.length);
        piece.lacksRoom = piece.waits;
        if (!piece.waits) {
            line.put(frame);
        }
        return !piece.waits;
    }

    /** Queues a frame to be offered, unless it is at another pool member, which sends it itself. */
    private void toOffer(Piece piece, ChunkId id) throws StoreException.Missing {
        if (frames.find(id) >= 0 || !local.pooling().isElsewhere(id)) {
            piece.toOffer.add(number(id));
        }
    }

    private int number(ChunkId id) throws StoreException.Missing {
        int number = frames.find(id);
        if (number < 0) {
            throw new StoreException.Missing("Chunk " + id + " is not intact here");
        }
        return number;
    }
}
