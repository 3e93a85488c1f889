package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An exclusive lock on a store's folder. A lock on the file {@code LOCK} excludes other processes. An in-memory set excludes this
 * one, because closing a second channel would release the first one's lock (POSIX).
 */
final class StoreLock implements Closeable {
    static final String FILE_NAME = "LOCK";
    private static final Set<Path> LOCKED_FOLDERS = ConcurrentHashMap.newKeySet();

    private final Path folder;
    private final FileChannel file;

    private StoreLock(Path folder, FileChannel file) {
        this.folder = folder;
        this.file = file;
    }

    /** @throws StoreException.Failed when the folder is locked */
    static StoreLock acquire(Path folder) throws IOException {
        Path real = folder.toRealPath();
        if (!LOCKED_FOLDERS.add(real)) {
            throw alreadyOpenError(folder, "by this process");
        }
        try {
            FileChannel file =
                    FileChannel.open(real.resolve(FILE_NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (file.tryLock() != null) {
                return new StoreLock(real, file);
            }
            file.close();
            throw alreadyOpenError(folder, "by another process");
        } catch (IOException | RuntimeException e) {
            LOCKED_FOLDERS.remove(real);
            throw e;
        }
    }

    private static StoreException.Failed alreadyOpenError(Path folder, String holder) {
        String message = "Refused to open store " + folder + ": it is open already " + holder;
        return new StoreException.Failed(message + "; end that first", new IOException("locked " + holder));
    }

    @Override
    public void close() throws IOException {
        file.close();
        LOCKED_FOLDERS.remove(folder);
    }
}
