/** The HTML page of a run. */
@NullMarked
package io.holdfast.harness.report;

import org.jspecify.annotations.NullMarked;
