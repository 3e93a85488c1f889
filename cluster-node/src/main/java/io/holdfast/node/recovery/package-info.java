/**
 * Offline operations on a node's machine: recovery from the MBR, its dry run in a sandbox, and rebuilding or moving a catalog.
 * {@link io.holdfast.node.recovery.RecoveryPlan} decides how a lost node is recovered. The user guide is {@code docs/runbooks/recover.md}.
 */
@NullMarked
package io.holdfast.node.recovery;

import org.jspecify.annotations.NullMarked;
