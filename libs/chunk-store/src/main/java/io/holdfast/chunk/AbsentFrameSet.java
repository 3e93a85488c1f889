package io.holdfast.chunk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.Semaphore;
import java.util.stream.LongStream;

/**
 * The frames that a walk found referenced but missing, each stored as an eight-byte hash that clients cannot predict. Holds at most
 * {@link #MAX_ENTRIES}. Not thread-safe.
 *
 * <p>A client controls its manifest and how many sessions read it. So a process builds at most two sets at a time (one per client),
 * and first evicts the largest others until half as many entries remain. Evicted sets are recomputed on demand.
 */
final class AbsentFrameSet {
    private static final int MAX_ENTRIES = 8 << 20;
    private static final Semaphore BUILD_PERMITS = new Semaphore(2, true);
    private static final Map<AbsentFrameSet, long[]> CACHE = new WeakHashMap<>();

    private final MessageDigest sha256 = Frame.sha256();
    private final byte[] salt = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    private final ClientVisibleFrames.Frames frames;
    private final FrameSet parents;
    private final int maxEntries;

    /** @param parents the frames whose children are checked; read on the first lookup */
    AbsentFrameSet(ClientVisibleFrames.Frames frames, FrameSet parents) {
        this(frames, parents, MAX_ENTRIES);
    }

    AbsentFrameSet(ClientVisibleFrames.Frames frames, FrameSet parents, int maxEntries) {
        this.frames = frames;
        this.parents = parents;
        this.maxEntries = maxEntries;
    }

    private long[] hashes() throws IOException {
        synchronized (CACHE) {
            long[] cached = CACHE.get(this);
            if (cached != null) {
                return cached;
            }
        }
        BUILD_PERMITS.acquireUninterruptibly();
        try {
            evictLargest();
            long[] hashes = computeHashes();
            synchronized (CACHE) {
                CACHE.put(this, hashes);
            }
            return hashes;
        } finally {
            BUILD_PERMITS.release();
        }
    }

    private void evictLargest() {
        synchronized (CACHE) {
            long left = maxEntries / 2;
            for (long[] cached : CACHE.values().stream()
                    .sorted(Comparator.comparingInt(one -> one.length))
                    .toList()) {
                left -= cached.length;
                if (left < 0) {
                    CACHE.values().remove(cached);
                }
            }
        }
    }

    private long[] computeHashes() throws IOException {
        MarkQueue waiting = new MarkQueue();
        parents.forEach(number -> {
            if (frames.kind(number) != FrameKind.DATA) {
                waiting.add(number);
            }
        });
        LongStream.Builder found = LongStream.builder();
        int count = 0;
        while (!waiting.isEmpty() && count < maxEntries) {
            try {
                for (ChunkId child : frames.children(frames.id(waiting.next()))) {
                    int number = frames.find(child);
                    if (number < 0 || !parents.contains(number)) {
                        found.add(hash(child));
                        count++;
                    }
                }
            } catch (StoreException.Corrupt | StoreException.Missing e) {
                // The damage is reported when the node itself is read.
            }
        }
        long[] hashes = found.build().toArray();
        Arrays.sort(hashes);
        return hashes;
    }

    boolean contains(ChunkId id) throws IOException {
        return Arrays.binarySearch(hashes(), hash(id)) >= 0;
    }

    private long hash(ChunkId id) {
        sha256.update(salt);
        return ByteBuffer.wrap(sha256.digest(id.bytes())).getLong();
    }
}
