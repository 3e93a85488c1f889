/**
 * Damaged inputs for whatever parses bytes from outside: for half a minute with every build, for hours with
 * {@code ops/fuzz}. {@link io.holdfast.node.fuzz.Targets} lists the parsers; what once broke one is kept in
 * {@code src/test/resources/fuzz} and tried first.
 */
@NullMarked
package io.holdfast.node.fuzz;

import org.jspecify.annotations.NullMarked;
