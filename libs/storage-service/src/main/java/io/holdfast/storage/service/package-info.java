/**
 * The storage server. {@link io.holdfast.storage.service.StorageService} serves a chunk store to agents and to the other site;
 * {@link io.holdfast.storage.client.StorageClient} is its client. The protocol is defined in {@code agent.proto}.
 */
@NullMarked
package io.holdfast.storage.service;

import org.jspecify.annotations.NullMarked;
