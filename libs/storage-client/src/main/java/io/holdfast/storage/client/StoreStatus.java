package io.holdfast.storage.client;

import io.holdfast.chunk.LogPosition;
import java.util.UUID;

/**
 * The size and free space of a store.
 *
 * @param incarnation which store it is
 * @param frames held
 * @param frameBytes of them
 * @param packs files that hold them
 * @param freeBytes of the file system below
 * @param diskBytes all of that file system; 0 where an older program does not tell
 * @param roomBytes of the free bytes, those that the other site's storage may fill
 * @param freeFrames that clients may still add to its index; no bound where an older program does not tell
 * @param members of a pool that have answered; 1 for a single store
 * @param streams backups that it takes at once; 0 where an older program does not tell
 * @param end of the durable log
 * @param failed whether it takes no frames because a write or its disk has failed; of a pool, whether all members have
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
