package io.holdfast.node.service;

import io.holdfast.chunk.ChunkId;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/** The checkpoints that the agent of one WAL job has reported, and which of them the other site has. Thread-safe. */
final class WalProgress {
    /** While the other site is away, older ones are forgotten. */
    private static final int MOST_PENDING = 64;

    private final SequencedMap<ChunkId, Instant> pending = new LinkedHashMap<>();
    private Optional<ChunkId> replicated = Optional.empty();
    private Optional<Instant> storedUntil = Optional.empty();
    private Optional<Instant> protectedUntil = Optional.empty();
    private Instant said = Instant.MIN;

    /** @param until by the database's clock; one that runs ahead must not hide a stop, so it counts as no later than {@code now} */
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

    /** Oldest first. */
    synchronized List<ChunkId> pending() {
        return List.copyOf(pending.keySet());
    }

    /** The other site has this checkpoint, which has all that earlier ones have. */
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
