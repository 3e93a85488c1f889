/** Invitations and joining, for agents, nodes and operators. */
@NullMarked
package io.holdfast.node.cli.enrolment;

import org.jspecify.annotations.NullMarked;
