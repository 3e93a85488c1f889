package io.holdfast.node.imports;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.io.InputStream;

/**
 * Takes the entries of a {@link ForeignBackup}, in any order; a later entry replaces an earlier one of its path. Paths count from
 * {@code /}, with or without a leading slash. Empty and {@code .} components are ignored, and a path with {@code ..} is skipped.
 */
public interface EntrySink {
    /** A folder. Those that are never given belong to root, with mode 755. */
    void folder(byte[] path, FileAttributes attributes) throws IOException;

    /** A regular file. Reads its content to the end, and leaves the stream open. */
    void file(byte[] path, FileAttributes attributes, InputStream content) throws IOException;

    /** A symbolic link, FIFO, socket or device; see {@link ManifestEntry} for the arguments. */
    void special(
            byte[] path,
            ManifestEntry.Type type,
            FileAttributes attributes,
            byte[] linkTarget,
            long device)
            throws IOException;

    /** A further name of an entry that was given before. */
    void hardLink(byte[] path, byte[] existing) throws IOException;

    /** An entry, or a part of its metadata, that cannot be imported. The user is told. */
    void skipped(byte[] path, String why);
}
