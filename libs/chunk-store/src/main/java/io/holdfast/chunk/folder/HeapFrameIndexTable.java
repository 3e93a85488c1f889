package io.holdfast.chunk.folder;

import java.util.Arrays;

/**
 * An append-only chained hash table of frames in the heap, for packs that are too new or too few for a file. Each slot takes 52
 * bytes, and capacity doubles when full. Rows with the same low hash bits are chained, newest first.
 */
final class HeapFrameIndexTable implements FrameIndexTable {
    /** Includes unused capacity. */
    static final int MOST_BYTES_EACH = 104;

    private static final int FIRST_ROOM = 64;

    private final long salt;
    private long[] keys = new long[4 * FIRST_ROOM];

    /** The pack, offset and shape of each row. */
    private int[] rest = new int[3 * FIRST_ROOM];

    /** The hash chains, as row indexes plus one, so that 0 ends a chain. */
    private int[] heads = new int[FIRST_ROOM];

    private int[] next = new int[FIRST_ROOM];
    private int size;

    HeapFrameIndexTable(long salt) {
        this.salt = salt;
    }

    synchronized void add(Row row) {
        if (size == next.length) {
            keys = Arrays.copyOf(keys, 8 * size);
            rest = Arrays.copyOf(rest, 6 * size);
            heads = new int[2 * size];
            next = new int[2 * size];
            for (int place = 0; place < size; place++) {
                link(place);
            }
        }
        keys[4 * size] = row.key().a();
        keys[4 * size + 1] = row.key().b();
        keys[4 * size + 2] = row.key().c();
        keys[4 * size + 3] = row.key().d();
        rest[3 * size] = row.pack();
        rest[3 * size + 1] = row.offset();
        rest[3 * size + 2] = row.shape();
        link(size++);
    }

    private void link(int place) {
        Row row = row(place);
        if (!row.damaged()) {
            int chain = chain(row.key());
            next[place] = heads[chain];
            heads[chain] = place + 1;
        }
    }

    private int chain(IdWords key) {
        return (int) (key.hash(salt) >>> 32) & heads.length - 1;
    }

    private IdWords key(int place) {
        int at = 4 * place;
        return new IdWords(keys[at], keys[at + 1], keys[at + 2], keys[at + 3]);
    }

    @Override
    public synchronized int size() {
        return size;
    }

    @Override
    public synchronized Row row(int place) {
        return new Row(key(place), rest[3 * place], rest[3 * place + 1], rest[3 * place + 2]);
    }

    @Override
    public synchronized int find(IdWords key, int end) {
        int place = heads[chain(key)] - 1;
        while (place >= end || place >= 0 && !key(place).equals(key)) {
            place = next[place] - 1;
        }
        return place;
    }
}
