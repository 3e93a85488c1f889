package io.holdfast.chunk.folder;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Read-ahead for NODE frames, so that a walk costs one seek per megabyte instead of one per node. Linux reads ahead only forwards,
 * but walks go backwards or in a client-chosen order. So a read as slow as a seek loads the surrounding megabyte into the page
 * cache, which takes about as long again. Reads from flash or memory trigger nothing. Thread-safe.
 *
 * @param clock in nanoseconds
 */
record ManifestNodeReadAhead(Packs packs, LongSupplier clock) {
    static final int WINDOW_BYTES = 1 << 20;

    private static final long SEEK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** A source of pack bytes. */
    interface Packs {
        /** Like {@link PackBackend#read(int, long, byte[])}. If the pack ends early, reads the available bytes before failing. */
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
                // End of the pack, or damage that a real read of those bytes will report.
            }
        }
    }
}
