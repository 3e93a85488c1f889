package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;

/** The names in a folder that is backed up, however many they are. Not thread-safe. */
final class FolderListing implements AutoCloseable {
    /** Files that PostgreSQL, and MariaDB and MySQL, have in their data folder only until they are shut down. */
    private static final List<byte[]> RUNNING_DATABASE_MARKERS =
            List.of(RestoreFolderManager.utf8("postmaster.pid"), RestoreFolderManager.utf8("ibtmp1"));

    private final ExternalSorter sorter;
    private final JobMonitor monitor;
    private final int maxNames;
    private long count;
    private boolean hasCacheTag;
    private boolean hasStoreMarker;
    private boolean hasRunningDatabase;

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
            hasRunningDatabase = false;
            throw e;
        }
    }

    private boolean add(byte[] name) {
        monitor.checkCancelled();
        hasCacheTag |= FileScanner.isCacheTag(name);
        hasStoreMarker |= ChunkStoreExclusion.isMarker(name);
        for (byte[] marker : RUNNING_DATABASE_MARKERS) {
            hasRunningDatabase |= Arrays.equals(name, marker);
        }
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

    boolean hasRunningDatabase() {
        return hasRunningDatabase;
    }

    Iterator<byte[]> sorted() {
        return isEmpty() ? Collections.emptyIterator() : sorter.sorted();
    }

    @Override
    public void close() {
        sorter.close();
    }
}
