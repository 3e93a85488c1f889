/**
 * Compares file trees. {@link io.holdfast.chaos.compare.TreeDigest} captures a tree's state, and
 * {@link io.holdfast.chaos.compare.TreeComparer} lists every difference between two digests.
 *
 * <p>Nothing here imports the product, because a shared bug would affect both sides and go unnoticed.
 */
@NullMarked
package io.holdfast.chaos.compare;

import org.jspecify.annotations.NullMarked;
