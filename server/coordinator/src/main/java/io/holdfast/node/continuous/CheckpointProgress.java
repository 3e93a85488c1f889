package io.holdfast.node.continuous;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;

/** The checkpoints that the agent of one continuous job has reported, and which of them the other site has. Thread-safe. */
final class CheckpointProgress {
    /** While the other site is unreachable, older checkpoints are dropped. */
    private static final int MAX_PENDING = 64;

    private final SequencedMap<ChunkId, Instant> pending = new LinkedHashMap<>();
    private Optional<ChunkId> lastReplicated = Optional.empty();
    private Optional<Instant> storedUntil = Optional.empty();
    private Optional<Instant> protectedUntil = Optional.empty();
    private Instant lastReported = Instant.MIN;

    /** The headers of {@link #pending} and of the last replicated checkpoint, as the storage has them. */
    private final Map<ChunkId, PieceHeader> headers = new HashMap<>();

    private Optional<PieceHeader> newest = Optional.empty();
    private Optional<ChunkId> newestId = Optional.empty();

    /** Records a checkpoint's header, before {@link #recordCheckpoint}. */
    synchronized void recordHeader(ChunkId checkpoint, PieceHeader header, boolean isClean) {
        headers.keySet().removeIf(id -> !pending.containsKey(id) && !lastReplicated.equals(Optional.of(id)));
        newest = Optional.of(header);
        newestId = Optional.of(checkpoint);
        if (isClean) {
            headers.put(checkpoint, header);
        }
    }

    synchronized boolean hasNewest(ChunkId checkpoint) {
        return newestId.equals(Optional.of(checkpoint));
    }

    synchronized Optional<PieceHeader> newest() {
        return newest;
    }

    /** The last checkpoint that the other site has, unless it looks like ransomware. */
    synchronized Optional<PieceHeader> lastReplicatedIfClean() {
        return lastReplicated.map(headers::get);
    }

    /** @param until by the client's clock; capped at {@code now}, so that a fast clock cannot hide a stall */
    synchronized void recordCheckpoint(ChunkId checkpoint, Instant until, Instant now) {
        if (until.equals(lastReported)) {
            return;
        }
        lastReported = until;
        storedUntil = Optional.of(until.isAfter(now) ? now : until);
        if (lastReplicated.equals(Optional.of(checkpoint))) {
            protectedUntil = storedUntil; // the source is idle
        } else {
            pending.put(checkpoint, storedUntil.get());
            if (pending.size() > MAX_PENDING) {
                pending.pollFirstEntry();
            }
        }
    }

    /** Returns the checkpoints not yet known to be at the other site, oldest first. */
    synchronized List<ChunkId> pending() {
        return List.copyOf(pending.keySet());
    }

    /** Records that the other site has this checkpoint, which includes the data of all earlier ones. */
    synchronized void markReplicated(ChunkId checkpoint) {
        while (pending.containsKey(checkpoint)) {
            protectedUntil = Optional.of(pending.pollFirstEntry().getValue());
            lastReplicated = Optional.of(checkpoint);
        }
    }

    synchronized Optional<Instant> storedUntil() {
        return storedUntil;
    }

    synchronized Optional<Instant> protectedUntil() {
        return protectedUntil;
    }
}
