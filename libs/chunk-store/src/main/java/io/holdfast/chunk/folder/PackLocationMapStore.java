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
    static final String FILE_SUFFIX = ".map";
    private static final int MAX_CACHED_MAPS = 128;

    /** Counts file sizes; a parsed map takes twice that. A client can make one map 800 kB long. */
    private static final long MAX_CACHED_BYTES = 8 << 20;

    private static final byte[] NO_INDEX = {};

    /** Mutates a map, and any state that must change with it. */
    interface Change {
        void apply(PackLocationMap map) throws IOException;
    }

    /** A supplier that may throw {@link IOException}. */
    interface Work<T> {
        T run() throws IOException;
    }

    private record CachedMap(PackLocationMap map, long fileMillis, long fileBytes) {}

    private final Path packsFolder;
    private final DiskIo disk;
    private final BiConsumer<PackLocationMap, PackLocationMap> changeListener;
    private final Map<Integer, CachedMap> cache = new LinkedHashMap<>(16, 0.75f, true);
    private final ReentrantLock updateLock = new ReentrantLock();
    private boolean closed;

    /** @param changeListener receives the old and the new map of each change, in order */
    PackLocationMapStore(Path packsFolder, DiskIo disk, BiConsumer<PackLocationMap, PackLocationMap> changeListener) {
        this.packsFolder = packsFolder;
        this.disk = disk;
        this.changeListener = changeListener;
    }

    Path file(int pack) {
        return packsFolder.resolve(String.format(Locale.ROOT, "%010d%s", pack, FILE_SUFFIX));
    }

    /** Returns a pack's map, or an empty one if it has none. The caller must not modify it. */
    synchronized PackLocationMap get(int pack) throws IOException {
        long fileMillis = file(pack).toFile().lastModified();
        CachedMap known = cache.get(pack);
        if (known == null || known.fileMillis() != fileMillis) {
            known = new CachedMap(read(pack), fileMillis, file(pack).toFile().length());
            cache.put(pack, known);
            while (cache.size() > MAX_CACHED_MAPS
                    || cache.values().stream().mapToLong(CachedMap::fileBytes).sum() > MAX_CACHED_BYTES) {
                cache.remove(cache.keySet().iterator().next());
            }
        }
        return known.map();
    }

    private PackLocationMap read(int pack) throws IOException {
        Path file = file(pack);
        if (Files.notExists(file)) {
            return new PackLocationMap(pack);
        }
        byte[] bytes = Files.size(file) > PackLocationMap.MAX_BYTES ? NO_INDEX : Files.readAllBytes(file);
        try {
            return PackLocationMap.parse(bytes, pack).map;
        } catch (IOException e) {
            throw new StoreException.Corrupt(
                    "Refused %s: %s. %s".formatted(file, ErrorText.of(e), BucketSettingsFile.REBUILD_ADVICE));
        }
    }

    /** Changes the map of a pack; durable on return. */
    void update(int pack, Change change) throws IOException {
        var _ = withUpdateLock(() -> {
            PackLocationMap before = get(pack);
            PackLocationMap after = read(pack);
            change.apply(after);
            try {
                disk.replace(file(pack), after.encode(NO_INDEX));
            } finally {
                invalidate(pack);
            }
            changeListener.accept(before, after);
            return after;
        });
    }

    private synchronized void invalidate(int pack) {
        cache.remove(pack);
    }

    /** Runs {@code work} while no other thread changes a map. Fails after {@link #close}. */
    <T> T withUpdateLock(Work<T> work) throws IOException {
        updateLock.lock();
        try {
            if (closed) {
                throw new IOException("The store in " + packsFolder.getParent() + " is closed");
            }
            return work.run();
        } finally {
            updateLock.unlock();
        }
    }

    /** No thread can write after this returns. */
    void close() {
        updateLock.lock();
        try {
            closed = true;
        } finally {
            updateLock.unlock();
        }
    }
}
