package io.holdfast.storage.client;

import io.holdfast.chunk.LogPosition;
import java.util.UUID;

/**
 * The size and free space of a store or pool.
 *
 * @param freeBytes free space of the file system
 * @param diskBytes its total size; 0 from an older release
 * @param roomBytes the free space that replication may use
 * @param freeFrames how many frames clients may still add; unlimited from an older release
 * @param members the responding pool members; 1 for a single store
 * @param streams the limit of concurrent backups; 0 from an older release
 * @param end the end of the durable log
 * @param failed whether a write or disk failure makes it reject frames; for a pool, on all members
 */
public record StoreStatus(
        UUID incarnation,
        long frames,
        long frameBytes,
        long packs,
        long freeBytes,
        long diskBytes,
        long roomBytes,
        long freeFrames,
        int members,
        int streams,
        LogPosition end,
        boolean failed) {}
