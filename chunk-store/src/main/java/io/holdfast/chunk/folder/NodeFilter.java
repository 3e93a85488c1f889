package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.folder.FrameTable.IdWords;
import io.holdfast.chunk.folder.FrameTable.Row;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;

/**
 * Says of most ids that they are no NODE of a store, and knows nothing of its chunks: a Bloom filter of 8 MiB, with the three bits of
 * an id in one word. One that is too full, or has not read the index yet, says so of fewer. Thread-safe.
 */
final class NodeFilter {
    private static final int WORD_BITS = 20;

    /** Fewer rows are read by whoever asks first. */
    private static final int WORTH_A_THREAD = 1 << 16;

    private final AtomicLongArray words = new AtomicLongArray(1 << WORD_BITS);
    private final long salt = new SecureRandom().nextLong();
    private volatile boolean complete;

    /** Takes in the rows that the index had when this was made. Later ones must be {@linkplain #add added}. */
    void read(int count, IntFunction<Row> rows) {
        Runnable all =
                () -> {
                    try {
                        for (int number = 0; number < count; number++) {
                            add(rows.apply(number));
                        }
                        complete = true;
                    } catch (UncheckedIOException | IllegalStateException e) {
                        // The store is closed, or its index has failed, which it tells itself.
                    }
                };
        if (count < WORTH_A_THREAD) {
            all.run();
        } else {
            Thread.ofPlatform().daemon().name("node-filter").start(all);
        }
    }

    void add(Row row) {
        if (row.kind() == FrameKind.NODE) {
            long hash = row.key().hash(salt);
            words.accumulateAndGet(word(hash), bits(hash), (old, more) -> old | more);
        }
    }

    boolean mayHave(IdWords key) {
        long hash = key.hash(salt);
        return !complete || (bits(hash) & ~words.get(word(hash))) == 0;
    }

    private static int word(long hash) {
        return (int) (hash >>> Long.SIZE - WORD_BITS);
    }

    /** A shift takes the lowest six bits of its distance. */
    private static long bits(long hash) {
        return 1L << (hash >>> 26) | 1L << (hash >>> 32) | 1L << (hash >>> 38);
    }
}
