/** Connections that roaming agents open to nodes, and the tunnels by which nodes call them. */
@NullMarked
package io.holdfast.transport.dialin;

import org.jspecify.annotations.NullMarked;
