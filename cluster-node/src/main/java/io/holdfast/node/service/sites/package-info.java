/** Failover, switchover, rehearsal and reconciliation. */
@NullMarked
package io.holdfast.node.service.sites;

import org.jspecify.annotations.NullMarked;
