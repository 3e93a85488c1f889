/**
 * Reads what people type and save: text files, booleans, times and zones. Durations are read by
 * {@link io.holdfast.standard.TimeSpan}, sizes by {@link io.holdfast.standard.ByteSize}.
 */
@NullMarked
package io.holdfast.standard.text;

import org.jspecify.annotations.NullMarked;
