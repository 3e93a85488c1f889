package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Collections;
import java.util.Iterator;
import java.util.Locale;

/** The names in a folder that is backed up, however many they are. Not thread-safe. */
final class FolderListing implements AutoCloseable {
    private final ExternalSorter sorter;
    private final JobMonitor monitor;
    private final int maxNames;
    private long count;
    private boolean hasCacheTag;
    private boolean hasStoreMarker;

    FolderListing(BackupJob.Pass pass) {
        this.sorter = new ExternalSorter(pass.spec().cacheFolder(), pass.hook().sortMemoryBytes());
        this.monitor = pass.monitor();
        this.maxNames = pass.hook().maxNames();
    }

    /** Lists an open folder, once. After a failure, the listing is empty. */
    void read(FileScanner scanner, int folderFd, byte[] path) throws IOException {
        try {
            scanner.list(folderFd, path, this::add);
            if (count > maxNames) {
                throw new FileSystemException(
                        PathBytes.text(path),
                        null,
                        String.format(
                                Locale.ROOT,
                                "it has more than %,d names, the limit for one folder. Move some into subfolders",
                                maxNames));
            }
        } catch (IOException e) {
            count = 0;
            hasCacheTag = false;
            hasStoreMarker = false;
            throw e;
        }
    }

    private boolean add(byte[] name) {
        monitor.checkCancelled();
        hasCacheTag |= FileScanner.isCacheTag(name);
        hasStoreMarker |= ChunkStoreExclusion.isMarker(name);
        sorter.add(name);
        return ++count <= maxNames;
    }

    long count() {
        return count;
    }

    boolean isEmpty() {
        return count == 0;
    }

    boolean hasCacheTag() {
        return hasCacheTag;
    }

    boolean hasStoreMarker() {
        return hasStoreMarker;
    }

    Iterator<byte[]> sorted() {
        return isEmpty() ? Collections.emptyIterator() : sorter.sorted();
    }

    @Override
    public void close() {
        sorter.close();
    }
}
