package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.BlockSink;
import io.holdfast.agent.stream.BlockSource;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A block device or a raw image, as its bytes. Confined to the opening thread. */
public final class BlockFile implements BlockSource, BlockSink, AutoCloseable {
    private static final int EBUSY = 16;

    private final byte[] name;
    private final int fd;
    private final long size;
    private final boolean isDevice;
    private final DropBehind cache;

    /** The range from the last queried offset up to this one is a hole. */
    private long nextDataOffset = -1;

    private BlockFile(Path path, int flags) throws IOException {
        this.name = PathBytes.of(path);
        this.isDevice = isDevice(path);
        try (FileChannel channel = FileChannel.open(path)) {
            this.size = channel.size(); // works for devices too, unlike stat(2)
        }
        this.fd = Posix.openat(Posix.AT_FDCWD, name, isDevice ? flags : flags & ~Posix.O_EXCL, 0);
        this.cache = new DropBehind(fd, name, size);
    }

    public static BlockFile openForReading(Path path) throws IOException {
        return new BlockFile(path, Posix.O_RDONLY);
    }

    /** Opens a device exclusively, so that it cannot be mounted, or a new sparse image that already has its size. */
    public static BlockFile openForWriting(Path path) throws IOException {
        return new BlockFile(path, Posix.O_WRONLY | Posix.O_EXCL);
    }

    /** @throws JobFailed if the path is neither a block device nor a file */
    public static boolean isDevice(Path path) throws IOException {
        ManifestEntry.Type type =
                Posix.stat(Posix.AT_FDCWD, PathBytes.of(path.toRealPath())).type();
        if (type != ManifestEntry.Type.FILE && type != ManifestEntry.Type.BLOCK_DEVICE) {
            throw new JobFailed(path + " is neither a block device nor an image file");
        }
        return type == ManifestEntry.Type.BLOCK_DEVICE;
    }

    /** Whether a device is mounted, or held by a volume group, an array or swap. */
    public static boolean isInUse(Path device) throws IOException {
        try {
            new BlockFile(device, Posix.O_RDONLY | Posix.O_EXCL).close();
            return false;
        } catch (Posix.Failure e) {
            if (e.errno() != EBUSY) {
                throw e;
            }
            return true;
        }
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public boolean mayHaveData(long offset, int length) throws IOException {
        if (!isDevice && nextDataOffset < offset) {
            nextDataOffset = Posix.seekData(fd, offset, size, name);
        }
        return nextDataOffset < offset + length;
    }

    @Override
    public boolean mayHaveChanged(long offset, int length) {
        return true;
    }

    @Override
    public void read(long offset, byte[] into, int length) throws IOException {
        cache.beforeRead(offset);
        for (int done = 0; done < length; ) {
            int count = Posix.pread(fd, into, done, length - done, offset + done, name);
            if (count == 0) {
                throw new JobFailed(PathBytes.text(name) + " has shrunk while it was read");
            }
            done += count;
        }
    }

    @Override
    public void write(long offset, byte[] from, int length) throws IOException {
        for (int done = 0; done < length; ) {
            done += Posix.pwrite(fd, from, done, length - done, offset + done, name);
        }
    }

    @Override
    public void zero(long offset, long length) throws IOException {
        if (isDevice) {
            byte[] zeros = new byte[1 << 20];
            for (long done = 0; done < length; done += zeros.length) {
                write(offset + done, zeros, (int) Math.min(zeros.length, length - done));
            }
        }
    }

    /** Makes what was written durable. */
    public void sync() throws IOException {
        Posix.fsync(fd, name);
    }

    @Override
    public void close() {
        cache.close();
        Posix.close(fd);
    }
}
