/** Accepts the connections of roaming agents. */
@NullMarked
package io.holdfast.node.roaming;

import org.jspecify.annotations.NullMarked;
