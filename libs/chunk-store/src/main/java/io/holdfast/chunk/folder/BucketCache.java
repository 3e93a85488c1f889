package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;

/**
 * A 48 MiB in-memory cache of object ranges. A small frame costs one small request; sequential reads trigger read-ahead with a few
 * large parallel requests. Requests run on their own threads, so interrupting a reader cancels none. Thread-safe.
 */
final class BucketCache {
    /** The request size for sequential reads. */
    static final int SPAN_BYTES = 4 << 20;

    /** The minimum request size, and the unit of caching. */
    static final int BLOCK_BYTES = 256 << 10;

    private static final int BLOCKS_PER_SPAN = SPAN_BYTES / BLOCK_BYTES;
    private static final int READ_AHEAD_SPANS = 2;
    private static final int MAX_BLOCKS = 192;
    private static final int MAX_READ_AHEAD_REQUESTS = 6;

    private record Block(ObjectVersion object, long number) {}

    private final PackLocationMapStore.Work<Bucket> bucket;
    private final Semaphore readAheadPermits = new Semaphore(MAX_READ_AHEAD_REQUESTS);
    private final Map<Block, CompletableFuture<byte[]>> blocks =
            new LinkedHashMap<>(16, 0.75f, true);

    BucketCache(PackLocationMapStore.Work<Bucket> bucket) {
        this.bucket = bucket;
    }

    /**
     * Copies {@code length} bytes of an object into {@code target}.
     *
     * @param objectBytes how long the object should be
     * @param readAhead false for random access
     * @throws EOFException when it ends before these bytes do
     */
    void read(
            ObjectVersion object,
            long objectBytes,
            long offset,
            byte[] target,
            int at,
            int length,
            boolean readAhead)
            throws IOException {
        long first = offset / BLOCK_BYTES;
        long end = Math.ceilDiv(offset + length, BLOCK_BYTES);
        int done = 0;
        for (CompletableFuture<byte[]> pending :
                requestWithReadAhead(object, objectBytes, first, end, readAhead)) {
            byte[] block = await(pending);
            int from = (int) ((offset + done) % BLOCK_BYTES);
            int some = Math.min(length - done, BLOCK_BYTES - from);
            if (block.length < from + some) {
                throw new EOFException("is cut short in the bucket: " + object.key());
            }
            System.arraycopy(block, from, target, at + done, some);
            done += some;
        }
    }

    private synchronized List<CompletableFuture<byte[]>> requestWithReadAhead(
            ObjectVersion object, long objectBytes, long first, long end, boolean readAhead) {
        long all = Math.ceilDiv(objectBytes, BLOCK_BYTES);
        boolean sequential =
                readAhead && isCached(object, first - 1) && isCached(object, first - 2);
        long spanEnd = Math.min(all, Math.ceilDiv(end, BLOCKS_PER_SPAN) * BLOCKS_PER_SPAN);
        List<CompletableFuture<byte[]>> wanted =
                requestBlocks(object, first, sequential ? Math.max(end, spanEnd) : end);
        for (int i = 0; sequential && i < READ_AHEAD_SPANS; i++) {
            long from = spanEnd + (long) i * BLOCKS_PER_SPAN;
            if (from < all && !isCached(object, from) && readAheadPermits.tryAcquire()) {
                var _ =
                        requestBlocks(object, from, Math.min(all, from + BLOCKS_PER_SPAN))
                                .getFirst()
                                .whenComplete((_, _) -> readAheadPermits.release());
            }
        }
        while (blocks.size() > MAX_BLOCKS) {
            blocks.remove(blocks.keySet().iterator().next());
        }
        return wanted.subList(0, (int) (end - first));
    }

    private boolean isCached(ObjectVersion object, long number) {
        return blocks.containsKey(new Block(object, number));
    }

    /** Returns a future per block, starting one request for each run of uncached blocks. */
    private List<CompletableFuture<byte[]>> requestBlocks(
            ObjectVersion object, long first, long end) {
        List<CompletableFuture<byte[]>> wanted = new ArrayList<>();
        for (long number = first; number < end; ) {
            List<CompletableFuture<byte[]>> run = new ArrayList<>();
            long start = number;
            for (;
                    number < end && run.size() < BLOCKS_PER_SPAN && !isCached(object, number);
                    number++) {
                run.add(new CompletableFuture<>());
                blocks.put(new Block(object, number), run.getLast());
            }
            if (run.isEmpty()) {
                wanted.add(blocks.get(new Block(object, number++)));
            } else {
                wanted.addAll(run);
                Thread.ofVirtual().name("bucket-read").start(() -> fetch(object, start, run));
            }
        }
        return wanted;
    }

    private void fetch(ObjectVersion object, long first, List<CompletableFuture<byte[]>> run) {
        try {
            byte[] bytes =
                    bucket.run()
                            .read(
                                    object.key(),
                                    object.version(),
                                    first * BLOCK_BYTES,
                                    run.size() * BLOCK_BYTES);
            for (int i = 0; i < run.size(); i++) {
                int from = Math.min(bytes.length, i * BLOCK_BYTES);
                int to = Math.min(bytes.length, from + BLOCK_BYTES);
                run.get(i).complete(Arrays.copyOfRange(bytes, from, to));
            }
        } catch (IOException | RuntimeException | Error e) {
            synchronized (this) {
                for (int i = 0; i < run.size(); i++) {
                    blocks.remove(new Block(object, first + i));
                }
            }
            run.forEach(block -> block.completeExceptionally(e));
        }
    }

    private static byte[] await(CompletableFuture<byte[]> block) throws IOException {
        try {
            return block.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }

    synchronized void clear() {
        blocks.clear();
    }
}
