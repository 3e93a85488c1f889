/**
 * Shared parts of the RPC protocols: id encoding, the request context with cluster and epoch, and errors that distinguish
 * <em>refused</em>, <em>unavailable</em> and <em>unknown</em> outcomes end to end.
 */
@NullMarked
package io.holdfast.transport.wire;

import org.jspecify.annotations.NullMarked;
