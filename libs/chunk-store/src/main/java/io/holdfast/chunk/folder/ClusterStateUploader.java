package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import io.holdfast.common.Intervals;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * Uploads the store's file {@code RECORD} or {@code KEYS}, which cluster recovery needs, to its bucket. Each copy replaces the previous one. While
 * any pack is locked, one copy per day is locked for as long. Not thread-safe.
 */
final class ClusterStateUploader {
    private static final Duration LOCK_INTERVAL = Duration.ofDays(1);

    private final Path file;
    private final Duration minUploadInterval;
    private final InstantSource clock;

    private ObjectVersion lastUpload = ObjectVersion.NONE;
    private boolean lastUploadLocked;
    private long uploadedMtimeMillis;
    private Instant uploadedAt = Instant.EPOCH;
    private Instant lockedAt = Instant.EPOCH;
    private long lockedUntil;

    ClusterStateUploader(Path file, Duration minUploadInterval, InstantSource clock) {
        this.file = file;
        this.minUploadInterval = minUploadInterval;
        this.clock = clock;
    }

    ObjectVersion lastUpload() {
        return lastUpload;
    }

    /** @param lockHorizon the latest lock expiry of any pack, in epoch seconds */
    boolean isDue(long lockHorizon) {
        long changed = file.toFile().lastModified();
        return changed != 0
                && (changed != uploadedMtimeMillis && hasElapsed(uploadedAt, minUploadInterval)
                        || lockHorizon > lockedUntil && isInFuture(lockHorizon));
    }

    private boolean isInFuture(long lockHorizon) {
        return lockHorizon > clock.instant().getEpochSecond();
    }

    private boolean hasElapsed(Instant last, Duration time) {
        return Intervals.hasElapsed(time, last, clock.instant());
    }

    void upload(Bucket bucket, BucketObjectKey name, long lockHorizon) throws IOException {
        long changed = file.toFile().lastModified();
        ObjectVersion before = lastUploadLocked ? ObjectVersion.NONE : lastUpload;
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            String version = bucket.create(name.key(), in.length(), (_, target) -> in.readFully(target));
            lastUpload = new ObjectVersion(name.key(), version);
        }
        lastUploadLocked = false;
        uploadedMtimeMillis = changed;
        uploadedAt = clock.instant();
        if (!before.equals(ObjectVersion.NONE)) {
            var _ = bucket.delete(before.key(), before.version());
        }
        if (isInFuture(lockHorizon) && (lockHorizon > lockedUntil || hasElapsed(lockedAt, LOCK_INTERVAL))) {
            bucket.lock(lastUpload.key(), lastUpload.version(), Instant.ofEpochSecond(lockHorizon));
            lastUploadLocked = true;
            lockedUntil = lockHorizon;
            lockedAt = uploadedAt;
        }
    }
}
