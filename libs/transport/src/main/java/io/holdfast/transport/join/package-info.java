/** The client side of joining a cluster with a one-time token. */
@NullMarked
package io.holdfast.transport.join;

import org.jspecify.annotations.NullMarked;
