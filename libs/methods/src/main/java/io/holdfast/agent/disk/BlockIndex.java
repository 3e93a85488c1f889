package io.holdfast.agent.disk;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.holdfast.chunk.ChunkId;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Sha256;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/**
 * A file that says what each block of a warm disk holds. Not thread-safe.
 *
 * <pre>
 * 16 bytes of the chunk's id, 16 bytes of the content's SHA-256   a stored block
 * 32 times 0x00                                                   zeros
 * 32 times 0xff                                                   unknown: it may be half written
 * </pre>
 */
final class BlockIndex implements AutoCloseable {
    private static final int HALF_BYTES = 16;
    private static final int ENTRY_BYTES = 2 * HALF_BYTES;
    private static final int PAGE_ENTRIES = 2048;
    private static final byte[] ZEROS = new byte[ENTRY_BYTES];
    private static final byte[] UNKNOWN = unknownEntries(1);

    private final FileChannel file;
    private final ByteBuffer page = ByteBuffer.allocate(PAGE_ENTRIES * ENTRY_BYTES);
    private int pageNumber = -1;

    BlockIndex(Path path) throws IOException {
        this.file = FileChannel.open(path, READ, WRITE);
    }

    /** Replaces an index durably by that of a disk of zeros. */
    static void reset(Path path, int blocks) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(0);
            file.setLength(position(blocks));
            file.getFD().sync();
        }
        DurableFile.syncParent(path);
    }

    static boolean exists(Path path, int blocks) throws IOException {
        return Files.exists(path) && Files.size(path) == position(blocks);
    }

    private static long position(int block) {
        return (long) block * ENTRY_BYTES;
    }

    private static byte[] unknownEntries(int count) {
        byte[] entries = new byte[count * ENTRY_BYTES];
        Arrays.fill(entries, (byte) 0xff);
        return entries;
    }

    /** Whether a block is known to hold this chunk or, if there is none, zeros. */
    boolean holds(int block, Optional<ChunkId> chunk) throws IOException {
        return Arrays.equals(
                entry(block), 0, HALF_BYTES, chunk.map(ChunkId::bytes).orElse(ZEROS), 0, HALF_BYTES);
    }

    /** Whether a block can have this content, which is the first {@code length} bytes. */
    boolean permits(int block, byte[] content, int length) throws IOException {
        byte[] entry = entry(block);
        if (Arrays.equals(entry, ZEROS)) {
            return content[0] == 0 && Arrays.equals(content, 0, length - 1, content, 1, length);
        }
        return Arrays.equals(entry, UNKNOWN)
                || Arrays.equals(entry, HALF_BYTES, ENTRY_BYTES, Sha256.ofPrefix(content, length), 0, HALF_BYTES);
    }

    private byte[] entry(int block) throws IOException {
        if (pageNumber != block / PAGE_ENTRIES) {
            long start = position(block - block % PAGE_ENTRIES);
            page.clear().limit((int) Math.min(page.capacity(), file.size() - start));
            while (page.hasRemaining()) {
                if (file.read(page, start + page.position()) < 0) {
                    throw new EOFException("The index of a warm disk has shrunk");
                }
            }
            pageNumber = block / PAGE_ENTRIES;
        }
        byte[] entry = new byte[ENTRY_BYTES];
        page.get(block % PAGE_ENTRIES * ENTRY_BYTES, entry);
        return entry;
    }

    /** Durably marks blocks that are about to be written. */
    void markUnknown(BitSet blocks) throws IOException {
        for (int block = blocks.nextSetBit(0); block >= 0; ) {
            int count = Math.min(PAGE_ENTRIES, blocks.nextClearBit(block) - block);
            put(block, unknownEntries(count));
            block = blocks.nextSetBit(block + count);
        }
        sync();
    }

    /** Returns the entry of a block, to be {@link #put} once the block is durable. */
    static byte[] entryOf(Optional<ChunkId> chunk, byte[] content) {
        return chunk.map(id -> ByteBuffer.allocate(ENTRY_BYTES)
                        .put(id.bytes(), 0, HALF_BYTES)
                        .put(Sha256.of(content), 0, HALF_BYTES)
                        .array())
                .orElse(ZEROS);
    }

    void put(int block, byte[] entries) throws IOException {
        pageNumber = -1;
        ByteBuffer bytes = ByteBuffer.wrap(entries);
        while (bytes.hasRemaining()) {
            file.write(bytes, position(block) + bytes.position());
        }
    }

    void sync() throws IOException {
        file.force(false);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
