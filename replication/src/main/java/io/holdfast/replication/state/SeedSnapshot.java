package io.holdfast.replication.state;

import com.google.protobuf.ByteString;

/**
 * The snapshot that a new lineage begins with: a state, as value and as bytes, and the epoch change that opens it.
 * Made once for a takeover, because a state is large. An immutable value.
 *
 * @param state to begin with
 * @param bytes of that state
 * @param change the epoch that begins
 */
public record SeedSnapshot(ClusterState state, ByteString bytes, StateCommand.EpochChange change) {
    /** Of a state that is not bytes yet. */
    public static SeedSnapshot of(ClusterState state, StateCommand.EpochChange change) {
        return new SeedSnapshot(state, state.toBytes(), change);
    }
}
