/**
 * The Raft groups of a node: {@link io.holdfast.replication.raft.RaftHost} runs one Ratis server with a group for each lineage,
 * whose state machine is {@link io.holdfast.replication.state.ClusterState}. Only this package uses Ratis.
 *
 * <p>A lineage is one Raft group with its log. It is created on its members, seeded once, written by {@code submit} from any
 * member, closed when a higher epoch begins elsewhere, and archived, never deleted. Raft does not fence: a returning majority of an
 * old lineage elects a leader and accepts writes. Fencing comes from the epoch in every command and call.
 */
@NullMarked
package io.holdfast.replication.raft;

import org.jspecify.annotations.NullMarked;
