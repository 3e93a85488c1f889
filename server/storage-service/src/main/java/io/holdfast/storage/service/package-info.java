/**
 * The storage on the wire: {@link io.holdfast.storage.service.StorageService} serves a chunk store to
 * agents and to the other site, {@link io.holdfast.storage.client.StorageClient} is the typed other
 * end. The contract is {@code agent.proto}.
 */
@NullMarked
package io.holdfast.storage.service;

import org.jspecify.annotations.NullMarked;
