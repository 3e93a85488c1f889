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
    private static final int PAGE_SIZE = 1_024;

    private final ChunkStore localStore;
    private final ClientVisibleFrames.Frames frames;
    private final Map<UUID, Queue> queuesByClient = new HashMap<>();
    private Function<PieceHeader, FrameShipper.Claim> claims = _ -> FrameShipper.Claim.NONE;
    private LogPosition scannedUpTo = LogPosition.START;

    /** The unshipped pieces of one client. */
    private static final class Queue {
        final Deque<Integer> untried = new ArrayDeque<>();

        /** Pieces already tried, which wait for other pool members or a slow commit. */
        final Deque<Integer> retries = new ArrayDeque<>();

        /** How many of {@code retries} may still be tried before the next refresh. */
        int retriesDue;

        PriorityShipper.@Nullable Piece piece;
        int frameNumber;
        boolean firstAttempt;
        FrameShipper.Claim claim = FrameShipper.Claim.NONE;
        long usedNanos;
    }

    UnshippedPieces(ChunkStore localStore, ClientVisibleFrames.Frames frames) {
        this.localStore = localStore;
        this.frames = frames;
    }

    /** Queues newly found pieces after a position, and makes all waiting pieces eligible again. */
    void refresh(LogPosition from, Function<PieceHeader, FrameShipper.Claim> newClaims, PriorityShipper.PeerLink link)
            throws IOException {
        claims = newClaims;
        for (Queue queue : queuesByClient.values()) {
            queue.retriesDue = queue.retries.size();
            PriorityShipper.Piece piece = queue.piece;
            if (piece != null) {
                queue.claim = claimOf(piece.id);
                piece.done |= queue.claim == FrameShipper.Claim.NONE;
                piece.waiting = false;
            }
        }
        List<ChunkStore.TailEntry> page =
                localStore.pieces(from.compareTo(scannedUpTo) > 0 ? from : scannedUpTo, PAGE_SIZE);
        while (!page.isEmpty()) {
            List<ChunkId> ids = page.stream().map(ChunkStore.TailEntry::id).toList();
            BitSet missing = link.missing(ids);
            for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
                Optional<PieceHeader> header = readHeader(ids.get(i));
                int frameNumber = frames.find(ids.get(i));
                if (header.isPresent() && frameNumber >= 0) {
                    UUID client = header.get().record().client();
                    queuesByClient
                            .computeIfAbsent(client, _ -> new Queue())
                            .untried
                            .add(frameNumber);
                }
            }
            scannedUpTo = page.getLast().after();
            page = localStore.pieces(scannedUpTo, PAGE_SIZE);
        }
    }

    /** Returns the sendable piece of each client with the given priority. */
    List<PriorityShipper.Piece> readyPieces(FrameShipper.Claim claim) throws IOException {
        List<PriorityShipper.Piece> ready = new ArrayList<>();
        for (Map.Entry<UUID, Queue> client : queuesByClient.entrySet()) {
            PriorityShipper.Piece piece = currentPiece(client.getKey(), client.getValue());
            if (piece != null && !piece.waiting && client.getValue().claim == claim) {
                piece.lowPriority = claim == FrameShipper.Claim.LAST;
                ready.add(piece);
            }
        }
        return ready;
    }

    /** Whether an untried piece can be sent now. */
    boolean hasUntried() throws IOException {
        for (Map.Entry<UUID, Queue> client : queuesByClient.entrySet()) {
            PriorityShipper.Piece piece = currentPiece(client.getKey(), client.getValue());
            if (piece != null && !piece.waiting && client.getValue().firstAttempt) {
                return true;
            }
        }
        return false;
    }

    /** Returns the client's current piece, advancing its queue if possible. Only a piece that waits for space blocks later ones. */
    private PriorityShipper.@Nullable Piece currentPiece(UUID client, Queue queue) throws IOException {
        PriorityShipper.Piece last = queue.piece;
        if (last != null) {
            if (!last.done && (!last.waiting || last.lacksSpace)) {
                return last;
            }
            if (!last.done) {
                queue.retries.add(queue.frameNumber);
            }
            queue.usedNanos = last.usedNanos;
            queue.piece = null;
        }
        while (queue.piece == null && (!queue.untried.isEmpty() || queue.retriesDue > 0)) {
            queue.firstAttempt = !queue.untried.isEmpty();
            queue.retriesDue -= queue.firstAttempt ? 0 : 1;
            queue.frameNumber = (queue.firstAttempt ? queue.untried : queue.retries).remove();
            ChunkId id = frames.id(queue.frameNumber);
            queue.claim = claimOf(id);
            if (queue.claim != FrameShipper.Claim.NONE) {
                PriorityShipper.Piece piece = new PriorityShipper.Piece(id);
                piece.client = client;
                piece.usedNanos = queue.usedNanos; // many small pieces get no more time than a large one
                queue.piece = piece;
            }
        }
        return queue.piece;
    }

    private FrameShipper.Claim claimOf(ChunkId piece) throws IOException {
        return readHeader(piece).map(claims).orElse(FrameShipper.Claim.NONE);
    }

    private Optional<PieceHeader> readHeader(ChunkId piece) throws IOException {
        try {
            return Optional.of(PieceHeader.parse(localStore.read(piece)));
        } catch (StoreException e) {
            return Optional.empty(); // swept, or damaged, which log-order shipping reports
        }
    }
}
