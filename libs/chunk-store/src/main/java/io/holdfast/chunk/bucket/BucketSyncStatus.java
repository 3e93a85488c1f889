package io.holdfast.chunk.bucket;

import java.time.Instant;
import java.util.Optional;

/**
 * The progress of a store's upload to its bucket.
 *
 * @param trouble present if the last upload attempt failed
 * @param waitingBytes size of the packs that are not uploaded yet
 * @param waitingSince when the oldest full pack among them was written
 * @param storedBytes size of the current pack objects
 * @param traffic since the store was opened
 * @param lacksLock whether the bucket was found unable to lock, and nobody has accepted that
 */
public record BucketSyncStatus(
        Optional<SyncError> trouble,
        long waitingBytes,
        Optional<Instant> waitingSince,
        long storedBytes,
        Bucket.Traffic traffic,
        boolean lacksLock) {
    /** The last error message, and the time since which all attempts have failed. */
    public record SyncError(String why, Instant since) {}
}
