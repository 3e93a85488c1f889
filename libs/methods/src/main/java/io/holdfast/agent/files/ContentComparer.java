package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.Chunker;
import io.holdfast.chunk.FrameEncoder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Compares files in a restore's target with a backup, by its digests and chunk ids: no content is fetched. What cannot be shown
 * to be equal counts as different. Not thread-safe.
 */
final class ContentComparer implements AutoCloseable {
    private final PieceHeader header;
    private final JobMonitor monitor;
    private final FrameEncoder encoder;
    private @Nullable Chunker chunker;

    ContentComparer(PieceHeader header, JobMonitor monitor) {
        this.header = header;
        this.monitor = monitor;
        this.encoder = new FrameEncoder(header.domain(), true);
    }

    /** Whether the file has the entry's content. Its type and size must already match. */
    boolean hasSameContent(ManifestEntry entry, int folderFd, byte[] name) {
        try {
            return switch (entry.type()) {
                case FILE -> isSameFile(entry, folderFd, name);
                case SYMLINK -> Arrays.equals(entry.linkTarget(), Posix.readlinkat(folderFd, name));
                case CHARACTER_DEVICE, BLOCK_DEVICE ->
                    entry.device() == Posix.stat(folderFd, name).special();
                case DIRECTORY, FIFO, SOCKET -> true;
            };
        } catch (IOException | UncheckedIOException e) {
            return false; // restoring it reports any damage in the backup
        }
    }

    private boolean isSameFile(ManifestEntry entry, int folderFd, byte[] name) throws IOException {
        try (OpenFile file = OpenFile.open(folderFd, name)) {
            for (ManifestEntry.Hole hole : entry.holes()) {
                if (!file.isZero(hole, monitor::checkCancelled)) {
                    return false;
                }
            }
            InputStream data = file.data(entry.holes());
            if (entry.digest() != 0 && entry.size() <= SmallFileBundler.MAX_FILE_BYTES) {
                byte[] bytes = data.readNBytes(SmallFileBundler.MAX_FILE_BYTES);
                return ManifestEntry.digestOf(bytes, bytes.length) == entry.digest();
            }
            return hasChunks(data, entry.content());
        }
    }

    private boolean hasChunks(InputStream data, List<Reference> chunks) throws IOException {
        if (chunker == null) {
            chunker = new Chunker(header.chunking(), data);
        }
        chunker.reset(data);
        for (Reference chunk : chunks) {
            monitor.checkCancelled();
            if (!chunker.next(chunk.length())
                    || !encoder.matches(chunk, chunker.buffer(), chunker.offset(), chunker.length())) {
                return false;
            }
        }
        return !chunker.next();
    }

    @Override
    public void close() {
        encoder.close();
    }
}
