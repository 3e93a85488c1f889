package io.holdfast.importers;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.io.InputStream;

/**
 * Takes the entries of a {@link ForeignBackup}, in any order; a later entry replaces an earlier one of its path. Paths count from
 * {@code /}, with or without a leading slash. Empty and {@code .} components are ignored, and a path with {@code ..} is skipped.
 */
public interface EntrySink {
    /** Adds a folder. Parent folders that are never added are owned by root, with mode 755. */
    void folder(byte[] path, FileAttributes attributes) throws IOException;

    /** Adds a regular file. Reads its content to the end, and leaves the stream open. */
    void file(byte[] path, FileAttributes attributes, InputStream content) throws IOException;

    /** Adds a symbolic link, FIFO, socket or device; see {@link ManifestEntry} for the arguments. */
    void special(byte[] path, ManifestEntry.Type type, FileAttributes attributes, byte[] linkTarget, long device)
            throws IOException;

    /** Adds a hard link to an earlier entry. */
    void hardLink(byte[] path, byte[] existing) throws IOException;

    /** Reports to the user that an entry, or part of its metadata, cannot be imported. */
    void skipped(byte[] path, String why);
}
