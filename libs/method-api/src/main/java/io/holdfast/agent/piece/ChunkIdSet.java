package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import java.util.Arrays;

/**
 * The chunk ids that a job has seen recently: an open-addressing set of at most 8 MB, cleared when full. A forgotten id only
 * costs a lookup at the storage, which knows what the job has sent. Thread-safe.
 */
final class ChunkIdSet {
    static final int MAX_IDS = 1 << 17;

    private byte[] slots = new byte[1024 * ChunkId.BYTES];
    private int capacity = 1024;
    private int size;

    /** Adds an id, and returns true if it was absent. The all-zero id marks a free slot, so it is never stored. */
    synchronized boolean add(ChunkId id) {
        if (size == MAX_IDS) {
            Arrays.fill(slots, (byte) 0);
            size = 0;
        } else if (size * 2 >= capacity) {
            grow();
        }
        byte[] bytes = id.bytes();
        int at = findFreeSlot(slots, capacity, bytes, id.prefix());
        if (at < 0) {
            return false;
        }
        System.arraycopy(bytes, 0, slots, at, ChunkId.BYTES);
        size++;
        return true;
    }

    private void grow() {
        int next = capacity * 2;
        byte[] larger = new byte[Math.multiplyExact(next, ChunkId.BYTES)];
        for (int i = 0; i < slots.length; i += ChunkId.BYTES) {
            if (isFree(slots, i)) {
                continue;
            }
            byte[] bytes = Arrays.copyOfRange(slots, i, i + ChunkId.BYTES);
            int at = findFreeSlot(larger, next, bytes, ChunkId.of(bytes).prefix());
            System.arraycopy(bytes, 0, larger, at, ChunkId.BYTES);
        }
        slots = larger;
        capacity = next;
    }

    /** Returns the offset of a free slot for the id, or -1 if the id is present. */
    private static int findFreeSlot(byte[] slots, int capacity, byte[] bytes, long prefix) {
        int slot = (int) prefix & capacity - 1;
        while (true) {
            int at = slot * ChunkId.BYTES;
            if (isFree(slots, at)) {
                return at;
            }
            if (Arrays.equals(slots, at, at + ChunkId.BYTES, bytes, 0, ChunkId.BYTES)) {
                return -1;
            }
            slot = slot + 1 & capacity - 1;
        }
    }

    private static boolean isFree(byte[] slots, int at) {
        for (int i = 0; i < ChunkId.BYTES; i++) {
            if (slots[at + i] != 0) {
                return false;
            }
        }
        return true;
    }
}
