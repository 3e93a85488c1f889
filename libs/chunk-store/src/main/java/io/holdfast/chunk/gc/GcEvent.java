package io.holdfast.chunk.gc;

import io.holdfast.standard.Epoch;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/** An input to a store's GC state machine. */
public sealed interface GcEvent {
    /** The store was opened, which discards the sessions and marks of the previous process. */
    record Opened() implements GcEvent {}

    record SessionOpened(UUID session) implements GcEvent {}

    /** A session was closed or has expired; its pins are gone. */
    record SessionEnded(UUID session) implements GcEvent {}

    /** The leader orders a mark. */
    record MarkOrdered(Order order) implements GcEvent {}

    /** The walk has visited and resurrected all reachable frames, finishing at {@code storeMicros}. */
    record Walked(long run, long storeMicros) implements GcEvent {}

    /** The mark could not be finished; nothing of it stays. */
    record WalkFailed(long run) implements GcEvent {}

    /** The leader orders a sweep. */
    record SweepOrdered(Order order, SyncState standing) implements GcEvent {}

    /** No fossil of these runs is left. */
    record Emptied(Set<Long> runs) implements GcEvent {
        public Emptied {
            runs = Set.copyOf(runs);
        }
    }

    /**
     * The epoch and clock readings of a mark or sweep order.
     *
     * @param epoch the leader's epoch
     * @param leaderMicros the leader's time
     * @param storeMicros the store's time on receipt
     * @param peersSkewMillis the largest clock skew among the members that the leader knows of
     */
    record Order(Epoch epoch, long leaderMicros, long storeMicros, long peersSkewMillis) {
        long skewMillis() {
            return Math.max(Math.abs(peersSkewMillis), Math.abs(leaderMicros - storeMicros) / 1000);
        }
    }

    /**
     * The state of the store's site according to the leader, which may freeze sweeps (rule G4 in GC.md).
     *
     * @param settled whether the site is ACTIVE or STANDBY in the order's epoch
     * @param role its role, for the message
     * @param outOfSyncMillis how long replication has not been SYNC; 0 when it is
     * @param forced whether the epoch was forced, and the peer is neither reconciled nor declared lost
     * @param pins rehearsals and returns in progress that must find everything, by name
     */
    record SyncState(boolean settled, String role, long outOfSyncMillis, boolean forced, Set<String> pins) {
        public SyncState {
            pins = java.util.Collections.unmodifiableSet(new TreeSet<>(pins));
        }

        /** Returns a site state that allows sweeping. */
        public static SyncState unfrozen(String role) {
            return new SyncState(true, role, 0, false, Set.of());
        }
    }
}
