package io.holdfast.chaos.fault;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;

/** Injects silent disk corruption: flips one bit of a file, or truncates it. */
public final class FileCorruptor {
    private FileCorruptor() {}

    /**
     * Flips one bit. A second call restores it.
     *
     * @param offset byte, from 0; from the end when negative
     * @param bit 0 (lowest) to 7
     */
    public static void flipBit(Path file, long offset, int bit) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            long at = offset < 0 ? bytes.length() + offset : offset;
            bytes.seek(at);
            int old = bytes.read();
            if (old < 0) {
                throw new IOException(file + " has no byte " + at);
            }
            bytes.seek(at);
            bytes.write(old ^ 1 << bit);
        }
    }

    /** Removes the last {@code bytes}, to simulate an append that a crash interrupted. */
    public static void truncateTail(Path file, long bytes) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.setLength(Math.max(0, open.length() - bytes));
        }
    }
}
