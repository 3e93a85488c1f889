package io.holdfast.chunk.folder;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Reads NODE frames so that a walk takes one seek for a megabyte of a pack, and not one for each node. Linux reads ahead, but a walk
 * goes backwards, or in any order that a client has chosen. So a read that has taken as long as a seek brings the megabyte around
 * it into the page cache, which takes about as long again. From flash and from memory nothing more is read. Thread-safe.
 *
 * @param clock in nanoseconds
 */
record NodeReadAhead(Packs packs, LongSupplier clock) {
    static final int WINDOW_BYTES = 1 << 20;

    private static final long SEEK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** Where bytes of packs come from. */
    interface Packs {
        /** As {@link PackBackend#read(int, long, byte[])}; of a pack that ends too early, all that it has is read first. */
        void read(int pack, long offset, byte[] target) throws IOException;
    }

    /** Fills {@code target} from {@code offset} on. */
    void read(int pack, long offset, byte[] target) throws IOException {
        long began = clock.getAsLong();
        packs.read(pack, offset, target);
        if (clock.getAsLong() - began >= SEEK_NANOS && target.length < WINDOW_BYTES) {
            try {
                packs.read(pack, offset - offset % WINDOW_BYTES, new byte[WINDOW_BYTES]);
            } catch (IOException e) {
                // The pack's end, or damage that whoever needs those bytes will be told of.
            }
        }
    }
}
