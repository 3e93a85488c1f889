/**
 * A failover that is played in a sandbox at DR while the local site goes on.
 *
 * <p>{@code Rehearsals} keeps order among them, {@code RehearsalRun} plays one in a {@code Sandbox}, and {@code
 * FrameCheck} proves that production was not touched.
 */
@NullMarked
package io.holdfast.node.rehearsal;

import org.jspecify.annotations.NullMarked;
