/** Commands for passphrases and keys. */
@NullMarked
package io.holdfast.node.cli.keys;

import org.jspecify.annotations.NullMarked;
