package io.holdfast.replication.state;

import java.util.List;

/**
 * What came of one entry.
 *
 * @param state the next state
 * @param reply the answer to the proposer
 * @param firstIndex index of the entry that was first answered so: smaller than this entry's when
 *     its operation had been applied before
 * @param events what it has changed, in order
 */
public record Applied(ClusterState state, Reply reply, long firstIndex, List<RecordEvent> events) {
    /** Copies the list. */
    public Applied {
        events = List.copyOf(events);
    }
}
