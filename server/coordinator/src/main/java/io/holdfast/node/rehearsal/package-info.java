/**
 * A failover that is played in a sandbox at DR while the local site goes on.
 *
 * <p>{@code RehearsalRunner} keeps order among them, {@code RehearsalRun} plays one in a {@code RehearsalSandbox}, and {@code
 * FrameIntegrityCheck} proves that production was not touched.
 */
@NullMarked
package io.holdfast.node.rehearsal;

import org.jspecify.annotations.NullMarked;
