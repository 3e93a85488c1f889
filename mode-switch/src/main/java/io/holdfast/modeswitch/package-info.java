/**
 * Pure failover logic: which site is active ({@link io.holdfast.modeswitch.SiteStateMachine}), and what an identifier's addresses
 * resolve to at each site ({@link io.holdfast.modeswitch.AddressResolver}).
 *
 * <p>Nothing here uses a clock, a thread, a file or a socket. Start with the transition table in the Javadoc of
 * {@link io.holdfast.modeswitch.SiteStateMachine}, and with {@code DESIGN.md} beside the POM.
 */
@NullMarked
package io.holdfast.modeswitch;

import org.jspecify.annotations.NullMarked;
