/**
 * The replicated state machine, as immutable values. {@link io.holdfast.replication.state.ClusterState} holds the MBR, resources,
 * jobs, the Protected ledger, epochs and the audit log; a {@link io.holdfast.replication.state.StateCommand} changes it. Nothing
 * here uses Ratis, clocks, files or threads.
 *
 * <p>Start at {@link io.holdfast.replication.state.ClusterState#apply}. Both are serialized by
 * {@code holdfast/cluster/v1/cluster.proto}, with golden files in the tests.
 */
@NullMarked
package io.holdfast.replication.state;

import org.jspecify.annotations.NullMarked;
