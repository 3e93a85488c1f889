/**
 * Authorization and two-person approval. Start at {@link io.holdfast.node.access.Authorizer}, which checks every call. A new call
 * is restricted to administrators unless it has an entry in {@code AccessRules}.
 */
@NullMarked
package io.holdfast.node.access;

import org.jspecify.annotations.NullMarked;
