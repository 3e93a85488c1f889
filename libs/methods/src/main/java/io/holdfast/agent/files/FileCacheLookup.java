package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobStorage;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks files up in the {@link FileCache}s of a source: that of the last backup, and that of one interrupted since. Only caches whose
 * piece the storage has are used. Thread-safe.
 */
final class FileCacheLookup implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(FileCacheLookup.class);

    static final FileCacheLookup NONE = new FileCacheLookup(List.of(), null, new byte[0]);

    private final List<FileCache> caches;

    /** The cache of the last complete backup. A part piece may lack the nodes that its cache names. */
    private final @Nullable FileCache completeCache;

    /** Where the walk begins, below the source of the caches. */
    private final byte[] prefix;

    private FileCacheLookup(List<FileCache> caches, @Nullable FileCache completeCache, byte[] prefix) {
        this.prefix = prefix;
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
        return new FileCacheLookup(used, completeCache, new byte[0]);
    }

    /** Opens the newest cache of a backup of this folder, or of one above it. */
    static FileCacheLookup openCovering(Path folder, BackupJob.Spec spec, ClientKeys keys, JobStorage storage)
            throws IOException {
        Function<Path, FileCache.Key> keyOf =
                top -> new FileCache.Key(keys.domain(), keys.epoch(), spec.chunking(), PathBytes.of(top));
        Function<Path, Path> fileOf = top -> spec.cacheFolder().resolve(BackupJob.cacheName(keyOf.apply(top)));
        Path top = Stream.iterate(folder, Objects::nonNull, Path::getParent)
                .max(Comparator.comparingLong(one -> fileOf.apply(one).toFile().lastModified()))
                .orElseThrow();
        FileCacheLookup whole = open(List.of(fileOf.apply(top)), keyOf.apply(top), storage);
        byte[] path = PathBytes.of(folder);
        int from = top.getParent() == null ? 1 : PathBytes.of(top).length + 1;
        return new FileCacheLookup(
                whole.caches, whole.completeCache, Arrays.copyOfRange(path, Math.min(from, path.length), path.length));
    }

    /** Whether the cache of the last complete backup is usable, and belongs to this piece header. */
    boolean isOfBackup(ChunkId piece) {
        return completeCache != null && completeCache.piece().equals(piece);
    }

    Map<FileCache.Name, FileCache.CachedFile> cachedFiles(byte[] folder) {
        Map<FileCache.Name, FileCache.CachedFile> known = Map.of();
        for (FileCache cache : caches.reversed()) {
            try {
                Map<FileCache.Name, FileCache.CachedFile> more =
                        cache.readFolder(folder.length == 0 ? prefix : PathBytes.join(prefix, folder));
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
