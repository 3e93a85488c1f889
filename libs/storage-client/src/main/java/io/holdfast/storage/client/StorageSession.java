package io.holdfast.storage.client;

import java.time.Duration;
import java.util.UUID;

/**
 * An open session with a storage.
 *
 * @param id the storage's name for it
 * @param storeIncarnation which store it is: the key of a "have" cache, with the epoch
 * @param asksFirst whether each request with frames waits for the storage's grant
 * @param idle after which the storage ends it if it is not used; zero when that is unknown
 */
public record StorageSession(UUID id, UUID storeIncarnation, boolean asksFirst, Duration idle) {
    /** At a storage that sets no terms. */
    public StorageSession(UUID id, UUID storeIncarnation) {
        this(id, storeIncarnation, false, Duration.ZERO);
    }
}
