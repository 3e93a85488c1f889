/** Pure functions from a history to a verdict. They see neither the cluster nor a clock. */
@NullMarked
package io.holdfast.harness.checker;

import org.jspecify.annotations.NullMarked;
