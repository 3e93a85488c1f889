package io.holdfast.agent.files;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * Bundles adjacent tiny files of a folder into one chunk, since a frame's overhead in bytes, time and index space exceeds such a
 * file. Boundaries are derived from the names, so a new file changes one bundle and equal folders give equal chunks. Not
 * thread-safe.
 *
 * <p>A bundle is kept or read as a whole. So a piece never holds the bytes of a file that was deleted before it, and an incremental
 * backup names the same chunks as a full one. Its files have one owner: otherwise the compression ratio could leak a secret to a
 * user who can write an adjacent file.
 */
public final class SmallFileBundler {
    /** A larger file has chunks of its own. */
    static final int MAX_FILE_BYTES = 1024;

    static final int MAX_FILES = 32;
    private static final int AVERAGE_FILES = 16;

    private final List<FileToRead> files = new ArrayList<>();

    SmallFileBundler() {}

    /**
     * Where in a bundle's chunk a file is.
     *
     * @param total plain bytes of the chunk
     */
    public record Place(int offset, int total) {
        /** Marks a file that is not bundled. */
        public static final Place NONE = new Place(0, 0);
    }

    /** Hard-linked files are not bundled, because any of their folders may read them first. */
    static boolean canBundle(FileScanner.Stat file) {
        return file.size() > 0 && file.size() <= MAX_FILE_BYTES && file.links() <= 1;
    }

    /** Whether the current bundle ends before this file, the next bundleable one in name order. */
    boolean endsBefore(FileToRead next) {
        return !files.isEmpty()
                && (files.size() == MAX_FILES
                        || next.stat().uid() != files.getFirst().stat().uid()
                        || (ManifestWriter.hash(next.name()) >>> 16) % AVERAGE_FILES == 0);
    }

    void add(FileToRead file) {
        files.add(file);
    }

    /** Ends the bundle, and begins the next. @return its files; perhaps none */
    List<FileToRead> finishBundle() {
        List<FileToRead> ended = List.copyOf(files);
        files.clear();
        return ended;
    }

    /** Whether these files, in this order, form exactly one complete bundle or one unbundled file. */
    static boolean isCompleteBundle(List<FileCache.CachedFile> files) {
        FileCache.CachedFile first = files.getFirst();
        if (first.place().total() == 0) {
            return files.size() == 1;
        }
        int offset = 0;
        for (FileCache.CachedFile file : files) {
            // A cache of an earlier release has no digests: such a bundle is read once more.
            if (file.digest() == 0
                    || file.place().offset() != offset
                    || file.place().total() != first.place().total()
                    || file.content().size() != 1
                    || !chunk(file).equals(chunk(first))) {
                return false;
            }
            offset += (int) file.size();
        }
        return offset == first.place().total();
    }

    private static ChunkId chunk(FileCache.CachedFile file) {
        return file.content().get(0).reference().id();
    }
}
