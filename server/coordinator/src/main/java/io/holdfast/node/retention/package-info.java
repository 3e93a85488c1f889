/**
 * How long data is kept, and how it goes.
 *
 * <p>{@code Lifetimes} lets pieces expire by policy or by an operator's word, {@code Garbage} has the stores
 * deleted what no piece needs any more, and {@code Holdings} asks before that whether the other site holds it.
 * See {@code libs/chunk-store/GC.md}.
 */
@NullMarked
package io.holdfast.node.retention;

import org.jspecify.annotations.NullMarked;
