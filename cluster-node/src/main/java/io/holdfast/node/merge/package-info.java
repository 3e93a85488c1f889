/**
 * Merges the cluster state of a site that returns after a forced failover. {@link io.holdfast.node.merge.ReturnMerger} takes over
 * what protects backups; {@link io.holdfast.node.merge.ReconcileReport} offers the other changes to the operator.
 */
@NullMarked
package io.holdfast.node.merge;

import org.jspecify.annotations.NullMarked;
