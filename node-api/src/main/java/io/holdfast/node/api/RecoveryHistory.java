package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The evidence of a period that the cluster can recover.
 *
 * @param unknown why the lists may be incomplete; absent when they are complete
 * @param events newest first
 * @param rpoDays oldest first; lacks the days on which no node has measured it
 */
public record RecoveryHistory(@Nullable String unknown, List<RecoveryEvent> events, List<RpoDay> rpoDays) {
    public RecoveryHistory {
        events = List.copyOf(events);
        rpoDays = List.copyOf(rpoDays);
    }
}
