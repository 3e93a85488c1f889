/** Reads restic and borg repositories, and tar archives. Names are bytes: a string that holds one has a char for each byte. */
@NullMarked
package io.holdfast.importers.foreign;

import org.jspecify.annotations.NullMarked;
