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

    /** The link drains before and after a turn. On a long link, a turn lasts this many times as long, so that it is rarely idle. */
    private static final int DRAINS_A_TURN = 20;

    /** The way to the peer. */
    interface PeerLink {
        /** Waits until all that was sent is durable there. */
        void settle() throws IOException;

        /** Which of these the peer lacks. */
        BitSet missing(List<ChunkId> ids) throws IOException;

        /** Takes room at the peer for a frame of this client; false when there is none for it. */
        boolean takeRoom(UUID client, int bytes) throws IOException;

        /** Sends a DATA or NODE frame. */
        void put(byte[] frame) throws IOException;

        /** Commits a piece, or answers what the peer lacks of it; no list when it is to be tried again later. */
        Optional<List<ChunkId>> commit(byte[] pieceFrame) throws IOException;
    }

    private final ChunkStore local;

    /** Only to number frames, which pins none. */
    private final ClientVisibleFrames.Frames frames;

    private final Supplier<List<ChunkId>> expected;
    private final Supplier<Function<PieceHeader, FrameShipper.Claim>> claims;
    private final LongSupplier nanos;
    private final long lookNanos;
    private final long turnNanos;
    private final FrameSet sent = new FrameSet();

    /** Expected at the last look, oldest first. */
    private Map<ChunkId, Piece> pieces = Map.of();

    /** Null until the log has not fitted once. */
    private @Nullable UnshippedPieces unshipped;

    /** Where the log stands, while its rest does not fit; else null. */
    private @Nullable LogPosition crampedAt;

    private long lookAt;
    private long turnAt;

    /** An expected piece, and how far it has come. */
    static final class Piece {
        final ChunkId id;
        final MarkQueue toOffer = new MarkQueue();

        /** Null until it has waited from one look to the next. */
        @Nullable UUID client;

        long usedNanos;
        boolean over;

        /** Whether it has room only where the log's order has. */
        boolean isLast;

        /** Until the next look: its client has no space at the peer or a slow commit, or other members have to send the rest. */
        boolean waits;

        /** Whether that is for room. */
        boolean lacksRoom;

        Piece(ChunkId id) {
            this.id = id;
        }
    }

    /**
     * @param expected the complete pieces that the peer is not known to have, oldest first
     * @param claims as {@link ShipPriorities#claims}
     * @param look how often they are asked for
     * @param nanos the clock that turns are taken by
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

    /** Forgets all: the backlog is over, or the peer's store is another one. */
    void forget() {
        pieces = Map.of();
        sent.clear();
        unshipped = null;
        crampedAt = null;
    }

    /** Says that the rest of the log fits at the peer. */
    void fits() {
        crampedAt = null;
    }

    /** Says that the log does not fit from here on; takes a turn at once if the log has to wait for one. @return whether it has */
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

    /** Sends for a moment, if it is time for that; cheap if not. @return whether it was */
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
        // A piece that breaks the connection at once must not be the first in each new one.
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

    /** Below a node that the peer has, nothing is offered: the commit names what lacks there. */
    private void offer(Piece piece, PeerLink line, long end) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < OFFERED_AT_ONCE && !piece.toOffer.isEmpty()) {
            numbers.add(piece.toOffer.next());
        }
        numbers.sort(null); // as they lie in the packs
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

    /** What another member of the pool has, that one sends. */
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
