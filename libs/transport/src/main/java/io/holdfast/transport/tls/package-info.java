/**
 * Mutual TLS 1.3 and per-peer resource limits. A peer is identified by its certificate's URI, not its address.
 * {@link io.holdfast.transport.tls.TlsMaterial} loads keys and verifies peers, {@link io.holdfast.transport.tls.GrpcTls} builds
 * gRPC servers and channels, and {@link io.holdfast.transport.tls.GrpcServerHost} lets several services share one port.
 */
@NullMarked
package io.holdfast.transport.tls;

import org.jspecify.annotations.NullMarked;
