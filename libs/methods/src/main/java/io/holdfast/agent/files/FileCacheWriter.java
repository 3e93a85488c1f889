package io.holdfast.agent.files;

import io.holdfast.agent.piece.PartPieces;
import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes the {@link FileCache} for the next backup, folder by folder, and a copy of it for each part piece. A copy that names
 * a chunk which its part piece lacks costs the next backup a second pass, so a folder is written only once it is sent. Thread-safe.
 */
final class FileCacheWriter implements PartPieces.Notes {
    private final FileCache.Writer cache;
    private final Path partFile;
    private final Set<FolderInProgress> unfinished = ConcurrentHashMap.newKeySet();

    /** Folders whose nodes are not yet sent, in send order. Guarded by {@code this}. */
    private final Queue<Finished> awaitingSend = new ArrayDeque<>();

    private record Finished(FolderInProgress folder, ChunkId node) {}

    /** @param partFile where the cache of a part piece belongs */
    FileCacheWriter(FileCache.Writer cache, Path partFile) {
        this.cache = cache;
        this.partFile = partFile;
    }

    void onFolderStarted(FolderInProgress folder) {
        unfinished.add(folder);
    }

    /** Called when a folder's manifest node has been created. */
    void onFolderFinished(FolderInProgress folder, ChunkId node, Predicate<ChunkId> unsent) throws IOException {
        if (unsent.test(node)) {
            synchronized (this) {
                awaitingSend.add(new Finished(folder, node));
            }
        } else {
            write(folder);
        }
        writeSentFolders(unsent);
    }

    /** Writes the folders whose nodes are sent by now. */
    void writeSentFolders(Predicate<ChunkId> unsent) throws IOException {
        for (FolderInProgress next = nextSent(unsent); next != null; next = nextSent(unsent)) {
            write(next);
        }
    }

    private synchronized @Nullable FolderInProgress nextSent(Predicate<ChunkId> unsent) {
        return awaitingSend.isEmpty() || unsent.test(awaitingSend.element().node())
                ? null
                : awaitingSend.remove().folder();
    }

    private void write(FolderInProgress folder) throws IOException {
        List<FileCache.CachedFile> known = folder.cacheEntriesSoFar();
        if (!known.isEmpty()) {
            cache.addFolder(folder.cachePath(), known);
        }
        unfinished.remove(folder);
    }

    @Override
    public PartPieces.Note take(Predicate<ChunkId> unsent) {
        int blocks = cache.blockCount();
        Map<FileCache.Name, List<FileCache.CachedFile>> known = new HashMap<>();
        for (FolderInProgress folder : unfinished) {
            List<FileCache.CachedFile> inFolder = folder.cacheEntriesSoFar();
            inFolder.removeIf(file -> file.content().stream()
                    .anyMatch(chunk -> unsent.test(chunk.reference().id())));
            byte[] path = inFolder.isEmpty() ? new byte[0] : folder.cachePath();
            if (!inFolder.isEmpty() && path.length <= FileCache.MAX_PATH_BYTES) {
                known.put(new FileCache.Name(path), inFolder);
            }
        }
        return part -> cache.saveCopy(partFile, part, blocks, known);
    }
}
