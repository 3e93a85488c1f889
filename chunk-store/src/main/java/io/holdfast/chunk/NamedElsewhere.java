package io.holdfast.chunk;

import io.holdfast.chunk.gc.FrameSet;
import io.holdfast.chunk.gc.Waiting;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * Frames that a walk has seen named, and has not found in the store: eight bytes for each, of a hash that no client can foresee. Beyond
 * {@value #MOST} it knows no more. Not thread-safe.
 */
final class NamedElsewhere {
    private static final int MOST = 8 << 20;

    private final MessageDigest sha256 = Frame.sha256();
    private final byte[] salt = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    private final long[] hashes;

    /** Reads each of these frames that has children. */
    NamedElsewhere(ClientView.Frames frames, FrameSet parents) throws IOException {
        Waiting waiting = new Waiting();
        parents.forEach(number -> {
            if (frames.kind(number) != FrameKind.DATA) {
                waiting.add(number);
            }
        });
        LongStream.Builder found = LongStream.builder();
        int count = 0;
        while (!waiting.isEmpty() && count < MOST) {
            try {
                for (ChunkId child : frames.children(frames.id(waiting.next()))) {
                    int number = frames.find(child);
                    if (number < 0 || !parents.contains(number)) {
                        found.add(hash(child));
                        count++;
                    }
                }
            } catch (StoreException.Corrupt | StoreException.Missing e) {
                // Whoever reads that node is told so.
            }
        }
        this.hashes = found.build().toArray();
        Arrays.sort(hashes);
    }

    boolean contains(ChunkId id) {
        return Arrays.binarySearch(hashes, hash(id)) >= 0;
    }

    private long hash(ChunkId id) {
        sha256.update(salt);
        return ByteBuffer.wrap(sha256.digest(id.bytes())).getLong();
    }
}
