/**
 * The record that all nodes share, as one node reads and writes it.
 *
 * <p>{@link io.holdfast.node.state.ClusterStateStore} is the port, {@code ClusterLog} does it over Raft. {@code
 * StateQueries} answers questions to one state of the record: which client, which policy, which address now.
 * {@code PeerClients} has the connections to the agents, storages and catalogs that the record names.
 */
@NullMarked
package io.holdfast.node.state;

import org.jspecify.annotations.NullMarked;
