package io.holdfast.agent.storage;

import io.holdfast.chunk.LogPosition;
import java.util.Map;
import java.util.UUID;

/**
 * What a storage holds.
 *
 * @param incarnation which store it is
 * @param frames held
 * @param frameBytes of them
 * @param packs files that hold them
 * @param freeBytes of the file system below
 * @param diskBytes all of that file system; 0 where an older program does not tell
 * @param roomBytes of the free bytes, those that the other site's storage may fill
 * @param spareBytes what each member of a pool has beyond the room that any client must leave; no bound where there is no pool
 * @param spareFrames the same of its index
 * @param freeFrames that clients may still add to its index; no bound where an older program does not tell
 * @param usualDayBytes what its clients send on a usual day; 0 where that is not known
 * @param sentLately bytes within two days, by client id, of the few that have sent it most
 * @param bucketDiskBytes the smallest disk that has a bucket behind it; 0 where there is none
 * @param end of the durable log
 */
public record StoreStatus(
        UUID incarnation,
        long frames,
        long frameBytes,
        long packs,
        long freeBytes,
        long diskBytes,
        long roomBytes,
        long spareBytes,
        long spareFrames,
        long freeFrames,
        long usualDayBytes,
        Map<String, Long> sentLately,
        long bucketDiskBytes,
        LogPosition end) {}
