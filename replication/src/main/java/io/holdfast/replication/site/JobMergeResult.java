package io.holdfast.replication.site;

import java.util.List;
import java.util.UUID;

/**
 * The result of merging the jobs that a returned site has offered.
 *
 * @param merged the jobs that were new here, and are now RECOVERED_FROM_DIVERGENCE
 * @param known the jobs that were already here
 */
public record JobMergeResult(List<UUID> merged, List<UUID> known) {
    public JobMergeResult {
        merged = List.copyOf(merged);
        known = List.copyOf(known);
    }
}
