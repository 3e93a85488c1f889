/**
 * The {@code holdfast} command line; start at {@code HoldfastCommand}. Most commands extend {@code ApiCommand} and call the REST
 * API. Others, such as {@code init}, {@code server}, {@code agent} and the recovery commands, work locally.
 */
@NullMarked
package io.holdfast.node.cli;

import org.jspecify.annotations.NullMarked;
