package io.holdfast.agent.files;

import io.holdfast.agent.piece.PartPieces;
import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Writes the {@link FileCache} for the next backup, folder by folder, and a copy of it for each part piece.
 * Thread-safe.
 */
final class FileCacheWriter implements PartPieces.Notes {
    private final FileCache.Writer cache;
    private final Path partFile;
    private final Set<FolderInProgress> unfinished = ConcurrentHashMap.newKeySet();

    /** @param partFile where the cache of a part piece belongs */
    FileCacheWriter(FileCache.Writer cache, Path partFile) {
        this.cache = cache;
        this.partFile = partFile;
    }

    void begun(FolderInProgress folder) {
        unfinished.add(folder);
    }

    void finished(FolderInProgress folder, List<FileCache.Known> known) throws IOException {
        unfinished.remove(folder);
        if (!known.isEmpty()) {
            cache.folder(folder.cachePath(), known);
        }
    }

    @Override
    public PartPieces.Note take(Predicate<ChunkId> unsent) {
        Map<FileCache.Name, List<FileCache.Known>> known = new HashMap<>();
        for (FolderInProgress folder : unfinished) {
            List<FileCache.Known> inFolder = folder.knownSoFar();
            inFolder.removeIf(file ->
                    file.content().stream().anyMatch(chunk -> unsent.test(chunk.reference().id())));
            byte[] path = inFolder.isEmpty() ? new byte[0] : folder.cachePath();
            if (!inFolder.isEmpty() && path.length <= FileCache.MOST_PATH_BYTES) {
                known.put(new FileCache.Name(path), inFolder);
            }
        }
        return part -> cache.copy(partFile, part, known);
    }
}
