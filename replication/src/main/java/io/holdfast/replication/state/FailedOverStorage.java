package io.holdfast.replication.state;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;

/**
 * A storage service that was lost while its site stayed up. Its jobs use the other site's store until it is repaired. The entry is
 * kept afterwards, to record what was lost.
 *
 * @param storage logical address of the storage
 * @param servedAt the site whose store is used instead
 * @param sinceMicros leader's time
 * @param who the operator
 * @param reason in the operator's words
 * @param lost jobs whose pieces were only there
 * @param overMicros when the storage was back in service, leader's time; 0 until then
 */
public record FailedOverStorage(
        Endpoint storage,
        Site servedAt,
        long sinceMicros,
        String who,
        String reason,
        List<UUID> lost,
        long overMicros) {
    public FailedOverStorage {
        lost = List.copyOf(lost);
    }

    /** Whether the other site's store is used now. */
    public boolean isActive() {
        return overMicros == 0;
    }
}
