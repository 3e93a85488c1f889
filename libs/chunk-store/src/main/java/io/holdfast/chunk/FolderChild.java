package io.holdfast.chunk;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.chunk.proto.v2.Part;
import java.util.ArrayList;
import java.util.List;

/**
 * A frame directly below a folder's node: a subfolder, a part of a large folder, or a chunk of a file. Only a hint for reading
 * ahead, so its entry is not validated.
 *
 * @param name of the entry; for a part, of its first entry
 * @param dataBytes about how many plain bytes a chunk has; 0 for a node
 */
@SuppressWarnings("ArrayRecordComponent") // names are bytes
public record FolderChild(byte[] name, Reference reference, int dataBytes) {
    /** Lists a node's children in name order, with the chunks of files of up to {@code maxFileBytes}. */
    static List<FolderChild> of(Node node, ManifestChildRefs children, int maxFileBytes)
            throws StoreException.Corrupt {
        List<FolderChild> found = new ArrayList<>();
        for (Part part : node.getDirectoryIndex().getPartsList()) {
            found.add(of(part.getFirstName(), children, part.getNode(), 0));
        }
        int lastChunk = -1;
        for (Entry entry : node.getDirectory().getEntriesList()) {
            if (entry.getType() == Entry.Type.DIRECTORY && entry.hasSubtree()) {
                found.add(of(entry.getName(), children, entry.getSubtree(), 0));
            } else if (entry.getSize() > 0
                    && entry.getSize() <= maxFileBytes
                    && entry.getContentCount() <= ManifestWriter.Limits.DEFAULT.inlineChunks()) {
                for (int chunk : entry.getContentList()) {
                    if (chunk != lastChunk) { // the files of a bundle share one
                        int bytes = Math.ceilDiv((int) entry.getSize(), entry.getContentCount());
                        found.add(of(ByteString.EMPTY, children, chunk, bytes));
                    }
                    lastChunk = chunk;
                }
            }
        }
        return found;
    }

    private static FolderChild of(
            ByteString name, ManifestChildRefs children, int number, int dataBytes)
            throws StoreException.Corrupt {
        return new FolderChild(
                name.toByteArray(), children.get(children.checkIndex(number)), dataBytes);
    }
}
