package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;

/**
 * Persists a store's {@link PackLocationMap}s and caches the most recently used. A map that another process has changed is read
 * again, so a store may be read while it runs. Thread-safe.
 */
final class PackLocationMapStore {
    static final String SUFFIX = ".map";
    private static final int MAX_REMEMBERED = 128;

    /** Counts file sizes; a parsed map takes twice that. A client can make one map 800 kB long. */
    private static final long MAX_REMEMBERED_BYTES = 8 << 20;

    private static final byte[] NO_INDEX = {};

    /** Mutates a map, and any state that must change with it. */
    interface Change {
        void apply(PackLocationMap map) throws IOException;
    }

    /** A supplier that may throw {@link IOException}. */
    interface Work<T> {
        T run() throws IOException;
    }

    private record Remembered(PackLocationMap map, long fileMillis, long fileBytes) {}

    private final Path packs;
    private final DiskIo disk;
    private final BiConsumer<PackLocationMap, PackLocationMap> changed;
    private final Map<Integer, Remembered> remembered = new LinkedHashMap<>(16, 0.75f, true);
    private final ReentrantLock changing = new ReentrantLock();
    private boolean closed;

    /** @param changeListener receives the old and the new map of each change, in order */
    PackLocationMapStore(
            Path packs, DiskIo disk, BiConsumer<PackLocationMap, PackLocationMap> changed) {
        this.packs = packs;
        this.disk = disk;
        this.changed = changed;
    }

    Path file(int pack) {
        return packs.resolve(String.format(Locale.ROOT, "%010d%s", pack, SUFFIX));
    }

    /** Returns a pack's map, or an empty one if it has none. The caller must not modify it. */
    synchronized PackLocationMap of(int pack) throws IOException {
        long fileMillis = file(pack).toFile().lastModified();
        Remembered known = remembered.get(pack);
        if (known == null || known.fileMillis() != fileMillis) {
            known = new Remembered(read(pack), fileMillis, file(pack).toFile().length());
            remembered.put(pack, known);
            while (remembered.size() > MAX_REMEMBERED
                    || remembered.values().stream().mapToLong(Remembered::fileBytes).sum()
                            > MAX_REMEMBERED_BYTES) {
                remembered.remove(remembered.keySet().iterator().next());
            }
        }
        return known.map();
    }

    private PackLocationMap read(int pack) throws IOException {
        Path file = file(pack);
        if (Files.notExists(file)) {
            return new PackLocationMap(pack);
        }
        byte[] bytes =
                Files.size(file) > PackLocationMap.MAX_BYTES ? NO_INDEX : Files.readAllBytes(file);
        try {
            return PackLocationMap.parse(bytes, pack).map;
        } catch (IOException e) {
            throw new StoreException.Corrupt(
                    "Refused "
                            + file
                            + ": "
                            + ErrorText.of(e)
                            + ". "
                            + BucketSettingsFile.FETCH_ANEW);
        }
    }

    /** Changes the map of a pack; durable on return. */
    void update(int pack, Change change) throws IOException {
        var _ =
                still(() -> {
                    PackLocationMap before = of(pack);
                    PackLocationMap after = read(pack);
                    change.apply(after);
                    try {
                        disk.replace(file(pack), after.bytes(NO_INDEX));
                    } finally {
                        forget(pack);
                    }
                    changed.accept(before, after);
                    return after;
                });
    }

    private synchronized void forget(int pack) {
        remembered.remove(pack);
    }

    /** Runs {@code work} while no other thread changes a map. Fails after {@link #close}. */
    <T> T still(Work<T> work) throws IOException {
        changing.lock();
        try {
            if (closed) {
                throw new IOException("The store in " + packs.getParent() + " is closed");
            }
            return work.run();
        } finally {
            changing.unlock();
        }
    }

    /** No thread can write after this returns. */
    void close() {
        changing.lock();
        try {
            closed = true;
        } finally {
            changing.unlock();
        }
    }
}
