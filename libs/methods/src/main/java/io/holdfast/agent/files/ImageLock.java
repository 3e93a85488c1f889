package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/**
 * QEMU's locks on an image or device. Each user holds a shared lock on byte 100 + N for each permission N that it has, and on byte
 * 200 + N for each that it denies to others. It takes its own locks first, and then tests for those of others.
 */
public final class ImageLock implements AutoCloseable {
    private static final int LOCK_RANGE_START = 100;
    private static final int LOCK_RANGE_BYTES = 200;
    private static final int WRITE_PERMISSION_BYTE = 101;

    private static final int F_OFD_GETLK = 36;
    private static final int F_OFD_SETLK = 37;
    private static final short F_RDLCK = 0;
    private static final short F_WRLCK = 1;
    private static final short F_UNLCK = 2;
    private static final int ENOLCK = 37;

    private final byte[] name;
    private final int fd;

    /** Opens a file or block device, and takes no lock yet. */
    public ImageLock(Path path) throws IOException {
        this.name = PathBytes.of(path);
        this.fd = Posix.openat(Posix.AT_FDCWD, name, Posix.O_RDONLY, 0);
    }

    /** Keeps QEMU from opening the image until {@link #close}. @return false if another program has any lock on it */
    public boolean tryLock() throws IOException {
        var _ = fcntl(F_OFD_SETLK, F_RDLCK, LOCK_RANGE_START, LOCK_RANGE_BYTES);
        return fcntl(F_OFD_GETLK, F_WRLCK, 0, 0) == F_UNLCK;
    }

    /** Whether a QEMU process has the image open for writing. */
    public boolean hasWriter() throws IOException {
        return fcntl(F_OFD_GETLK, F_WRLCK, WRITE_PERMISSION_BYTE, 1) != F_UNLCK;
    }

    /** Returns the lock type that the kernel leaves in the {@code struct flock}. A length of 0 means to the end of the file. */
    private short fcntl(int command, short type, long start, long length) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment flock = arena.allocate(JAVA_LONG, 4);
            flock.set(JAVA_SHORT, 0, type);
            flock.setAtIndex(JAVA_LONG, 1, start);
            flock.setAtIndex(JAVA_LONG, 2, length);
            Posix.fcntl(fd, command, flock, name);
            return flock.get(JAVA_SHORT, 0);
        } catch (Posix.Failure e) {
            return switch (e.errno()) {
                case Posix.EAGAIN, Posix.EACCES -> F_WRLCK;
                // Where the kernel or the file system has no such locks, QEMU holds none.
                case Posix.EINVAL, Posix.EOPNOTSUPP, ENOLCK -> F_UNLCK;
                default -> throw e;
            };
        }
    }

    @Override
    public void close() {
        Posix.close(fd);
    }
}
