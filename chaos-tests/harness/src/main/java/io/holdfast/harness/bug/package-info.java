/** Bugs that are planted in real server processes, to show that the harness finds them. */
@NullMarked
package io.holdfast.harness.bug;

import org.jspecify.annotations.NullMarked;
