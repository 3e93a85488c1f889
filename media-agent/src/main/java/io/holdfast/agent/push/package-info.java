/**
 * The agent's side of the push protocol: receives, installs and runs method packages. See {@code media-agent/PUSH.md}.
 *
 * <p>A vendor signs a {@link io.holdfast.agent.packages.PackageFile}. An administrator signs two kinds of
 * {@link io.holdfast.agent.packages.AdminStatement}: which vendors are trusted, and which version each client gets. Nodes only
 * relay them. {@link io.holdfast.agent.push.PackageReceiver} verifies both and registers the installed methods.
 */
@NullMarked
package io.holdfast.agent.push;

import org.jspecify.annotations.NullMarked;
