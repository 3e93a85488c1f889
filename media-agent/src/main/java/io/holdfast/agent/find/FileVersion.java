package io.holdfast.agent.find;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.transport.auth.JobTickets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One version of a path, shared by one or more pieces. Files are the same version if content, mtime and mode match; for
 * folders, all descendants must match too.
 *
 * @param contentId see {@link ManifestEntry#contentId}; 0 for a folder
 * @param node a folder's manifest node; otherwise null
 * @param slots the {@link FileNameIndexFormat} slots of the pieces with this version; mutated during a merge
 */
record FileVersion(
        ManifestEntry.Type type,
        int mode,
        long size,
        long mtimeMicros,
        long contentId,
        @Nullable ChunkId node,
        BitSet slots) {
    /** A type is encoded as its index in this list. */
    private static final List<ManifestEntry.Type> TYPES = List.of(
            ManifestEntry.Type.FILE,
            ManifestEntry.Type.DIRECTORY,
            ManifestEntry.Type.SYMLINK,
            ManifestEntry.Type.FIFO,
            ManifestEntry.Type.SOCKET,
            ManifestEntry.Type.CHARACTER_DEVICE,
            ManifestEntry.Type.BLOCK_DEVICE);

    /** Returns the entry's version, with no slots set. */
    static FileVersion of(ManifestEntry entry) {
        return new FileVersion(
                entry.type(),
                entry.attributes().mode(),
                entry.size(),
                entry.attributes().modified().micros(),
                entry.subtree().isPresent() ? 0 : entry.contentId(),
                entry.subtree().map(Reference::id).orElse(null),
                new BitSet());
    }

    boolean isSame(FileVersion other) {
        return mtimeMicros == other.mtimeMicros
                && size == other.size
                && contentId == other.contentId
                && mode == other.mode
                && type == other.type
                && Objects.equals(node, other.node);
    }

    void write(CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(TYPES.indexOf(type));
        out.writeUInt32NoTag(mode);
        out.writeUInt64NoTag(size);
        out.writeSInt64NoTag(mtimeMicros);
        out.writeFixed64NoTag(contentId);
        if (node != null) {
            out.writeRawBytes(node.bytes());
        }
        int from = slots.nextSetBit(0);
        while (from >= 0) {
            int end = slots.nextClearBit(from);
            out.writeUInt32NoTag(end);
            out.writeUInt32NoTag(from);
            from = slots.nextSetBit(end);
        }
        out.writeUInt32NoTag(0);
    }

    /** Reads all versions of one path. */
    static List<FileVersion> parse(byte[] bytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        List<FileVersion> versions = new ArrayList<>(2);
        while (!in.isAtEnd()) {
            ManifestEntry.Type type = TYPES.get(FileNameIndexFormat.readBoundedInt(in, TYPES.size() - 1));
            FileVersion version = new FileVersion(
                    type,
                    in.readUInt32(),
                    in.readUInt64(),
                    in.readSInt64(),
                    in.readFixed64(),
                    type == ManifestEntry.Type.DIRECTORY ? ChunkId.of(in.readRawBytes(ChunkId.BYTES)) : null,
                    new BitSet());
            int end;
            while ((end = FileNameIndexFormat.readBoundedInt(in, JobTickets.MAX_PIECES)) > 0) {
                version.slots.set(FileNameIndexFormat.readBoundedInt(in, end), end);
            }
            versions.add(version);
        }
        return versions;
    }
}
