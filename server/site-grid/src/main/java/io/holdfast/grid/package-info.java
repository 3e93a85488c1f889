/**
 * The grid among the storages of one pool, and the one home of Apache Ignite. Begin at {@link io.holdfast.grid.IgniteGridEngine}.
 */
@NullMarked
package io.holdfast.grid;

import org.jspecify.annotations.NullMarked;
