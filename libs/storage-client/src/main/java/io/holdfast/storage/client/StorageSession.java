package io.holdfast.storage.client;

import java.time.Duration;
import java.util.UUID;

/**
 * An open session with a storage service.
 *
 * @param id assigned by the storage
 * @param storeIncarnation identifies the store; with the epoch, the key of a "have" cache
 * @param needsGrants whether each request with frames must wait for the storage's grant
 * @param idleTimeout after which the storage ends an unused session; zero if unknown
 */
public record StorageSession(UUID id, UUID storeIncarnation, boolean needsGrants, Duration idleTimeout) {}
