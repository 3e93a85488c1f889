package io.holdfast.agent.piece;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import org.jspecify.annotations.Nullable;

/** Remembers, in about 1 MB, which of the files that a backup reads look encrypted. Thread-safe. */
public final class EncryptedPaths {
    private static final int EXPECTED_PATHS = 1_000_000;

    private volatile boolean enabled;
    private @Nullable BloomFilter<byte[]> paths;

    EncryptedPaths() {}

    /** Turns inspection on. It is off by default, since a first backup does not need it. */
    public void enable() {
        enabled = true;
    }

    public boolean isEnabled() {
        return enabled;
    }

    /**
     * Records the path if the file looks encrypted.
     *
     * @param path relative to the backup's root
     * @param bytes holds the file's first {@code length} bytes
     */
    public void inspect(byte[] path, byte[] bytes, int length) {
        if (EncryptionHeuristic.looksEncrypted(bytes, length) && !EncryptionHeuristic.isBrotli(path, bytes, length)) {
            add(path);
        }
    }

    private synchronized void add(byte[] path) {
        if (paths == null) {
            paths = BloomFilter.create(Funnels.byteArrayFunnel(), EXPECTED_PATHS);
        }
        paths.put(path);
    }

    /** Whether the path was recorded. False positives occur once there are hundreds of thousands of paths. */
    public synchronized boolean contains(byte[] path) {
        return paths != null && paths.mightContain(path);
    }
}
