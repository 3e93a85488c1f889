package io.holdfast.chunk;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.UUID;

/**
 * The frames missing from a store that a restore may request, because nodes that it has read refer to them. Each is an eight-byte
 * hash that clients cannot predict; entries beyond 8 MiB are dropped. Not thread-safe, except for {@link #bytes}.
 */
final class RequestableLostFrames {
    private static final int MOST = 1 << 19;

    private final MessageDigest sha256 = Frame.sha256();
    private final byte[] salt = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    private final int most;

    /** An open-addressing hash table, at most half full; 0 marks a free slot. */
    private long[] table = new long[16];

    private int count;

    RequestableLostFrames() {
        this(MOST);
    }

    RequestableLostFrames(int most) {
        this.most = most;
    }

    void add(ChunkId id) {
        if (count == most) {
            return;
        }
        if (2 * count == table.length) {
            long[] old = table;
            table = new long[2 * old.length];
            for (long hash : old) {
                if (hash != 0) {
                    table[place(hash)] = hash;
                }
            }
        }
        long hash = hash(id);
        int place = place(hash);
        count += table[place] == 0 ? 1 : 0;
        table[place] = hash;
    }

    boolean contains(ChunkId id) {
        return count > 0 && table[place(hash(id))] != 0;
    }

    long bytes() {
        return (long) Long.BYTES * table.length;
    }

    /** Returns the slot that holds the hash, or the free slot where it belongs. */
    private int place(long hash) {
        int mask = table.length - 1;
        int place = (int) hash & mask;
        while (table[place] != 0 && table[place] != hash) {
            place = (place + 1) & mask;
        }
        return place;
    }

    private long hash(ChunkId id) {
        sha256.update(salt);
        return ByteBuffer.wrap(sha256.digest(id.bytes())).getLong() | Long.MIN_VALUE;
    }
}
