/**
 * The public API of a node: {@link io.holdfast.node.api.NodeApi} with its request and response types. These types are the JSON of
 * the REST API and of {@code holdfast --json}, so their field names are published.
 *
 * <p>Nothing here depends on HTTP. Optional fields are {@code @Nullable} and absent from the JSON.
 */
@NullMarked
package io.holdfast.node.api;

import org.jspecify.annotations.NullMarked;
