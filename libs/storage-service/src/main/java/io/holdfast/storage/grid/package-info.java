/**
 * The compute grid interface for pool members, independent of Ignite. The module {@code site-grid} implements it and is loaded only
 * by processes that have a pool.
 */
@NullMarked
package io.holdfast.storage.grid;

import org.jspecify.annotations.NullMarked;
