package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.chunk.proto.v2.Part;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Lists the frames directly below a folder's node, as hints for reading ahead. It scans the encoding instead of parsing it, because
 * the walk parses and validates the node later, and most entries are of no interest here.
 */
public final class FolderOutline {
    /**
     * A subfolder, a part of a large folder, or a chunk of a file.
     *
     * @param name of the subfolder, or of the part's first entry; empty for a chunk
     * @param dataBytes about how many plain bytes a chunk has; 0 for a node
     */
    @SuppressWarnings("ArrayRecordComponent") // names are bytes
    public record Child(byte[] name, Reference reference, int dataBytes) {}

    private static final byte[] NO_NAME = {};

    private final byte[] plain;
    private final CodedInputStream in;
    private final ManifestChildRefs refs;
    private final int maxFileBytes;
    private final List<Child> children = new ArrayList<>();
    private int lastChunk = -1;

    private FolderOutline(byte[] plain, CodedInputStream in, ManifestChildRefs refs, int maxFileBytes) {
        this.plain = plain;
        this.in = in;
        this.refs = refs;
        this.maxFileBytes = maxFileBytes;
    }

    /**
     * Lists a node's children in name order, with the chunks of files of up to {@code maxFileBytes}.
     *
     * @throws IOException if the node is malformed
     */
    public static List<Child> of(FrameDecoder.Opened node, int maxFileBytes) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(node.plain());
        ByteString keys = ByteString.EMPTY;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = WireFormat.getTagFieldNumber(tag);
            if (field == Node.KEYS_FIELD_NUMBER) {
                keys = in.readBytes();
            } else if (field == Node.DIRECTORY_FIELD_NUMBER || field == Node.DIRECTORY_INDEX_FIELD_NUMBER) {
                ManifestChildRefs refs = new ManifestChildRefs(node.children(), keys);
                return new FolderOutline(node.plain(), in, refs, maxFileBytes)
                        .scanBody(field == Node.DIRECTORY_FIELD_NUMBER);
            } else {
                in.skipField(tag);
            }
        }
        return List.of();
    }

    private List<Child> scanBody(boolean hasEntries) throws IOException {
        var _ = in.pushLimit(in.readRawVarint32());
        while (children.size() < Frame.MAX_CHILDREN && in.readTag() != 0) {
            int outer = in.pushLimit(in.readRawVarint32());
            if (hasEntries) {
                scanEntry();
            } else {
                Part part = Part.parseFrom(in);
                add(part.getFirstName().toByteArray(), part.getNode(), 0);
            }
            in.popLimit(outer);
        }
        return children;
    }

    /** Relies on the order of the fields, as a writer emits them. */
    private void scanEntry() throws IOException {
        int nameFrom = 0;
        int nameTo = 0;
        boolean isFolder = false;
        long size = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = WireFormat.getTagFieldNumber(tag);
            if (field == Entry.NAME_FIELD_NUMBER) {
                int length = in.readRawVarint32();
                nameFrom = in.getTotalBytesRead();
                in.skipRawBytes(length);
                nameTo = in.getTotalBytesRead();
            } else if (field == Entry.TYPE_FIELD_NUMBER) {
                isFolder = in.readEnum() == Entry.Type.DIRECTORY_VALUE;
            } else if (field == Entry.SIZE_FIELD_NUMBER) {
                size = in.readUInt64();
            } else if (field == Entry.SUBTREE_FIELD_NUMBER && isFolder) {
                add(Arrays.copyOfRange(plain, nameFrom, nameTo), in.readUInt32(), 0);
                in.skipRawBytes(in.getBytesUntilLimit());
            } else if (field == Entry.CONTENT_FIELD_NUMBER && size > 0 && size <= maxFileBytes) {
                scanChunks((int) size);
            } else {
                in.skipField(tag);
            }
        }
    }

    private void scanChunks(int fileBytes) throws IOException {
        int outer = in.pushLimit(in.readRawVarint32());
        List<Integer> chunks = new ArrayList<>(1);
        while (!in.isAtEnd() && children.size() + chunks.size() < Frame.MAX_CHILDREN) {
            chunks.add(in.readUInt32());
        }
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outer);
        for (int chunk : chunks) {
            if (chunk != lastChunk) { // the files of a bundle share one
                add(NO_NAME, chunk, Math.ceilDiv(fileBytes, chunks.size()));
            }
            lastChunk = chunk;
        }
    }

    private void add(byte[] name, int number, int dataBytes) throws StoreException.Corrupt {
        children.add(new Child(name, refs.get(refs.checkIndex(number)), dataBytes));
    }
}
