package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The pieces in the backlog that the peer lacks, oldest first per client. They are found in the log itself, since a new store also
 * lacks old pieces that the cluster state has dropped. Used by the {@link PriorityShipper} while the backlog does not fit at the
 * peer or may be a flood. One number per piece; not thread-safe.
 */
final class UnshippedPieces {
    private static final int PAGE = 1_024;

    private final ChunkStore local;
    private final ClientVisibleFrames.Frames frames;
    private final Map<UUID, Queue> clients = new HashMap<>();
    private Function<PieceHeader, FrameShipper.Claim> claims = _ -> FrameShipper.Claim.NONE;
    private LogPosition found = LogPosition.START;

    /** The unshipped pieces of one client. */
    private static final class Queue {
        final Deque<Integer> fresh = new ArrayDeque<>();

        /** Pieces already tried, which wait for other pool members or a slow commit. */
        final Deque<Integer> again = new ArrayDeque<>();

        /** How many of {@code retries} may still be tried before the next refresh. */
        int due;

        PriorityShipper.@Nullable Piece piece;
        int number;
        boolean isFresh;
        FrameShipper.Claim claim = FrameShipper.Claim.NONE;
        long usedNanos;
    }

    UnshippedPieces(ChunkStore local, ClientVisibleFrames.Frames frames) {
        this.local = local;
        this.frames = frames;
    }

    /** Queues newly found pieces after a position, and makes all waiting pieces eligible again. */
    void look(
            LogPosition from,
            Function<PieceHeader, FrameShipper.Claim> now,
            PriorityShipper.PeerLink line)
            throws IOException {
        claims = now;
        for (Queue queue : clients.values()) {
            queue.due = queue.again.size();
            PriorityShipper.Piece piece = queue.piece;
            if (piece != null) {
                queue.claim = claimOf(piece.id);
                piece.over |= queue.claim == FrameShipper.Claim.NONE;
                piece.waits = false;
            }
        }
        List<ChunkStore.TailEntry> page =
                local.pieces(from.compareTo(found) > 0 ? from : found, PAGE);
        while (!page.isEmpty()) {
            List<ChunkId> ids = page.stream().map(ChunkStore.TailEntry::id).toList();
            BitSet missing = line.missing(ids);
            for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
                Optional<PieceHeader> header = header(ids.get(i));
                int number = frames.find(ids.get(i));
                if (header.isPresent() && number >= 0) {
                    UUID client = header.get().record().client();
                    clients.computeIfAbsent(client, _ -> new Queue()).fresh.add(number);
                }
            }
            found = page.getLast().after();
            page = local.pieces(found, PAGE);
        }
    }

    /** Returns the sendable piece of each client with the given priority. */
    List<PriorityShipper.Piece> ready(FrameShipper.Claim claim) throws IOException {
        List<PriorityShipper.Piece> ready = new ArrayList<>();
        for (Map.Entry<UUID, Queue> client : clients.entrySet()) {
            PriorityShipper.Piece piece = current(client.getKey(), client.getValue());
            if (piece != null && !piece.waits && client.getValue().claim == claim) {
                piece.isLast = claim == FrameShipper.Claim.LAST;
                ready.add(piece);
            }
        }
        return ready;
    }

    /** Whether an untried piece can be sent now. */
    boolean hasFresh() throws IOException {
        for (Map.Entry<UUID, Queue> client : clients.entrySet()) {
            PriorityShipper.Piece piece = current(client.getKey(), client.getValue());
            if (piece != null && !piece.waits && client.getValue().isFresh) {
                return true;
            }
        }
        return false;
    }

    /** Returns the client's current piece, advancing its queue if possible. Only a piece that waits for space blocks later ones. */
    private PriorityShipper.@Nullable Piece current(UUID client, Queue queue) throws IOException {
        PriorityShipper.Piece last = queue.piece;
        if (last != null) {
            if (!last.over && (!last.waits || last.lacksRoom)) {
                return last;
            }
            if (!last.over) {
                queue.again.add(queue.number);
            }
            queue.usedNanos = last.usedNanos;
            queue.piece = null;
        }
        while (queue.piece == null && (!queue.fresh.isEmpty() || queue.due > 0)) {
            queue.isFresh = !queue.fresh.isEmpty();
            queue.due -= queue.isFresh ? 0 : 1;
            queue.number = (queue.isFresh ? queue.fresh : queue.again).remove();
            ChunkId id = frames.id(queue.number);
            queue.claim = claimOf(id);
            if (queue.claim != FrameShipper.Claim.NONE) {
                PriorityShipper.Piece piece = new PriorityShipper.Piece(id);
                piece.client = client;
                piece.usedNanos =
                        queue.usedNanos; // many small pieces get no more time than a large one
                queue.piece = piece;
            }
        }
        return queue.piece;
    }

    private FrameShipper.Claim claimOf(ChunkId piece) throws IOException {
        return header(piece).map(claims).orElse(FrameShipper.Claim.NONE);
    }

    private Optional<PieceHeader> header(ChunkId piece) throws IOException {
        try {
            return Optional.of(PieceHeader.parse(local.read(piece)));
        } catch (StoreException e) {
            return Optional.empty(); // swept, or damaged, which log-order shipping reports
        }
    }
}
