/** Restores one device's settings to a group of devices. Start at {@code GroupRestorer}. */
@NullMarked
package io.holdfast.node.grouprestore;

import org.jspecify.annotations.NullMarked;
