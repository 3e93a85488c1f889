/** Describes commands as forms, and runs them inside a server, for the console. */
@NullMarked
package io.holdfast.node.cli.forms;

import org.jspecify.annotations.NullMarked;
