/**
 * The REST client. {@link io.holdfast.node.client.RestClient} implements {@link io.holdfast.node.api.NodeApi} over mutual TLS and
 * signs changes with an {@link io.holdfast.node.client.Identity}. Depends only on the JDK and Jackson, not on the server.
 */
@NullMarked
package io.holdfast.node.client;

import org.jspecify.annotations.NullMarked;
