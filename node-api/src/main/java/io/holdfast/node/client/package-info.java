/**
 * Asks a node over REST. {@link io.holdfast.node.client.RestClient} makes a {@link io.holdfast.node.api.NodeApi} of an
 * HTTP client with mutual TLS and of the {@link io.holdfast.node.client.Identity} that signs changes. Needs the JDK and
 * Jackson, and no jar of the server.
 */
@NullMarked
package io.holdfast.node.client;

import org.jspecify.annotations.NullMarked;
