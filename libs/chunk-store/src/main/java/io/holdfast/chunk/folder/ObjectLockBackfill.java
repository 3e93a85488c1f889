package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Locks the backups in packs that were uploaded before object lock was detected, in one pass, newest first. The file {@value #FILE_NAME}
 * holds the next pack, or 0 when done; if it is missing, the pass restarts. Not thread-safe.
 */
final class ObjectLockBackfill {
    static final String FILE_NAME = BucketSettingsFile.FILE_NAME + ".catchup";

    private static final int MAX_PACKS_PER_ROUND = 64;

    private final Path file;
    private final DiskIo disk;
    private final BucketPackBackend backend;
    private final DeferredObjectLockQueue lockQueue;
    private int nextPack;

    ObjectLockBackfill(Path folder, DiskIo disk, BucketPackBackend backend, DeferredObjectLockQueue lockQueue)
            throws IOException {
        this.file = folder.resolve(FILE_NAME);
        this.disk = disk;
        this.backend = backend;
        this.lockQueue = lockQueue;
        String saved = Files.exists(file) ? Files.readString(file, ISO_8859_1).strip() : "";
        this.nextPack = saved.matches("[0-9]{1,9}") ? Integer.parseInt(saved) : Integer.MAX_VALUE;
    }

    boolean isDone() {
        return nextPack == 0;
    }

    /** Queues the next batch of packs. Call only if the bucket has object lock. */
    void advance() throws IOException {
        int from = Math.min(nextPack, backend.backlog.highestSent());
        int to = Math.max(0, from - MAX_PACKS_PER_ROUND);
        for (int pack = from; pack > to; pack--) {
            lockQueue.addIfLocked(pack, backend.clock.instant());
        }
        disk.replace(file, (to + "\n").getBytes(ISO_8859_1));
        nextPack = to;
    }
}
