package io.holdfast.chunk.folder;

import io.holdfast.chunk.folder.PackBackend.Appender;
import io.holdfast.chunk.folder.PackBackend.ByteRange;
import io.holdfast.chunk.folder.PackBackend.NotOpened;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The store's write operations, behind an interface so that tests can make a disk fill up or fail. Nothing here may be
 * undone by {@link Thread#interrupt}: an interrupted thread must not close a pack for all others,
 * which is why packs are not written through a {@link FileChannel}.
 */
interface DiskIo {
    String TEMP_SUFFIX = ".tmp";

    /** Opens a file and unlinks it, so that it disappears with the process. */
    static RandomAccessFile openUnlinked(Path name) throws IOException {
        try {
            return new RandomAccessFile(name.toFile(), "rw");
        } finally {
            Files.deleteIfExists(name);
        }
    }

    /** Opens a file to write at its end, which is set to {@code length}; creates it if absent. */
    Appender append(Path file, long length) throws IOException;

    /** Replaces a file: temporary file, fsync, rename, fsync of the folder. */
    void replace(Path file, byte[] bytes) throws IOException;

    /**
     * Replaces a file with a sparse copy of the same length and modification time that has only these ranges. As durable as
     * {@link #replace}.
     */
    void keepOnly(Path file, List<ByteRange> ranges) throws IOException;

    /**
     * Fsyncs a directory.
     *
     * @throws NotOpened if it could not be opened, so that no fsync was attempted
     */
    void syncFolder(Path folder) throws IOException;

    DiskIo REAL = new DiskIo() {
        @Override
        public Appender append(Path file, long length) throws IOException {
            return new RealAppender(file, length);
        }

        @Override
        public void replace(Path file, byte[] bytes) throws IOException {
            Path temporary = file.resolveSibling(file.getFileName() + TEMP_SUFFIX);
            try (FileOutputStream out = new FileOutputStream(temporary.toFile())) {
                out.write(bytes);
                out.getFD().sync();
            } catch (IOException e) {
                Files.deleteIfExists(temporary);
                throw e;
            }
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            syncFolder(java.util.Objects.requireNonNull(file.getParent()));
        }

        @Override
        public void keepOnly(Path file, List<ByteRange> ranges) throws IOException {
            Path temporary = file.resolveSibling(file.getFileName() + TEMP_SUFFIX);
            Files.deleteIfExists(temporary);
            try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r");
                    RandomAccessFile out = new RandomAccessFile(temporary.toFile(), "rw")) {
                byte[] buffer = new byte[1 << 20];
                for (ByteRange range : ranges) {
                    in.seek(range.from());
                    out.seek(range.from());
                    long left = range.to() - range.from();
                    while (left > 0) {
                        int some = (int) Math.min(left, buffer.length);
                        in.readFully(buffer, 0, some);
                        out.write(buffer, 0, some);
                        left -= some;
                    }
                }
                out.setLength(in.length());
                out.getFD().sync();
            } catch (IOException e) {
                Files.deleteIfExists(temporary);
                throw e;
            }
            Files.setLastModifiedTime(temporary, Files.getLastModifiedTime(file));
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            syncFolder(java.util.Objects.requireNonNull(file.getParent()));
        }

        private static FileChannel open(Path folder) throws IOException {
            try {
                return FileChannel.open(folder, StandardOpenOption.READ);
            } catch (ClosedByInterruptException e) {
                throw e;
            } catch (IOException e) {
                throw new NotOpened(e);
            }
        }

        @Override
        public void syncFolder(Path folder) throws IOException {
            boolean interrupted = false;
            try {
                while (true) {
                    try (FileChannel names = open(folder)) {
                        names.force(true);
                        return;
                    } catch (ClosedByInterruptException e) {
                        interrupted |= Thread.interrupted();
                    }
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    };

    /** Appends through a {@link RandomAccessFile}, which ignores interrupts. */
    final class RealAppender implements Appender {
        private final Path path;
        private final RandomAccessFile file;
        private final @Nullable Object fileKey;

        RealAppender(Path path, long length) throws IOException {
            this.path = path;
            file = new RandomAccessFile(path.toFile(), "rw");
            try {
                truncate(length);
                fileKey = currentFileKey();
            } catch (IOException e) {
                file.close();
                throw e;
            }
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            file.write(bytes, offset, length);
        }

        /** Also checks the path, because fsync succeeds on an unlinked file whose data is lost with the process. */
        @Override
        public void sync() throws IOException {
            file.getFD().sync();
            requireInPlace();
        }

        @Override
        public void requireInPlace() throws IOException {
            if (!Objects.equals(currentFileKey(), fileKey)) {
                throw new IOException(path + " was replaced while it was written to");
            }
        }

        /** Returns the key of the file now at {@code path}; null if the file system has no file keys. */
        private @Nullable Object currentFileKey() throws IOException {
            try {
                return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            } catch (NoSuchFileException e) {
                throw new IOException(path + " was removed while it was written to", e);
            }
        }

        @Override
        public void truncate(long length) throws IOException {
            if (file.length() != length) {
                file.setLength(length);
            }
            file.seek(length);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
