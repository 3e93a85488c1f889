/**
 * Injects real faults from outside a process: signals, a full disk, power loss, bit flips, cut and slow links, clock skew.
 *
 * <p>Each class documents its prerequisites; {@link io.holdfast.chaos.fault.FaultUnavailable} explains a missing one. Cleanup
 * touches only the mounts, loop devices and processes created here.
 */
@NullMarked
package io.holdfast.chaos.fault;

import org.jspecify.annotations.NullMarked;
