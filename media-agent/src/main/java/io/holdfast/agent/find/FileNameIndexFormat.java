package io.holdfast.agent.find;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.StoreException;
import io.holdfast.transport.auth.JobTickets;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The plain bytes of the index; on disk they are a {@link SealedStream}. Numbers are protobuf's varints.
 *
 * <pre>
 * index    2 || number of pieces || (slot || id of the PIECE frame) ... || row ...
 * row      bytes shared with the path before || length || rest of the path || length || version ...
 * version  type || mode || size || mtime || content id (8 bytes) || a folder's node id || (end || first of a run of slots) ... || 0
 * </pre>
 *
 * Paths are absolute, the root's is empty; they stand in the order of {@link #compare}. A piece keeps its slot while it lives.
 */
final class FileNameIndexFormat {
    /** The contents of a folder with a longer path are not indexed. Twice the Linux path limit. */
    static final int MAX_FOLDER_PATH_BYTES = 8192;

    static final int MAX_PATH_BYTES = 2 * MAX_FOLDER_PATH_BYTES;

    /** Allows a path to have a different version in every piece. */
    private static final int MAX_VERSIONS_BYTES = 88 * JobTickets.MAX_PIECES;

    /** An index of another format is discarded and built again from the backups. */
    private static final int FORMAT_VERSION = 2;

    private FileNameIndexFormat() {}

    /** Compares paths in depth-first order: a folder, its contents, then its next sibling. */
    static int compare(byte[] a, byte[] b) {
        int at = Arrays.mismatch(a, b);
        return at < 0 ? 0 : Integer.compare(sortKeyAt(a, at), sortKeyAt(b, at));
    }

    private static int sortKeyAt(byte[] path, int at) {
        if (at == path.length) {
            return -1;
        }
        return path[at] == '/' ? 0 : path[at] & 0xff;
    }

    /** Reads a varint from 0 to {@code max}. */
    static int readBoundedInt(CodedInputStream in, int max) throws IOException {
        int number = in.readUInt32();
        if (number < 0 || number > max) {
            throw new StoreException.Corrupt("The index has " + number + " where at most " + max + " is allowed");
        }
        return number;
    }

    /** Reads the index one row at a time. */
    static final class Reader {
        private final CodedInputStream in;
        private final Map<ChunkId, Integer> slots = new HashMap<>();
        private final byte[] path = new byte[MAX_PATH_BYTES];
        private int pathLength;
        private byte[] versions = {};

        /** Reads the header. An empty stream is an empty index. */
        Reader(InputStream plain) throws IOException {
            this.in = CodedInputStream.newInstance(plain);
            if (in.isAtEnd()) {
                return;
            }
            if (in.readUInt32() != FORMAT_VERSION) {
                throw new StoreException.Corrupt("The index is not of format " + FORMAT_VERSION);
            }
            for (int left = readBoundedInt(in, JobTickets.MAX_PIECES); left > 0; left--) {
                int slot = readBoundedInt(in, JobTickets.MAX_PIECES - 1);
                slots.put(ChunkId.of(in.readRawBytes(ChunkId.BYTES)), slot);
            }
        }

        Map<ChunkId, Integer> slots() {
            return slots;
        }

        /** Moves to the next row; false at the end. */
        boolean next() throws IOException {
            in.resetSizeCounter(); // protobuf would otherwise stop at 2 GiB
            if (in.isAtEnd()) {
                return false;
            }
            int shared = readBoundedInt(in, pathLength);
            byte[] rest = in.readRawBytes(readBoundedInt(in, MAX_PATH_BYTES - shared));
            System.arraycopy(rest, 0, path, shared, rest.length);
            pathLength = shared + rest.length;
            versions = in.readRawBytes(readBoundedInt(in, MAX_VERSIONS_BYTES));
            return true;
        }

        byte[] path() {
            return Arrays.copyOf(path, pathLength);
        }

        /** Returns the current row's encoded versions, for {@link FileVersion#parse}. */
        byte[] versions() {
            return versions;
        }
    }

    /** Writes rows, which must come in order. */
    static final class Writer {
        private final CodedOutputStream out;
        private final byte[] scratch = new byte[MAX_VERSIONS_BYTES];
        private byte[] previousPath = {};

        Writer(OutputStream plain, Map<ChunkId, Integer> slots) throws IOException {
            this.out = CodedOutputStream.newInstance(plain);
            out.writeUInt32NoTag(FORMAT_VERSION);
            out.writeUInt32NoTag(slots.size());
            for (Map.Entry<ChunkId, Integer> slot : slots.entrySet()) {
                out.writeUInt32NoTag(slot.getValue());
                out.writeRawBytes(slot.getKey().bytes());
            }
        }

        /** Writes a row, omitting versions that are in no piece. Writes nothing if no version remains. */
        void writeRow(byte[] path, List<FileVersion> versions) throws IOException {
            CodedOutputStream row = CodedOutputStream.newInstance(scratch);
            for (FileVersion version : versions) {
                if (!version.slots().isEmpty()) {
                    version.write(row);
                }
            }
            if (row.getTotalBytesWritten() == 0) {
                return;
            }
            int shared = Math.max(0, Arrays.mismatch(previousPath, path));
            out.writeUInt32NoTag(shared);
            out.writeUInt32NoTag(path.length - shared);
            out.writeRawBytes(path, shared, path.length - shared);
            out.writeUInt32NoTag(row.getTotalBytesWritten());
            out.writeRawBytes(scratch, 0, row.getTotalBytesWritten());
            previousPath = path;
        }

        void flush() throws IOException {
            out.flush();
        }
    }
}
