/**
 * Reads what people type and save: text files, booleans, durations, times and zones.
 * Sizes and rates are read by {@link io.holdfast.standard.ByteSize}.
 */
@NullMarked
package io.holdfast.standard.text;

import org.jspecify.annotations.NullMarked;
