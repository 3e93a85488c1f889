/**
 * Node-to-node RPC outside Raft ({@code holdfast/site/v1/site.proto}): the acknowledgement that a write has reached the other site
 * ({@link io.holdfast.modeswitch.SiteAckTracker} decides, {@link io.holdfast.replication.site.SiteAckSender} and
 * {@link io.holdfast.replication.site.SiteAckWaiter} transport it), epoch promises, log tails, and the opening and closing of
 * lineages.
 *
 * <p>{@link io.holdfast.replication.site.SiteRpcService} serves a {@link
 * io.holdfast.replication.site.SiteRpcHandler}; {@link io.holdfast.replication.site.RaftSiteRpcHandler} is
 * the one that a node uses.
 */
@NullMarked
package io.holdfast.replication.site;

import org.jspecify.annotations.NullMarked;
