package io.holdfast.replication.site;

import java.util.List;
import java.util.UUID;

/**
 * The result of merging the jobs that a returned site has offered.
 *
 * @param merged new here, now RECOVERED_FROM_DIVERGENCE
 * @param known here already
 */
public record JobMergeResult(List<UUID> merged, List<UUID> known) {
    /** Copies the lists. */
    public JobMergeResult {
        merged = List.copyOf(merged);
        known = List.copyOf(known);
    }
}
