/** Imports backups that other programs made. */
@NullMarked
package io.holdfast.importers;

import org.jspecify.annotations.NullMarked;
