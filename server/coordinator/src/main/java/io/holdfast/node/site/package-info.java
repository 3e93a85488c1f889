/**
 * Tracks and changes the active site.
 *
 * <p>{@code SiteStateMachineDriver} drives the state machine of {@code mode-switch} and executes its effects through
 * {@code SiteDependencies}. {@code SiteSwitchService} posts failovers and switchovers to it, and learns of their end from
 * {@code SwitchCommands}. {@code PeerMonitor} and {@code RaftGroupMonitor} track the other nodes.
 */
@NullMarked
package io.holdfast.node.site;

import org.jspecify.annotations.NullMarked;
