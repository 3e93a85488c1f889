package io.holdfast.chunk.gc;

import io.holdfast.standard.Epoch;
import java.util.List;
import java.util.Set;

/** An action that the GC state machine requests. The store executes them sequentially, in order. */
public sealed interface GcEffect {
    /** Make this epoch durable: no order of a lower one is accepted any more. */
    record PersistFence(Epoch epoch) implements GcEffect {}

    /**
     * Take the roots and the end of the log now, visit what they reach, resurrect every fossil among it; then report {@code Walked}
     * or {@code WalkFailed}.
     */
    record Walk(long run) implements GcEffect {}

    /**
     * Turn the unreached, unpinned frames that predate the walk into fossils, and clear the completeness cache.
     *
     * @param adopts runs of other epochs, whose fossils join this run and again need a second mark
     */
    record Fossilise(long run, Set<Long> adopts) implements GcEffect {
        public Fossilise {
            adopts = Set.copyOf(adopts);
        }
    }

    /**
     * Delete the fossils of these runs at once: durable before a byte of them is overwritten. What was resurrected meanwhile stays.
     * Then report {@code Emptied}.
     */
    record Delete(Set<Long> runs) implements GcEffect {
        public Delete {
            runs = Set.copyOf(runs);
        }
    }

    /** Reject the leader's order. Nothing was done. */
    record Refuse(List<String> reasons) implements GcEffect {
        public Refuse {
            reasons = List.copyOf(reasons);
        }
    }

    /** Report to the leader why no run is ready yet. Nothing was done. */
    record Wait(List<String> reasons) implements GcEffect {
        public Wait {
            reasons = List.copyOf(reasons);
        }
    }
}
