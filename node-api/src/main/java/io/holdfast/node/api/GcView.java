package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The status of garbage collection.
 *
 * @param stores every store of every site
 * @param runs recent runs, oldest first
 * @param expired pieces that have expired at both sites and may still be at one
 * @param held legal holds
 * @param abandoned the site that was declared lost; absent when none
 * @param keptAtOneSite pieces that have expired at one site, while the other keeps them
 * @param waits what the whole cluster waits for, before anything is marked; empty when nothing
 */
public record GcView(
        List<Store> stores,
        List<Run> runs,
        long expired,
        long held,
        @Nullable String abandoned,
        long keptAtOneSite,
        List<String> waits) {
    public GcView {
        stores = List.copyOf(stores);
        runs = List.copyOf(runs);
        waits = List.copyOf(waits);
    }

    /**
     * The garbage collection status of one store.
     *
     * @param site the store's site
     * @param storage its logical address
     * @param endpoint its actual address
     * @param reachable whether its collector answers; if not, the remaining fields are meaningless
     * @param role its site's role, as known to the store
     * @param graceSeconds the grace period between two marks
     * @param sessions the number of open sessions
     * @param marks the marks with unswept frames, oldest first
     * @param freezes the reasons that block a sweep, if any
     */
    public record Store(
            String site,
            String storage,
            String endpoint,
            boolean reachable,
            String role,
            long graceSeconds,
            int sessions,
            List<Mark> marks,
            List<String> freezes) {
        public Store {
            marks = List.copyOf(marks);
            freezes = List.copyOf(freezes);
        }
    }

    /**
     * A mark phase whose unreferenced frames have not been deleted yet.
     *
     * @param number its sequence number
     * @param epoch the epoch in which it was ordered
     * @param made when it ran
     * @param sessions the number of sessions that were open then and still are
     * @param confirmed whether a second mark found the same
     * @param frames the number of unreferenced frames
     * @param bytes their total size
     */
    public record Mark(
            long number, String epoch, Moment made, int sessions, boolean confirmed, long frames, long bytes) {}

    /**
     * A mark or sweep that was ordered on a store.
     *
     * @param id the run's id
     * @param site the store's site
     * @param storage the store's logical address
     * @param work MARK or SWEEP
     * @param epoch the epoch in which it was ordered
     * @param node the leader that ordered it
     * @param began the start time
     * @param ended the end time; absent while running
     * @param outcome DONE, WAITS, REFUSED, FAILED or UNKNOWN; empty while running
     * @param reasons why it did not complete
     * @param frames the number found by a mark, or deleted by a sweep
     * @param bytes their total size
     */
    public record Run(
            UUID id,
            String site,
            String storage,
            String work,
            String epoch,
            String node,
            Moment began,
            @Nullable Moment ended,
            String outcome,
            List<String> reasons,
            long frames,
            long bytes) {
        public Run {
            reasons = List.copyOf(reasons);
        }
    }
}
