/**
 * Who may do what. Begin at {@link io.holdfast.node.access.Authorizer}, which every call passes; a new call gets its line in
 * {@code AccessRules}, or is for administrators alone.
 */
@NullMarked
package io.holdfast.node.access;

import org.jspecify.annotations.NullMarked;
