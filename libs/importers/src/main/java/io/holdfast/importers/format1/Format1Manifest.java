package io.holdfast.importers.format1;

import com.google.protobuf.ByteString;
import io.holdfast.agent.stream.BlockInputStream;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.importers.EntrySink;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Walks the manifest of one backup, and gives its entries to a sink. */
final class Format1Manifest {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");

    private final Format1Packs packs;
    private final Format1Packs.Decoder decoder;
    private final EntrySink sink;
    private final Map<Long, ByteString> hardLinkTargets = new HashMap<>();

    Format1Manifest(Format1Packs packs, Format1Packs.Decoder decoder, EntrySink sink) {
        this.packs = packs;
        this.decoder = decoder;
        this.sink = sink;
    }

    void walk(ByteString header, String source) throws IOException {
        ByteString path = ByteString.copyFromUtf8(source);
        ByteString root;
        try {
            root = packs.readPieceBody(header).bytes(4);
        } catch (IOException e) {
            throw unreadable(path, e);
        }
        // The root is a directory with one nameless entry: the source itself.
        emitEntry(path, readNode(path, root).message(2).message(1));
    }

    private void walkDirectory(ByteString path, ByteString id) throws IOException {
        Format1Message node = readNode(path, id);
        ByteString prefix = path.endsWith(SLASH) ? path : path.concat(SLASH);
        for (Format1Message entry : node.message(2).messages(1)) {
            emitEntry(prefix.concat(entry.bytes(1)), entry);
        }
        for (Format1Message part : node.message(3).messages(1)) {
            walkDirectory(path, part.bytes(1));
        }
    }

    private void emitEntry(ByteString path, Format1Message entry) throws IOException {
        byte[] name = path.toByteArray();
        ByteString first = entry.number(11) == 0 ? null : hardLinkTargets.putIfAbsent(entry.number(11), path);
        if (first != null) {
            sink.hardLink(name, first.toByteArray());
            return;
        }
        switch ((int) entry.number(2)) {
            case 1 -> sink.file(name, attributes(entry), new Content(path, entry));
            case 2 -> {
                sink.folder(name, attributes(entry));
                walkDirectory(path, entry.bytes(15));
            }
            case 3 -> emitSpecial(name, ManifestEntry.Type.SYMLINK, entry);
            case 4 -> emitSpecial(name, ManifestEntry.Type.FIFO, entry);
            case 5 -> emitSpecial(name, ManifestEntry.Type.SOCKET, entry);
            case 6 -> emitSpecial(name, ManifestEntry.Type.CHARACTER_DEVICE, entry);
            case 7 -> emitSpecial(name, ManifestEntry.Type.BLOCK_DEVICE, entry);
            default -> sink.skipped(name, "its type is unknown");
        }
    }

    private void emitSpecial(byte[] path, ManifestEntry.Type type, Format1Message entry) throws IOException {
        sink.special(path, type, attributes(entry), entry.bytes(10).toByteArray(), entry.number(12));
    }

    private static FileAttributes attributes(Format1Message entry) throws IOException {
        SortedMap<String, byte[]> xattrs = new TreeMap<>();
        entry.messages(13)
                .forEach(xattr -> xattrs.put(xattr.text(1), xattr.bytes(2).toByteArray()));
        return new FileAttributes(
                (int) entry.number(3),
                (int) entry.number(4),
                (int) entry.number(5),
                entry.text(6),
                entry.text(7),
                Timestamp.ofNanos(entry.sint64(8)),
                0,
                xattrs);
    }

    private Format1Message readNode(ByteString path, ByteString id) throws IOException {
        return Format1Message.parseVersioned(readFrame(path, id));
    }

    private ByteString readFrame(ByteString path, ByteString id) throws IOException {
        try {
            return packs.read(id, decoder);
        } catch (IOException e) {
            throw unreadable(path, e);
        }
    }

    private static IOException unreadable(ByteString path, IOException cause) {
        return new IOException(
                "Cannot read %s: %s. If another node has an intact store, put its folder into nodes/ and import again."
                        .formatted(path.toStringUtf8(), cause.getMessage()),
                cause);
    }

    /** A file's content, with one chunk in memory. Format 1 stored holes as zeros. */
    private final class Content extends BlockInputStream {
        private final ByteString path;
        private final Deque<ByteString> nodes = new ArrayDeque<>();
        private ByteString ids;
        private long remaining;

        Content(ByteString path, Format1Message entry) {
            this.path = path;
            remaining = entry.number(9);
            ids = entry.bytes(14);
            if (entry.has(15)) {
                nodes.push(entry.bytes(15));
            }
        }

        @Override
        protected byte[] nextBlock() throws IOException {
            byte[] chunk = END;
            while (chunk.length == 0) {
                if (ids.size() >= 32) {
                    chunk = readFrame(path, ids.substring(0, 32)).toByteArray();
                    ids = ids.substring(32);
                    remaining -= chunk.length;
                } else if (!nodes.isEmpty()) {
                    Format1Message node = readNode(path, nodes.pop());
                    ids = node.message(4).bytes(1);
                    node.message(5).messages(1).reversed().forEach(part -> nodes.push(part.bytes(1)));
                } else if (remaining != 0) {
                    throw unreadable(path, new IOException("its chunks do not add up to its size"));
                } else {
                    return END;
                }
            }
            return chunk;
        }
    }
}
