/**
 * Changes and compares file trees. {@link io.holdfast.drill.tree.TreeDigest} captures a tree's state, and
 * {@link io.holdfast.drill.tree.TreeComparer} lists every difference between two digests.
 *
 * <p>Nothing here imports the product, because a shared bug would affect both sides and go unnoticed.
 */
@NullMarked
package io.holdfast.drill.tree;

import org.jspecify.annotations.NullMarked;
