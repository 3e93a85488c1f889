package io.holdfast.replication.raft;

import io.holdfast.common.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with a member's last applied entry of a lineage: {@code u64 term  u64 index  u32 CRC-32C}, overwritten in place. An applied entry is committed, so the next start may publish it before there is a leader, without the entry that Ratis would log after each commit for
 * that purpose.
 *
 * <p>It is a hint and never forced to the disk: after a power loss it may be old, or unreadable and then
 * empty; the log is what counts. Confined to one thread at a time.
 */
final class AppliedIndexFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AppliedIndexFile.class);
    private static final int FILE_BYTES = 20;

    private final Path file;
    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(FILE_BYTES);
    private boolean failureLogged;

    private AppliedIndexFile(Path file, FileChannel channel) {
        this.file = file;
        this.channel = channel;
    }

    /** Opens the file, creating it if necessary. */
    static AppliedIndexFile open(Path file) throws IOException {
        return new AppliedIndexFile(
                file,
                FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    /** Returns the last written position; empty if the file is empty or damaged. */
    Optional<TermIndex> read() throws IOException {
        buffer.clear();
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, buffer.position()) < 0) {
                return Optional.empty();
            }
        }
        buffer.flip();
        long term = buffer.getLong();
        long index = buffer.getLong();
        return buffer.getInt() == checksum() && term >= 0 && index >= 0
                ? Optional.of(TermIndex.valueOf(term, index))
                : Optional.empty();
    }

    /** Overwrites the file. A failure is only logged, once, because applying entries does not depend on it. */
    void write(long term, long index) {
        buffer.clear().putLong(term).putLong(index);
        buffer.putInt(checksum()).flip();
        try {
            while (buffer.hasRemaining()) {
                channel.write(buffer, buffer.position());
            }
            failureLogged = false;
        } catch (IOException e) {
            if (!failureLogged) {
                LOG.warn("Could not write {}: {}", file, e.getMessage());
            }
            failureLogged = true;
        }
    }

    private int checksum() {
        return Checksums.crc32c(buffer.array(), 0, FILE_BYTES - Integer.BYTES);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
