/** The services through which the server and the drill plug into the command. */
@NullMarked
package io.holdfast.node.cli.spi;

import org.jspecify.annotations.NullMarked;
