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
 * {@link #MOST}. Not thread-safe.
 *
 * <p>A client controls its manifest and how many sessions read it. So a process builds at most two sets at a time (one per client),
 * and first evicts the largest others until half as many entries remain. Evicted sets are recomputed on demand.
 */
final class AbsentFrameSet {
    private static final int MOST = 8 << 20;
    private static final Semaphore FINDING = new Semaphore(2, true);
    private static final Map<AbsentFrameSet, long[]> KEPT = new WeakHashMap<>();

    private final MessageDigest sha256 = Frame.sha256();
    private final byte[] salt = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    private final ClientVisibleFrames.Frames frames;
    private final FrameSet parents;
    private final int most;

    /** @param parents the frames whose children are checked; read on the first lookup */
    AbsentFrameSet(ClientVisibleFrames.Frames frames, FrameSet parents) {
        this(frames, parents, MOST);
    }

    AbsentFrameSet(ClientVisibleFrames.Frames frames, FrameSet parents, int most) {
        this.frames = frames;
        this.parents = parents;
        this.most = most;
    }

    private long[] hashes() throws IOException {
        synchronized (KEPT) {
            long[] kept = KEPT.get(this);
            if (kept != null) {
                return kept;
            }
        }
        FINDING.acquireUninterruptibly();
        try {
            makeRoom();
            long[] hashes = find();
            synchronized (KEPT) {
                KEPT.put(this, hashes);
            }
            return hashes;
        } finally {
            FINDING.release();
        }
    }

    private void makeRoom() {
        synchronized (KEPT) {
            long left = most / 2;
            for (long[] kept :
                    KEPT.values().stream()
                            .sorted(Comparator.comparingInt(one -> one.length))
                            .toList()) {
                left -= kept.length;
                if (left < 0) {
                    KEPT.values().remove(kept);
                }
            }
        }
    }

    private long[] find() throws IOException {
        MarkQueue waiting = new MarkQueue();
        parents.forEach(number -> {
            if (frames.kind(number) != FrameKind.DATA) {
                waiting.add(number);
            }
        });
        LongStream.Builder found = LongStream.builder();
        int count = 0;
        while (!waiting.isEmpty() && count < most) {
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
