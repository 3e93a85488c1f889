package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Objects;

/** A stored tree as one stream: for each entry a line {@code SIZE TIME PATH}, and a file's bytes. A folder's size is {@code -}. */
public final class TreeStream extends BlockInputStream {
    private static final int BLOCK_BYTES = 1 << 16;
    private static final int MAX_PATH_CHARS = 4096;

    private record Level(String prefix, Iterator<ManifestEntry> entries) {}

    private final StoredDump stored;
    private final Deque<Level> levels = new ArrayDeque<>();
    private InputStream content = InputStream.nullInputStream();

    public TreeStream(StoredDump stored) throws IOException {
        this.stored = stored;
        levels.push(new Level("", stored.entries(stored.rootEntry())));
    }

    @Override
    protected byte[] nextBlock() throws IOException {
        byte[] block = content.readNBytes(BLOCK_BYTES);
        if (block.length > 0) {
            return block;
        }
        try {
            while (!levels.isEmpty() && !levels.element().entries().hasNext()) {
                levels.pop();
            }
            return levels.isEmpty()
                    ? END
                    : startEntry(levels.element().entries().next());
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private byte[] startEntry(ManifestEntry entry) throws IOException {
        stored.monitor().entry(entry);
        String path = levels.element().prefix() + new String(entry.name(), StandardCharsets.UTF_8);
        if (path.contains("\n") || path.length() > MAX_PATH_CHARS) {
            throw new JobFailed("This backup has a path that its method cannot have stored");
        }
        boolean isFolder = entry.type() == ManifestEntry.Type.DIRECTORY;
        if (isFolder) {
            levels.push(new Level(path + "/", stored.entries(entry)));
        } else {
            content = stored.open(path, entry);
        }
        Timestamp time = entry.attributes().modified();
        return "%s %s %s\n"
                .formatted(
                        isFolder ? "-" : Long.toString(entry.size()),
                        Instant.ofEpochSecond(time.seconds(), time.nanos()),
                        path)
                .getBytes(StandardCharsets.UTF_8);
    }
}
