package io.holdfast.replication.state;

import java.util.List;

/**
 * The result of applying one log entry.
 *
 * @param state the next state
 * @param firstIndex this entry's index or, if it repeats an operation, that of the operation's first entry
 * @param events the changes that the entry made, in order
 */
public record LogEntryResult(ClusterState state, CommandReply reply, long firstIndex, List<StateChangeEvent> events) {
    public LogEntryResult {
        events = List.copyOf(events);
    }
}
