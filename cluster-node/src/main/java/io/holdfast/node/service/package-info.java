/**
 * The server-side implementation of {@link io.holdfast.node.api.NodeApi}, including status and metrics.
 *
 * <p>Start at {@code NodeApiService}, which delegates each call to the responsible service. Calls that need the leader are forwarded
 * to it.
 */
@NullMarked
package io.holdfast.node.service;

import org.jspecify.annotations.NullMarked;
