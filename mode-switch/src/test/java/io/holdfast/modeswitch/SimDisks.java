package io.holdfast.modeswitch;

import java.util.SplittableRandom;

/** Fails the effects that write to a member's disk, in the runs whose seed ends with 9. */
final class SimDisks {
    private final Simulation world;
    private final boolean failing;
    private final SplittableRandom random;

    SimDisks(Simulation world, long seed) {
        this.world = world;
        failing = seed % 10 == 9;
        random = new SplittableRandom(seed);
    }

    /** Decides whether this effect fails, and leaves on the disk what a failure leaves. */
    boolean fail(SimMember m, SiteEffect effect) {
        boolean writes = effect instanceof SiteEffect.PersistPromise
                || effect instanceof SiteEffect.PersistRole
                || effect instanceof SiteEffect.CloseLineage;
        if (!failing || !writes || random.nextInt(6) != 0) {
            return false;
        }
        if (effect instanceof SiteEffect.PersistPromise promise
                && random.nextBoolean()
                && promise.epoch().equals(m.diskPromise)) {
            // The candidate is written first, and counts only for the epoch that is on disk.
            m.diskPromisedTo = promise.candidate();
        }
        world.counts.failedEffects++;
        world.trace(m, "fails to %s", effect);
        return true;
    }
}
