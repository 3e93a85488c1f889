/** Faults, and the nemesis that injects and heals them. */
@NullMarked
package io.holdfast.harness.fault;

import org.jspecify.annotations.NullMarked;
