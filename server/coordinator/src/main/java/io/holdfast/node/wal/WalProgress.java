package io.holdfast.node.wal;

import io.holdfast.chunk.ChunkId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/** The checkpoints that the agent of one WAL job has reported, and which of them the other site has. Thread-safe. */
final class WalProgress {
    /** While the other site is unreachable, older checkpoints are dropped. */
    private static final int MAX_PENDING = 64;

    private final SequencedMap<ChunkId, Instant> pending = new LinkedHashMap<>();
    private Optional<ChunkId> lastReplicated = Optional.empty();
    private Optional<Instant> storedUntil = Optional.empty();
    private Optional<Instant> protectedUntil = Optional.empty();
    private Instant lastReported = Instant.MIN;

    /** @param until by the database's clock; capped at {@code now}, so that a fast clock cannot hide a stall */
    synchronized void recordCheckpoint(ChunkId checkpoint, Instant until, Instant now) {
        if (until.equals(lastReported)) {
            return;
        }
        lastReported = until;
        storedUntil = Optional.of(until.isAfter(now) ? now : until);
        if (lastReplicated.equals(Optional.of(checkpoint))) {
            protectedUntil = storedUntil; // the database is idle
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
