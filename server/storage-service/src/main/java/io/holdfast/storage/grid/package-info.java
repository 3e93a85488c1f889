/**
 * What the members of a pool want of a grid, without a word of Ignite. The module {@code site-grid} fills it; a process that
 * has no pool never loads that one.
 */
@NullMarked
package io.holdfast.storage.grid;

import org.jspecify.annotations.NullMarked;
