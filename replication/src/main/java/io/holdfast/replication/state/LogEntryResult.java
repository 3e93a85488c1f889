package io.holdfast.replication.state;

import java.util.List;

/**
 * The result of applying one log entry.
 *
 * @param state the next state
 * @param reply the answer to the proposer
 * @param firstIndex index of the entry that was first answered so: smaller than this entry's when
 *     its operation had been applied before
 * @param events what it has changed, in order
 */
public record LogEntryResult(
        ClusterState state, CommandReply reply, long firstIndex, List<StateChangeEvent> events) {
    /** Copies the list. */
    public LogEntryResult {
        events = List.copyOf(events);
    }
}
