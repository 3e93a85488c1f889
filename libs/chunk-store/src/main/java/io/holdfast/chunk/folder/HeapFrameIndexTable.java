package io.holdfast.chunk.folder;

import java.util.Arrays;

/**
 * An append-only chained hash table of frames in the heap, for packs that are too new or too few for a file. Each slot takes 52
 * bytes, and capacity doubles when full. Rows with the same low hash bits are chained, newest first.
 */
final class HeapFrameIndexTable implements FrameIndexTable {
    /** Includes unused capacity. */
    static final int MAX_BYTES_PER_ROW = 104;

    private static final int INITIAL_CAPACITY = 64;

    private final long salt;
    private long[] keys = new long[4 * INITIAL_CAPACITY];

    /** The pack, offset and shape of each row. */
    private int[] locations = new int[3 * INITIAL_CAPACITY];

    /** The hash chains, as row indexes plus one, so that 0 ends a chain. */
    private int[] chainHeads = new int[INITIAL_CAPACITY];

    private int[] nextInChain = new int[INITIAL_CAPACITY];
    private int size;

    HeapFrameIndexTable(long salt) {
        this.salt = salt;
    }

    synchronized void add(Row row) {
        if (size == nextInChain.length) {
            keys = Arrays.copyOf(keys, 8 * size);
            locations = Arrays.copyOf(locations, 6 * size);
            chainHeads = new int[2 * size];
            nextInChain = new int[2 * size];
            for (int rowIndex = 0; rowIndex < size; rowIndex++) {
                link(rowIndex);
            }
        }
        keys[4 * size] = row.key().a();
        keys[4 * size + 1] = row.key().b();
        keys[4 * size + 2] = row.key().c();
        keys[4 * size + 3] = row.key().d();
        locations[3 * size] = row.pack();
        locations[3 * size + 1] = row.offset();
        locations[3 * size + 2] = row.shape();
        link(size++);
    }

    private void link(int rowIndex) {
        Row row = row(rowIndex);
        if (!row.damaged()) {
            int chain = chainOf(row.key());
            nextInChain[rowIndex] = chainHeads[chain];
            chainHeads[chain] = rowIndex + 1;
        }
    }

    private int chainOf(IdWords key) {
        return (int) (key.hash(salt) >>> 32) & chainHeads.length - 1;
    }

    private IdWords key(int rowIndex) {
        int at = 4 * rowIndex;
        return new IdWords(keys[at], keys[at + 1], keys[at + 2], keys[at + 3]);
    }

    @Override
    public synchronized int size() {
        return size;
    }

    @Override
    public synchronized Row row(int rowIndex) {
        return new Row(
                key(rowIndex), locations[3 * rowIndex], locations[3 * rowIndex + 1], locations[3 * rowIndex + 2]);
    }

    @Override
    public synchronized int find(IdWords key, int end) {
        int rowIndex = chainHeads[chainOf(key)] - 1;
        while (rowIndex >= end || rowIndex >= 0 && !key(rowIndex).equals(key)) {
            rowIndex = nextInChain[rowIndex] - 1;
        }
        return rowIndex;
    }
}
