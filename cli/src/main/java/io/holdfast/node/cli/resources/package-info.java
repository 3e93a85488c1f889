/** The generated commands that edit resources, and {@code apply} and {@code export}. */
@NullMarked
package io.holdfast.node.cli.resources;

import org.jspecify.annotations.NullMarked;
