package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;

/**
 * A file opened for reading. Opening never follows a symlink or blocks on a pipe, even if the file was replaced after listing.
 * Confined to the opening thread.
 */
final class OpenFile implements AutoCloseable {
    /** The read limit for files of size 0, which kernel files report despite having content. */
    private static final long MAX_UNSIZED_BYTES = 4 << 20;

    private final int fd;
    private final byte[] name;
    private final FileScanner.Stat stat;
    private final List<Hole> holes;
    private final DropBehind cache;

    private OpenFile(int fd, byte[] name, FileScanner.Stat stat) throws Posix.Failure {
        this.fd = fd;
        this.name = name;
        this.stat = stat;
        this.holes = stat.isSparse() ? findHoles() : List.of();
        this.cache = new DropBehind(fd, name, stat.size());
    }

    /**
     * Opens a file in an open folder.
     *
     * @throws FileSystemException if it has vanished or is not a regular file
     */
    static OpenFile open(int folderFd, byte[] name) throws IOException {
        return open(folderFd, name, Posix.O_NOFOLLOW);
    }

    /** @param flags further ones for {@code openat(2)} */
    static OpenFile open(int folderFd, byte[] name, int flags) throws IOException {
        try {
            int fd = Posix.openat(folderFd, name, Posix.O_RDONLY | Posix.O_NONBLOCK | flags, 0);
            try {
                FileScanner.Stat stat = Posix.fstat(fd, name);
                if (stat.type() != ManifestEntry.Type.FILE) {
                    throw new FileSystemException(PathBytes.text(name), null, "it is no longer a file");
                }
                return new OpenFile(fd, name, stat);
            } catch (IOException e) {
                Posix.close(fd);
                throw e;
            }
        } catch (Posix.Failure e) {
            throw FileScanner.toJdkException(e, name);
        }
    }

    /** Returns the file's status at the time it was opened. */
    FileScanner.Stat stat() {
        return stat;
    }

    FileScanner.Stat statNow() throws Posix.Failure {
        return Posix.fstat(fd, name);
    }

    /** Returns the inode flags, including those that {@code chattr} sets. */
    int flags() {
        return Posix.flags(fd, name);
    }

    boolean hasNoXattrs() {
        try {
            return Posix.flistxattr(fd, name).isEmpty();
        } catch (Posix.Failure e) {
            return false; // the caller then reads them, and reports the failure
        }
    }

    void sync() throws Posix.Failure {
        Posix.fsync(fd, name);
    }

    /** Returns the file's holes; only the largest if there are too many. */
    private List<Hole> findHoles() throws Posix.Failure {
        List<Hole> found = new ArrayList<>();
        long minLength = 1;
        long at = 0;
        while (at < stat.size()) {
            long data = Posix.seekData(fd, at, stat.size(), name);
            if (data - at >= minLength) {
                found.add(new Hole(at, data - at));
            }
            if (found.size() > ManifestEntry.MAX_HOLES) {
                minLength *= 2;
                long shortest = minLength;
                found.removeIf(hole -> hole.length() < shortest);
            }
            at = data < stat.size() ? Posix.seekHole(fd, data, stat.size(), name) : data;
        }
        return found;
    }

    /** Whether a range reads as zeros. Skips the file's own holes. */
    boolean isZero(Hole range, Runnable checkCancelled) throws Posix.Failure {
        long end = range.offset() + range.length();
        long at = Posix.seekData(fd, range.offset(), end, name);
        byte[] buffer = new byte[(int) Math.min(end - at, SyscallBuffer.CONTENT_BYTES)];
        while (at < end) {
            checkCancelled.run();
            int count = Posix.pread(fd, buffer, 0, (int) Math.min(buffer.length, end - at), at, name);
            if (count == 0 || !FileContentWriter.isZero(buffer, 0, count)) {
                return false;
            }
            at = Posix.seekData(fd, at + count, end, name);
        }
        return true;
    }

    /** The bytes between its holes, up to where the file ended when it was opened. */
    Data data() {
        return data(holes);
    }

    /** The bytes between these ranges. */
    Data data(List<Hole> ranges) {
        return new Data(ranges);
    }

    /** Reads the file's data, skipping holes. */
    final class Data extends InputStream {
        private final List<Hole> holes;
        private final long end = stat.size() == 0 ? MAX_UNSIZED_BYTES : stat.size();
        private long position;
        private int nextHole;

        Data(List<Hole> holes) {
            this.holes = holes;
        }

        /** Returns the number of data bytes, assuming that the file does not change. */
        long expectedBytes() {
            return end - holes.stream().mapToLong(Hole::length).sum();
        }

        /** Returns the file offset reached, counting holes. */
        long position() {
            return position;
        }

        /** The holes before {@link #position}. */
        List<Hole> holes() {
            return holes.subList(0, nextHole);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            if (nextHole < holes.size() && holes.get(nextHole).offset() == position) {
                position += holes.get(nextHole).length();
                nextHole++;
            }
            long until = nextHole < holes.size() ? holes.get(nextHole).offset() : end;
            long wanted = Math.min(length, until - position);
            if (wanted == 0) {
                return -1;
            }
            cache.beforeRead(position);
            int count = Posix.pread(fd, into, offset, (int) wanted, position, name);
            if (count == 0) {
                return -1; // the file has shrunk
            }
            position += count;
            return count;
        }
    }

    @Override
    public void close() {
        cache.close();
        Posix.close(fd);
    }
}
