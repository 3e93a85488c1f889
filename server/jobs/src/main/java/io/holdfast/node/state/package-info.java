/**
 * A node's access to the replicated cluster state.
 *
 * <p>{@link io.holdfast.node.state.ClusterStateStore} is the interface, and {@code RaftClusterStateStore} its Raft implementation.
 * {@code StateQueries} looks up clients, policies and current addresses in one state. {@code NodeRpcClients} holds the connections to
 * agents, storage services and catalogs.
 */
@NullMarked
package io.holdfast.node.state;

import org.jspecify.annotations.NullMarked;
