/**
 * The services that implement the parts of {@link io.holdfast.node.api.NodeApi} on one node. {@code CallPolicies} says which
 * node serves a call.
 */
@NullMarked
package io.holdfast.node.service;

import org.jspecify.annotations.NullMarked;
