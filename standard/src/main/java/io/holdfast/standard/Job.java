package io.holdfast.standard;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A backup, a restore, a group restore or an on-demand run: pairs of identifiers.
 *
 * @param id UUIDv7
 * @param parent the job that started this one
 * @param pairs what is read and where it is written, both logical
 */
public record Job(UUID id, Optional<UUID> parent, List<Pair> pairs) {
    public Job {
        pairs = List.copyOf(pairs);
        if (pairs.isEmpty()) {
            throw new FormatException("job", id.toString(), "at least one pair of identifiers");
        }
    }

    /** What the first pair reads. A job that a node runs has one pair. */
    public Identifier input() {
        return pairs.getFirst().input();
    }

    /** Where the first pair is written. */
    public Identifier output() {
        return pairs.getFirst().output();
    }

    /** The piece that the job writes or reads; empty when its identifiers name none. */
    public Optional<UUID> piece() {
        return output().param("piece").or(() -> input().param("piece")).map(UUID::fromString);
    }

    /** Returns a job of one pair that has no parent. */
    public static Job of(UUID id, Identifier input, Identifier output) {
        return new Job(id, Optional.empty(), List.of(new Pair(input, output)));
    }

    /** What is read, and where it is written. */
    public record Pair(Identifier input, Identifier output) {}
}
