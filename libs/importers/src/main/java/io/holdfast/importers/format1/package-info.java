/**
 * Reads a stopped cluster of format 1, which commit 40fdffa wrote. It shares no format code with the rest of the product, which is
 * therefore free to change. Field numbers are those of that commit's {@code cluster.proto} and {@code manifest.proto}.
 */
@NullMarked
package io.holdfast.importers.format1;

import org.jspecify.annotations.NullMarked;
