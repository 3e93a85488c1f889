/**
 * What is done on a node's machine while no server runs there: a recovery from the MBR, its proof in a sandbox, and
 * the rebuilding and moving of a catalog. {@link io.holdfast.node.recovery.RecoveryPlan} decides how a lost node comes back;
 * {@code docs/recover.md} says it for people.
 */
@NullMarked
package io.holdfast.node.recovery;

import org.jspecify.annotations.NullMarked;
