package io.holdfast.agent.storage;

import io.holdfast.chunk.LogPosition;
import java.util.UUID;

/**
 * What a storage holds.
 *
 * @param incarnation which store it is
 * @param frames held
 * @param frameBytes of them
 * @param packs files that hold them
 * @param freeBytes of the file system below
 * @param diskBytes all of them; 0 where chunks go on to a bucket, and of an older program
 * @param freeFrames that its index has room for; 0 of an older program
 * @param end of the durable log
 */
public record StoreStatus(
        UUID incarnation,
        long frames,
        long frameBytes,
        long packs,
        long freeBytes,
        long diskBytes,
        long freeFrames,
        LogPosition end) {}
