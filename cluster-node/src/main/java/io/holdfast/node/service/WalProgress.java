package io.holdfast.node.service;

import io.holdfast.chunk.ChunkId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/** The checkpoints that the agent of one WAL job has reported, and which of them the other site has. Thread-safe. */
final class WalProgress {
    /** While the other site is unreachable, older checkpoints are dropped. */
    private static final int MOST_PENDING = 64;

    private final SequencedMap<ChunkId, Instant> pending = new LinkedHashMap<>();
    private Optional<ChunkId> replicated = Optional.empty();
    private Optional<Instant> storedUntil = Optional.empty();
    private Optional<Instant> protectedUntil = Optional.empty();
    private Instant said = Instant.MIN;

    /** @param until by the database's clock; capped at {@code now}, so that a fast clock cannot hide a stall */
    synchronized void reported(ChunkId checkpoint, Instant until, Instant now) {
        if (until.equals(said)) {
            return;
        }
        said = until;
        storedUntil = Optional.of(until.isAfter(now) ? now : until);
        if (replicated.equals(Optional.of(checkpoint))) {
            protectedUntil = storedUntil; // the database is idle
        } else {
            pending.put(checkpoint, storedUntil.get());
            if (pending.size() > MOST_PENDING) {
                pending.pollFirstEntry();
            }
        }
    }

    /** Returns the checkpoints not yet known to be at the other site, oldest first. */
    synchronized List<ChunkId> pending() {
        return List.copyOf(pending.keySet());
    }

    /** Records that the other site has this checkpoint, which includes the data of all earlier ones. */
    synchronized void arrived(ChunkId checkpoint) {
        while (pending.containsKey(checkpoint)) {
            protectedUntil = Optional.of(pending.pollFirstEntry().getValue());
            replicated = Optional.of(checkpoint);
        }
    }

    synchronized Optional<Instant> storedUntil() {
        return storedUntil;
    }

    synchronized Optional<Instant> protectedUntil() {
        return protectedUntil;
    }
}
