/** The record of a run: every operation as it was invoked and as it ended. */
@NullMarked
package io.holdfast.harness.history;

import org.jspecify.annotations.NullMarked;
