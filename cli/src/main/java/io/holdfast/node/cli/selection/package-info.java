/** Chooses the backups that an argument such as {@code CLIENT:/path} or {@code --until} means. */
@NullMarked
package io.holdfast.node.cli.selection;

import org.jspecify.annotations.NullMarked;
