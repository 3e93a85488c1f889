package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobStorage;
import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks files up in the {@link FileCache}s of a source: that of the last backup, and that of one interrupted since. Only caches whose
 * piece the storage has are used. Thread-safe.
 */
final class FileCacheLookup implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(FileCacheLookup.class);

    static final FileCacheLookup NONE = new FileCacheLookup(List.of(), null);

    private final List<FileCache> caches;

    /** The cache of the last complete backup. A part piece may lack the nodes that its cache names. */
    private final @Nullable FileCache completeCache;

    private FileCacheLookup(List<FileCache> caches, @Nullable FileCache completeCache) {
        this.completeCache = completeCache;
        this.caches = caches;
    }

    /**
     * Opens the usable caches.
     *
     * @param files newest first; the last belongs to a complete backup
     */
    static FileCacheLookup open(List<Path> files, FileCache.Key key, JobStorage storage) throws IOException {
        List<FileCache> found = new ArrayList<>();
        FileCache completeCache = null;
        for (Path file : files) {
            try {
                found.add(FileCache.open(file, key));
                completeCache = file.equals(files.getLast()) ? found.getLast() : null;
            } catch (NoSuchFileException e) {
                // There was no such backup yet.
            } catch (FileCache.Unusable e) {
                log.info("{}", e.getMessage());
            }
        }
        if (found.isEmpty()) {
            return NONE;
        }
        Set<ChunkId> held = storage.knows(found.stream().map(FileCache::piece).toList());
        List<FileCache> used = new ArrayList<>();
        for (FileCache cache : found) {
            if (held.contains(cache.piece())) {
                used.add(cache);
            } else {
                log.info("backup {} of a file cache is not at this storage", cache.piece());
                cache.close();
            }
        }
        return new FileCacheLookup(used, completeCache);
    }

    /** Whether the cache of the last complete backup is usable, and belongs to this piece header. */
    boolean isOfBackup(ChunkId piece) {
        return completeCache != null && completeCache.piece().equals(piece);
    }

    Map<FileCache.Name, FileCache.CachedFile> cachedFiles(byte[] folder) {
        Map<FileCache.Name, FileCache.CachedFile> known = Map.of();
        for (FileCache cache : caches.reversed()) {
            try {
                Map<FileCache.Name, FileCache.CachedFile> more = cache.readFolder(folder);
                if (!cache.equals(completeCache)) {
                    more.remove(FileCache.NODES_ENTRY);
                }
                if (known.isEmpty()) {
                    known = more;
                } else if (!more.isEmpty()) {
                    known = new HashMap<>(known);
                    known.putAll(more);
                }
            } catch (IOException e) {
                log.info("{}; {} is read again", e.getMessage(), PathBytes.text(folder));
            }
        }
        return known;
    }

    @Override
    public void close() throws IOException {
        for (FileCache cache : caches) {
            cache.close();
        }
    }
}
