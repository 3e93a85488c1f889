package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestEntry.Hole;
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
    /** Files of the kernel say that they are empty, and are not. */
    private static final long UNSIZED_BYTES = 4 << 20;

    private final int fd;
    private final byte[] name;
    private final FileScanner.Stat stat;
    private final List<Hole> holes;

    private OpenFile(int fd, byte[] name, FileScanner.Stat stat) throws Posix.Failure {
        this.fd = fd;
        this.name = name;
        this.stat = stat;
        this.holes = stat.isSparse() ? findHoles() : List.of();
    }

    /**
     * Opens a file in an open folder.
     *
     * @throws FileSystemException saying so when it is no file, or no longer there
     */
    static OpenFile open(int folder, byte[] name) throws IOException {
        try {
            int fd =
                    Posix.openat(
                            folder, name, Posix.O_RDONLY | Posix.O_NONBLOCK | Posix.O_NOFOLLOW, 0);
            try {
                FileScanner.Stat stat = Posix.fstat(fd, name);
                if (stat.type() != ManifestEntry.Type.FILE) {
                    throw new FileSystemException(
                            PathBytes.text(name), null, "it is no longer a file");
                }
                return new OpenFile(fd, name, stat);
            } catch (IOException e) {
                Posix.close(fd);
                throw e;
            }
        } catch (Posix.Failure e) {
            throw FileScanner.asOfTheJdk(e, name);
        }
    }

    /** How it was when it was opened. */
    FileScanner.Stat stat() {
        return stat;
    }

    /** How it is now. */
    FileScanner.Stat statNow() throws Posix.Failure {
        return Posix.fstat(fd, name);
    }

    /** What {@code chattr} sets, and more. */
    int flags() {
        return Posix.flags(fd, name);
    }

    /** Whether it is known to have no extended attributes. */
    boolean isBare() {
        try {
            return Posix.flistxattr(fd, name).isEmpty();
        } catch (Posix.Failure e) {
            return false; // they are asked for again, and the failure is told then
        }
    }

    /** Brings it to disk. */
    void sync() throws Posix.Failure {
        Posix.fsync(fd, name);
    }

    /** Where the file had no content; when these are too many, the larger ones. */
    private List<Hole> findHoles() throws Posix.Failure {
        List<Hole> found = new ArrayList<>();
        long least = 1;
        long at = 0;
        while (at < stat.size()) {
            long data = Posix.seekData(fd, at, stat.size(), name);
            if (data - at >= least) {
                found.add(new Hole(at, data - at));
            }
            if (found.size() > ManifestEntry.MAX_HOLES) {
                least *= 2;
                long shortest = least;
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
            int count =
                    Posix.pread(fd, buffer, 0, (int) Math.min(buffer.length, end - at), at, name);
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

    /** See {@link #data}. */
    final class Data extends InputStream {
        private final List<Hole> holes;
        private final long end = stat.size() == 0 ? UNSIZED_BYTES : stat.size();
        private long position;
        private int passed;

        Data(List<Hole> holes) {
            this.holes = holes;
        }

        /** How many bytes there are, unless the file changes. */
        long expected() {
            return end - holes.stream().mapToLong(Hole::length).sum();
        }

        /** How much of the file was read, holes included: all when it ended and did not change. */
        long position() {
            return position;
        }

        /** The holes before {@link #position}. */
        List<Hole> holes() {
            return holes.subList(0, passed);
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
            if (passed < holes.size() && holes.get(passed).offset() == position) {
                position += holes.get(passed).length();
                passed++;
            }
            long until = passed < holes.size() ? holes.get(passed).offset() : end;
            long wanted = Math.min(length, until - position);
            if (wanted == 0) {
                return -1;
            }
            int count = Posix.pread(fd, into, offset, (int) wanted, position, name);
            if (count == 0) {
                return -1; // it became shorter
            }
            position += count;
            return count;
        }
    }

    @Override
    public void close() {
        Posix.close(fd);
    }
}
