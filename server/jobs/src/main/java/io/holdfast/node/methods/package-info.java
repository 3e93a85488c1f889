/**
 * The method repository, and the node's end of the push protocol.
 *
 * <p>Signed statements are kept in the cluster state. The packages are files on every node of both sites, which
 * {@link io.holdfast.node.methods.MethodPackageMirror} keeps complete. {@link io.holdfast.node.methods.MethodPusher} pushes one method
 * to one agent; {@link io.holdfast.node.methods.MethodPushService} runs it before each job, every hour, and on request.
 */
@NullMarked
package io.holdfast.node.methods;

import org.jspecify.annotations.NullMarked;
