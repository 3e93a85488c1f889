/**
 * DR rehearsals: failover tests in a sandbox at the DR site, while production continues.
 *
 * <p>{@code RehearsalRunner} runs one at a time and checks that production is unchanged. {@code RehearsalRun} performs the steps in
 * a {@code RehearsalSandbox}, and {@code FrameIntegrityCheck} verifies pieces without keys.
 */
@NullMarked
package io.holdfast.node.rehearsal;

import org.jspecify.annotations.NullMarked;
