package io.holdfast.chunk;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A cheap, injective encoding of a folder's entries, whose fingerprint lets a backup detect an unchanged folder without building
 * its manifest nodes. Never stored. References are encoded by id, which determines the key. Starts with eight 0xFF bytes.
 */
public final class FolderEntryEncoding {
    private static final int MAX_BYTES = 1 << 20;

    private long[] numbers = new long[64];
    private int count = 2;
    private byte[] bytes = new byte[256];
    private int length;

    private FolderEntryEncoding() {}

    /** Encodes a folder's entries; empty if the encoding would be much larger than 1 MiB. */
    public static Optional<byte[]> of(List<ManifestEntry> entries) {
        FolderEntryEncoding encoding = new FolderEntryEncoding();
        for (ManifestEntry entry : entries) {
            if (encoding.size() + (long) ChunkId.BYTES * entry.content().size() > MAX_BYTES) {
                return Optional.empty();
            }
            encoding.add(entry);
        }
        return Optional.of(encoding.toByteArray());
    }

    private void add(ManifestEntry entry) {
        add(entry.name());
        add(ManifestWriter.storedType(entry.type()).getNumber());
        add(entry.attributes());
        add(entry.size());
        add(entry.linkTarget());
        add(entry.hardlink());
        add(entry.device());
        add(entry.offset());
        add(entry.digest());
        add(entry.holes().size());
        for (int i = 0; i < entry.holes().size(); i++) {
            add(entry.holes().get(i).offset());
            add(entry.holes().get(i).length());
        }
        add(entry.content().size());
        for (Reference chunk : entry.content()) {
            add(chunk.id().bytes());
            if (entry.content().size() > 1) {
                add(chunk.length());
            }
        }
        if (entry.subtree().isPresent()) { // the type implies its presence
            add(entry.subtree().get().id().bytes());
        }
    }

    private void add(FileAttributes attributes) {
        add(attributes.mode());
        add(attributes.uid());
        add(attributes.gid());
        add(attributes.user().getBytes(StandardCharsets.UTF_8));
        add(attributes.group().getBytes(StandardCharsets.UTF_8));
        add(attributes.modified().seconds());
        add(attributes.modified().nanos());
        add(attributes.flags());
        int xattrs = attributes.xattrs().size();
        add(xattrs);
        if (xattrs > 0) {
            for (Map.Entry<String, byte[]> xattr : attributes.xattrs().entrySet()) {
                add(xattr.getKey().getBytes(StandardCharsets.ISO_8859_1));
                add(xattr.getValue());
            }
        }
    }

    private void add(long number) {
        if (count == numbers.length) {
            numbers = Arrays.copyOf(numbers, 2 * count);
        }
        numbers[count++] = number;
    }

    private void add(byte[] more) {
        add(more.length);
        if (length + more.length > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * length + more.length);
        }
        System.arraycopy(more, 0, bytes, length, more.length);
        length += more.length;
    }

    private int size() {
        return Long.BYTES * count + length;
    }

    private byte[] toByteArray() {
        numbers[0] = -1;
        numbers[1] = count;
        ByteBuffer all = ByteBuffer.allocate(size());
        all.asLongBuffer().put(numbers, 0, count);
        return all.put(Long.BYTES * count, bytes, 0, length).array();
    }
}
