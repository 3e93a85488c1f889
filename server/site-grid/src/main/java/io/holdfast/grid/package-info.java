/** A storage pool's compute grid, and the only user of Apache Ignite. Start at {@link io.holdfast.grid.IgniteGridEngine}. */
@NullMarked
package io.holdfast.grid;

import org.jspecify.annotations.NullMarked;
