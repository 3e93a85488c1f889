package io.holdfast.replication.state;

import com.google.protobuf.ByteString;

/**
 * The snapshot that a new lineage begins with: a state, as value and as bytes, and the epoch change that opens it. Built once
 * per takeover, because a state is large. Immutable.
 */
public record SeedSnapshot(ClusterState state, ByteString bytes, StateCommand.EpochChange change) {
    /** Creates a snapshot by serializing the state. */
    public static SeedSnapshot of(ClusterState state, StateCommand.EpochChange change) {
        return new SeedSnapshot(state, state.toBytes(), change);
    }
}
