package io.holdfast.chunk.bucket;

import java.time.Instant;
import java.util.Optional;

/**
 * The progress of a store's upload to its bucket.
 *
 * @param trouble why the last try to bring the bucket up to date has failed
 * @param waitingBytes of packs that are on the store's disk alone
 * @param waitingSince when the oldest full pack among them was written
 * @param storedBytes of the objects that hold the store's packs now
 * @param traffic since the store was opened
 */
public record BucketSyncStatus(
        Optional<Trouble> trouble,
        long waitingBytes,
        Optional<Instant> waitingSince,
        long storedBytes,
        Bucket.Traffic traffic) {
    /** What went wrong last, in a sentence, and since when no try has succeeded. */
    public record Trouble(String why, Instant since) {}
}
