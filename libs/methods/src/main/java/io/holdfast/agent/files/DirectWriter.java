package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Set;

/**
 * Writes new, large files past the page cache, which would cost a quarter of a restore's CPU and evict what the machine works with.
 * It writes whole blocks and fills them with zeros, so the caller sets each file's size last. Confined to one thread.
 */
final class DirectWriter {
    private static final long MIN_FILE_BYTES = 4 << 20;
    private static final int BLOCK_BYTES = 4096;

    /** Each write waits for the disk, so it must be long beside a seek. */
    private static final int BUFFER_BYTES = 2 << 20;

    /** Ext4 and XFS. Btrfs would not compress direct writes, and NFS would wait for the server's disk at each. */
    private static final Set<Long> FILE_SYSTEMS = Set.of(0xEF53L, 0x58465342L);

    private MemorySegment buffer = MemorySegment.NULL;
    private int fd;
    private byte[] name = {};

    /** The file offset of the buffer, at a block's start. */
    private long start;

    private int filled;

    /** Takes over an empty file, and drops what is left of the one before. Returns false if the caller is to write it itself. */
    boolean begin(int file, byte[] path, long dataBytes) {
        try {
            if (dataBytes < MIN_FILE_BYTES || !FILE_SYSTEMS.contains(Posix.fileSystemType(file, path))) {
                return false;
            }
            Posix.setDirect(file, true, path);
        } catch (Posix.Failure e) {
            return false; // as with ext4's data=journal
        }
        if (buffer.byteSize() == 0) {
            buffer = Arena.ofAuto().allocate(BUFFER_BYTES, BLOCK_BYTES);
        }
        fd = file;
        name = path;
        start = 0;
        filled = 0;
        return true;
    }

    /** Takes some bytes for a position after all earlier ones, and returns their count. */
    int write(byte[] from, int offset, int length, long position) throws Posix.Failure {
        if (position >= start + BUFFER_BYTES || position > start + wholeBlocks()) {
            flush();
            start = position - position % BLOCK_BYTES;
        }
        int at = (int) (position - start);
        int count = Math.min(length, BUFFER_BYTES - at);
        buffer.asSlice(filled, at - filled).fill((byte) 0);
        MemorySegment.copy(from, offset, buffer, JAVA_BYTE, at, count);
        filled = at + count;
        return count;
    }

    private int wholeBlocks() {
        return Math.ceilDiv(filled, BLOCK_BYTES) * BLOCK_BYTES;
    }

    /** Writes what waits. Nothing more may be written into its last block. */
    void flush() throws Posix.Failure {
        int bytes = wholeBlocks();
        buffer.asSlice(filled, bytes - filled).fill((byte) 0);
        for (int done = 0; done < bytes; ) {
            MemorySegment rest = buffer.asSlice(done, bytes - done);
            try {
                done += Posix.pwrite(fd, rest, start + done, name);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.EINVAL) {
                    throw e;
                }
                Posix.setDirect(fd, false, name); // the disk has larger blocks, or a write was short
                done += Posix.pwrite(fd, rest, start + done, name);
            }
        }
        filled = 0;
    }
}
