/** Compares and reads the trees of backups without restoring them. */
@NullMarked
package io.holdfast.agent.tree;

import org.jspecify.annotations.NullMarked;
