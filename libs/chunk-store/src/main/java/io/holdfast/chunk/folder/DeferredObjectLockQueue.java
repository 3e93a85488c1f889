package io.holdfast.chunk.folder;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The queue of packs with a locked piece whose manifest is very large or must be read from the bucket. Their walks are interleaved
 * with the uploader's other work, oldest first, so uploads never wait for them. The file {@value #FILE_NAME} lists one pack number per
 * line; walks start over after a restart. Not thread-safe.
 */
final class DeferredObjectLockQueue {
    static final String FILE_NAME = BucketSettingsFile.FILE_NAME + ".late";

    private final Path file;
    private final DiskIo disk;
    private final PackBackend backend;
    private final ObjectLockPlanner lockPlanner;
    private NavigableSet<Integer> packs = new TreeSet<>();

    /** The unfinished walks of the first queued pack. */
    private final Deque<ObjectLockPlanner.Walk> walks = new ArrayDeque<>();

    /** @throws StoreException.Corrupt if the queue file is malformed */
    DeferredObjectLockQueue(Path folder, DiskIo disk, PackBackend backend, ObjectLockPlanner lockPlanner)
            throws IOException {
        this.file = folder.resolve(FILE_NAME);
        this.disk = disk;
        this.backend = backend;
        this.lockPlanner = lockPlanner;
        for (String line : Files.exists(file) ? Files.readAllLines(file, ISO_8859_1) : List.<String>of()) {
            if (!line.matches("[0-9]{1,9}")) {
                throw new StoreException.Corrupt(
                        "Refused %s: it is damaged. Delete it, and make a new backup of each client under a lock"
                                .formatted(file));
            }
            packs.add(Integer.parseInt(line));
        }
    }

    /**
     * Determines the locks that a pack's pieces need, or durably queues the pack.
     *
     * @return false if it was queued
     */
    boolean planOrDefer(int pack, ObjectLockPlanner.LockListener listener) throws IOException {
        if (lockPlanner.plan(pack, listener)) {
            return true;
        }
        add(pack);
        return false;
    }

    /** Adds a pack that has a piece whose lock has not ended. Durable. */
    void addIfLocked(int pack, Instant now) throws IOException {
        if (Files.exists(Path.of(backend.indexName(pack)))
                && lockPlanner.newWalks(pack).stream().anyMatch(walk -> walk.isLockedAt(now))) {
            add(pack);
        }
    }

    private void add(int pack) throws IOException {
        NavigableSet<Integer> more = new TreeSet<>(packs);
        more.add(pack);
        save(more);
    }

    boolean isEmpty() {
        return packs.isEmpty();
    }

    /** Advances the oldest walk by a few bucket requests. */
    void advance(ObjectLockPlanner.LockListener listener) throws IOException {
        if (packs.isEmpty()) {
            return;
        }
        int pack = packs.first();
        if (Files.notExists(Path.of(backend.indexName(pack)))) {
            walks.clear(); // the pack was swept, so its locks have expired
        } else if (walks.isEmpty()) {
            walks.addAll(lockPlanner.newWalks(pack));
        }
        if (!walks.isEmpty() && walks.getFirst().advance(listener)) {
            walks.removeFirst();
        }
        if (walks.isEmpty()) {
            save(new TreeSet<>(packs.tailSet(pack, false)));
        }
    }

    private void save(NavigableSet<Integer> next) throws IOException {
        disk.replace(
                file,
                next.stream()
                        .map(pack -> pack + "\n")
                        .collect(Collectors.joining())
                        .getBytes(ISO_8859_1));
        if (!packs.isEmpty() && !next.isEmpty() && !next.first().equals(packs.first())) {
            walks.clear(); // the walks belong to the former first pack
        }
        packs = next;
    }
}
