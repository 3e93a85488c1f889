package io.holdfast.catalog;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on an embedded catalog. The outbox's end is cached in memory, so only one instance may write, which SQLite does
 * not enforce. The operating system releases the lock when the process exits.
 */
final class DatabaseLock implements AutoCloseable {
    private final @Nullable FileChannel channel;

    private DatabaseLock(@Nullable FileChannel channel) {
        this.channel = channel;
    }

    /** @throws IOException if the lock is already held */
    static DatabaseLock acquire(CatalogDatabaseConfig config) throws IOException {
        if (config.isMariaDb()) {
            return new DatabaseLock(null);
        }
        Path file = Path.of(config.file() + ".lock");
        FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean taken = false;
        try {
            @Nullable FileLock lock = channel.tryLock();
            taken = lock != null;
        } catch (OverlappingFileLockException e) {
            taken = false; // another catalog of this process
        } finally {
            if (!taken) {
                channel.close();
            }
        }
        if (!taken) {
            throw new IOException(
                    "Could not open %s: it is open already, here or in another process. Stop the server that has it, or name another data folder"
                            .formatted(config));
        }
        return new DatabaseLock(channel);
    }

    @Override
    public void close() {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                // The lock ends with the process at the latest; nothing was written through it.
                return;
            }
        }
    }
}
