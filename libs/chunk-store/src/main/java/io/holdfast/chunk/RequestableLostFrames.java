package io.holdfast.chunk;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.UUID;

/**
 * The frames missing from a store that a restore may request, because nodes that it has read refer to them. Each is an eight-byte
 * hash that clients cannot predict; entries beyond 8 MiB are dropped. Not thread-safe, except for {@link #heapBytes}.
 */
final class RequestableLostFrames {
    private static final int MAX_ENTRIES = 1 << 19;

    private final MessageDigest sha256 = Frame.sha256();
    private final byte[] salt = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    private final int maxEntries;

    /** An open-addressing hash table, at most half full; 0 marks a free slot. */
    private long[] table = new long[16];

    private int count;

    RequestableLostFrames() {
        this(MAX_ENTRIES);
    }

    RequestableLostFrames(int maxEntries) {
        this.maxEntries = maxEntries;
    }

    void add(ChunkId id) {
        if (count == maxEntries) {
            return;
        }
        if (2 * count == table.length) {
            long[] old = table;
            table = new long[2 * old.length];
            for (long hash : old) {
                if (hash != 0) {
                    table[findSlot(hash)] = hash;
                }
            }
        }
        long hash = hash(id);
        int slot = findSlot(hash);
        count += table[slot] == 0 ? 1 : 0;
        table[slot] = hash;
    }

    boolean contains(ChunkId id) {
        return count > 0 && table[findSlot(hash(id))] != 0;
    }

    long heapBytes() {
        return (long) Long.BYTES * table.length;
    }

    /** Returns the slot that holds the hash, or the free slot where it belongs. */
    private int findSlot(long hash) {
        int mask = table.length - 1;
        int slot = (int) hash & mask;
        while (table[slot] != 0 && table[slot] != hash) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    private long hash(ChunkId id) {
        sha256.update(salt);
        return ByteBuffer.wrap(sha256.digest(id.bytes())).getLong() | Long.MIN_VALUE;
    }
}
