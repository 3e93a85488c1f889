/**
 * Which site is active, and how that changes.
 *
 * <p>{@code SiteController} drives the pure machine of {@code mode-switch} and performs its effects through
 * {@code SiteDependencies}. {@code SiteOperations} does what an operator orders: failover, switchover, failback. {@code
 * PeerMonitor} and {@code RaftGroupMonitor} know what the other nodes say.
 */
@NullMarked
package io.holdfast.node.site;

import org.jspecify.annotations.NullMarked;
