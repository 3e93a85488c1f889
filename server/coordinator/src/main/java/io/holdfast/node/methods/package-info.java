/**
 * The method repository, and the node's end of the push protocol.
 *
 * <p>What administrators have signed stands in the record. The packages are files on every node of both sites, which {@link
 * io.holdfast.node.methods.PackageReplica} keeps complete. {@link io.holdfast.node.methods.MethodPusher} speaks to one agent about one
 * method; {@link io.holdfast.node.methods.MethodService} has it do so before each job, every hour, and on request.
 */
@NullMarked
package io.holdfast.node.methods;

import org.jspecify.annotations.NullMarked;
