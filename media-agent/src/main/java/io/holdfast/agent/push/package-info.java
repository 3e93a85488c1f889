/**
 * Methods that travel: packages, what operators sign about them, and the agent's end of the push protocol. The formats
 * and the protocol stand in {@code media-agent/PUSH.md}.
 *
 * <p>A vendor signs a {@link io.holdfast.agent.packages.PackageFile}. An administrator signs two kinds of {@link
 * io.holdfast.agent.packages.AdminStatement}: whom the cluster trusts, and which version each client is to have. Nodes only carry
 * both. The {@link io.holdfast.agent.push.PackageReceiver} checks them, and gives what it has installed to the agent's methods.
 */
@NullMarked
package io.holdfast.agent.push;

import org.jspecify.annotations.NullMarked;
