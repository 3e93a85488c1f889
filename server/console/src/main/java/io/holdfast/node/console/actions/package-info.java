/** Every command as a form, at {@code /do}. A new one needs a line in {@code offers.txt} of the command, and nothing here. */
@NullMarked
package io.holdfast.node.console.actions;

import org.jspecify.annotations.NullMarked;
