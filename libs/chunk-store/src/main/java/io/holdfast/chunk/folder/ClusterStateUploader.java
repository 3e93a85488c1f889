package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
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
    private static final Duration LOCK_EVERY = Duration.ofDays(1);

    private final Path file;
    private final Duration every;
    private final InstantSource clock;

    private ObjectVersion newest = ObjectVersion.NONE;
    private boolean newestIsLocked;
    private long fileMillis;
    private Instant sent = Instant.EPOCH;
    private Instant lockedAt = Instant.EPOCH;
    private long lockedUntil;

    ClusterStateUploader(Path file, Duration every, InstantSource clock) {
        this.file = file;
        this.every = every;
        this.clock = clock;
    }

    ObjectVersion newest() {
        return newest;
    }

    /** @param lockHorizon the latest lock expiry of any pack, in epoch seconds */
    boolean isDue(long horizon) {
        long changed = file.toFile().lastModified();
        return changed != 0
                && (changed != fileMillis && isOver(sent, every)
                        || horizon > lockedUntil && lasts(horizon));
    }

    private boolean lasts(long horizon) {
        return horizon > clock.instant().getEpochSecond();
    }

    private boolean isOver(Instant last, Duration time) {
        return Duration.between(last, clock.instant()).abs().compareTo(time) >= 0;
    }

    void send(Bucket bucket, BucketObjectKey name, long horizon) throws IOException {
        long changed = file.toFile().lastModified();
        ObjectVersion before = newestIsLocked ? ObjectVersion.NONE : newest;
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            String version =
                    bucket.create(name.key(), in.length(), (_, target) -> in.readFully(target));
            newest = new ObjectVersion(name.key(), version);
        }
        newestIsLocked = false;
        fileMillis = changed;
        sent = clock.instant();
        if (!before.equals(ObjectVersion.NONE)) {
            var _ = bucket.delete(before.key(), before.version());
        }
        if (lasts(horizon) && (horizon > lockedUntil || isOver(lockedAt, LOCK_EVERY))) {
            bucket.lock(newest.key(), newest.version(), Instant.ofEpochSecond(horizon));
            newestIsLocked = true;
            lockedUntil = horizon;
            lockedAt = sent;
        }
    }
}
