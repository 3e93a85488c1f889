package io.holdfast.chunk;

import io.holdfast.chunk.ChunkStore.TailEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The frames that one store has and another lacks, computed from their inventories: exactly what a catch-up must transfer. Pure.
 *
 * @param frames what to move, in the source's log order, each id once
 * @param bytes sum of their frame bytes
 * @param damaged frames that the target lacks and the source has only in a damaged form
 */
public record StoreCatchUpPlan(List<TailEntry> frames, long bytes, List<TailEntry> damaged) {
    public StoreCatchUpPlan {
        frames = List.copyOf(frames);
        damaged = List.copyOf(damaged);
    }

    /** The plan from {@code source} to {@code target}. Damaged frames count as not held. */
    public static StoreCatchUpPlan of(List<TailEntry> source, List<TailEntry> target) {
        Set<ChunkId> done = new HashSet<>(2 * target.size());
        for (TailEntry held : target) {
            if (held.damage().isEmpty()) {
                done.add(held.id());
            }
        }
        List<TailEntry> frames = new ArrayList<>();
        long bytes = 0;
        for (TailEntry candidate : source) {
            if (candidate.damage().isEmpty() && done.add(candidate.id())) {
                frames.add(candidate);
                bytes += candidate.frameBytes();
            }
        }
        List<TailEntry> damaged = new ArrayList<>();
        for (TailEntry candidate : source) {
            if (candidate.damage().isPresent() && done.add(candidate.id())) {
                damaged.add(candidate);
            }
        }
        return new StoreCatchUpPlan(frames, bytes, damaged);
    }
}
