/** Forwards calls to the leader, and waits for the other site to acknowledge writes. */
@NullMarked
package io.holdfast.node.service.routing;

import org.jspecify.annotations.NullMarked;
