/**
 * Which site is active, and how that changes.
 *
 * <p>{@code SiteController} drives the pure machine of {@code mode-switch} and performs its effects through
 * {@code SitePorts}. {@code SiteOperations} does what an operator orders: failover, switchover, failback. {@code
 * PeerWatch} and {@code GroupWatch} know what the other nodes say.
 */
@NullMarked
package io.holdfast.node.site;

import org.jspecify.annotations.NullMarked;
