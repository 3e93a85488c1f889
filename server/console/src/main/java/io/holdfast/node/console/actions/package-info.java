/** Serves commands as forms at {@code /do}. To add one, add a line to {@code offers.txt} in the module {@code cli}. */
@NullMarked
package io.holdfast.node.console.actions;

import org.jspecify.annotations.NullMarked;
