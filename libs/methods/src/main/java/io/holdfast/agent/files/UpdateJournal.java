package io.holdfast.agent.files;

import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ManifestEntry;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * The files that unfinished updates of a warm copy have written, which its index lacks. Each is noted before it is written. A
 * power loss may drop notes; those files then pass for somebody else's, and are spared. Not thread-safe.
 */
final class UpdateJournal implements AutoCloseable {
    private static final String FILE = "journal";

    private final WarmCopy record;
    private final TargetIndex earlier;
    private @Nullable FileChannel channel;

    /** @param isInterrupted whether the last update is unfinished */
    UpdateJournal(WarmCopy record, boolean isInterrupted) throws IOException {
        this.record = record;
        this.earlier = isInterrupted && Files.exists(record.path(FILE)) ? read(record) : TargetIndex.EMPTY;
    }

    private static TargetIndex read(WarmCopy record) throws IOException {
        Path sorted = record.file(FILE + ".index");
        try (TargetIndex.Builder index = new TargetIndex.Builder(sorted);
                DataInputStream keys =
                        new DataInputStream(new BufferedInputStream(Files.newInputStream(record.path(FILE))))) {
            for (long left = Files.size(record.path(FILE)) / Long.BYTES; left > 0; left--) {
                index.add(keys.readLong());
            }
            index.commit();
        }
        return TargetIndex.open(sorted);
    }

    /** Whether an earlier update has written this version of the file. */
    boolean has(byte[] path, FileScanner.Stat stat) throws IOException {
        return !earlier.isEmpty() && earlier.contains(TargetIndex.versionKey(path, stat));
    }

    /** Starts to take notes, after those of the unfinished updates. */
    void begin() throws IOException {
        FileChannel file = FileChannel.open(record.file(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        channel = file;
        long end = earlier.isEmpty() ? 0 : file.size() - file.size() % Long.BYTES;
        file.truncate(end).position(end);
    }

    /** Does nothing before {@link #begin}. */
    void add(byte[] path, ManifestEntry entry) throws IOException {
        if (channel != null) {
            channel.write(ByteBuffer.allocate(Long.BYTES).putLong(0, TargetIndex.versionKey(path, entry)));
        }
    }

    @Override
    public void close() throws IOException {
        try (earlier) {
            if (channel != null) {
                channel.close();
            }
        }
    }
}
