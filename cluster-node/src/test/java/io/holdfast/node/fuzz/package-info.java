/**
 * Fuzzing of all parsers of external input: half a minute in every build, or hours with {@code ops/fuzz}. The classes are test
 * code; {@code Targets} lists the parsers. Inputs that once failed are kept in {@code src/test/resources/fuzz} and run first.
 */
@NullMarked
package io.holdfast.node.fuzz;

import org.jspecify.annotations.NullMarked;
