package io.holdfast.node.retention;

import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.chunk.ChunkId;
import java.util.Optional;
import java.util.Set;

/**
 * Sends GC orders to one store. A piece dropped because the other site keeps it may be the last copy by sweep time, if that site
 * has since lost its data. In that case the sweep directly follows a mark with fresh proof, which revives anything no longer
 * proven, and runs only while that proof holds. Pure except for the orders.
 */
final class StoreGcDriver {
    private StoreGcDriver() {}

    /** The inputs of a mark or sweep order. */
    record Known(Set<ChunkId> expired, Proof proof, long skewMillis, GcStanding standing) {
        Known {
            expired = Set.copyOf(expired);
        }
    }

    /**
     * The part of a GC order that depends on the other site's copies.
     *
     * @param needed whether the store deletes any piece that the other site keeps
     * @param kept the expired PIECE frames that the other site was seen to hold
     */
    record Proof(boolean needed, Set<ChunkId> kept) {
        Proof {
            kept = Set.copyOf(kept);
        }

        /** Whether a later proof still covers every piece of this one. */
        boolean isCoveredBy(Proof later) {
            return later.kept.containsAll(kept);
        }
    }

    /** The operations that the driver performs on a store. */
    interface Orders {
        /** Queries the cluster state and the stores; empty if no order may be given now. */
        Optional<Known> gatherInputs() throws InterruptedException;

        /** Orders a mark, and returns whether it succeeded. */
        boolean mark(Known inputs) throws InterruptedException;

        void sweep(Known inputs) throws InterruptedException;
    }

    /**
     * Carries out a step.
     *
     * @param onDemand whether a mark is to be followed by a sweep at once
     */
    static void execute(GcScheduler.Step step, boolean onDemand, Orders orders) throws InterruptedException {
        if (step == GcScheduler.Step.NOTHING) {
            return;
        }
        Optional<Known> inputs = orders.gatherInputs();
        if (inputs.isEmpty()) {
            return;
        }
        Proof proof = inputs.get().proof();
        boolean sweeps = step == GcScheduler.Step.SWEEP || onDemand;
        if (step == GcScheduler.Step.MARK || proof.needed()) {
            sweeps &= orders.mark(inputs.get());
        }
        if (sweeps && !proof.needed()) {
            orders.sweep(inputs.get());
        } else if (sweeps) {
            Optional<Known> later = orders.gatherInputs();
            if (later.filter(l -> proof.isCoveredBy(l.proof())).isPresent()) {
                orders.sweep(later.get());
            }
        }
    }
}
