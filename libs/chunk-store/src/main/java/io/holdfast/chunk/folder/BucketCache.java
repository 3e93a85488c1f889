package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.folder.PackLocationMap.ObjectVersion;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;

/**
 * A 48 MiB in-memory cache of object ranges. A small frame costs one small request; a reader that knows what it needs makes a
 * {@link Plan}, and sequential reads trigger read-ahead. Requests run on their own threads, so interrupting a reader cancels none. Thread-safe.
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

    /** The most blocks that one reader plans ahead: 16 MiB. */
    private static final int MAX_BLOCKS_PER_PLAN = 64;

    /** For all plans together. Leaves room for other reads. */
    private static final int MAX_UNREAD_BLOCKS = MAX_BLOCKS * 3 / 4;

    /** An HTTP client has 50 connections, and uploads need some. A plan of scattered chunks could take them all. */
    private static final int MAX_REQUESTS = 32;

    private record Block(ObjectVersion object, long number) {}

    private final PackLocationMapStore.Work<Bucket> bucket;
    private final Semaphore requestPermits = new Semaphore(MAX_REQUESTS, true);
    private final Semaphore readAheadPermits = new Semaphore(MAX_READ_AHEAD_REQUESTS);
    private final Map<Block, CompletableFuture<byte[]>> blocks = new LinkedHashMap<>(16, 0.75f, true);

    /** The cached blocks that a {@link Plan} has named, and those of them that nobody has read yet. */
    private final Set<Block> planned = new HashSet<>();

    private final Set<Block> unread = new HashSet<>();

    /** Collects the ranges that a reader will need, and requests adjacent ones together, all at once. For one thread. */
    final class Plan {
        private final Map<ObjectVersion, SortedSet<Long>> numbersByObject = new LinkedHashMap<>();
        private int blockCount;
        private int uncachedCount;

        boolean isFull() {
            synchronized (BucketCache.this) {
                return blockCount >= MAX_BLOCKS_PER_PLAN || unread.size() + uncachedCount >= MAX_UNREAD_BLOCKS;
            }
        }

        void add(ObjectVersion object, long offset, long length) {
            SortedSet<Long> numbers = numbersByObject.computeIfAbsent(object, _ -> new TreeSet<>());
            synchronized (BucketCache.this) {
                for (long n = offset / BLOCK_BYTES; n * BLOCK_BYTES < offset + length; n++) {
                    if (numbers.add(n)) {
                        blockCount++;
                        uncachedCount += isCached(object, n) ? 0 : 1;
                    }
                }
            }
        }

        void start() {
            synchronized (BucketCache.this) {
                numbersByObject.forEach(this::request);
                evict();
            }
        }

        /** Leaves a block to its read if other plans have taken the room since it was added. */
        private boolean reserve(Block block) {
            if (!blocks.containsKey(block)) {
                if (unread.size() >= MAX_UNREAD_BLOCKS) {
                    return false;
                }
                unread.add(block);
            }
            planned.add(block);
            return true;
        }

        private void request(ObjectVersion object, SortedSet<Long> numbers) {
            numbers.removeIf(number -> !reserve(new Block(object, number)));
            long first = -1;
            for (long number : numbers) {
                first = numbers.contains(number - 1) ? first : number;
                if (!numbers.contains(number + 1)) {
                    var _ = requestBlocks(object, first, number + 1);
                }
            }
        }
    }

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
    void read(ObjectVersion object, long objectBytes, long offset, byte[] target, int at, int length, boolean readAhead)
            throws IOException {
        long first = offset / BLOCK_BYTES;
        long end = Math.ceilDiv(offset + length, BLOCK_BYTES);
        int done = 0;
        for (CompletableFuture<byte[]> pending : requestWithReadAhead(object, objectBytes, first, end, readAhead)) {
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
        for (long number = first; number < end; number++) {
            unread.remove(new Block(object, number));
        }
        // A plan knows what comes next, which is often not the rest of the pack.
        boolean sequential = readAhead
                && !planned.contains(new Block(object, first))
                && isCached(object, first - 1)
                && isCached(object, first - 2);
        long spanEnd = Math.min(all, Math.ceilDiv(end, BLOCKS_PER_SPAN) * BLOCKS_PER_SPAN);
        List<CompletableFuture<byte[]>> wanted =
                requestBlocks(object, first, sequential ? Math.max(end, spanEnd) : end);
        for (int i = 0; sequential && i < READ_AHEAD_SPANS; i++) {
            long from = spanEnd + (long) i * BLOCKS_PER_SPAN;
            if (from < all && !isCached(object, from) && readAheadPermits.tryAcquire()) {
                var _ = requestBlocks(object, from, Math.min(all, from + BLOCKS_PER_SPAN))
                        .getFirst()
                        .whenComplete((_, _) -> readAheadPermits.release());
            }
        }
        evict();
        return wanted.subList(0, (int) (end - first));
    }

    /** Spares what a plan has yet to read. An abandoned plan ends with the {@link #clear} of the next pack check. */
    private void evict() {
        if (blocks.size() > MAX_BLOCKS) {
            blocks.keySet().stream()
                    .filter(block -> !unread.contains(block))
                    .limit(blocks.size() - MAX_BLOCKS)
                    .toList()
                    .forEach(this::forget);
        }
    }

    private void forget(Block block) {
        blocks.remove(block);
        planned.remove(block);
        unread.remove(block);
    }

    private boolean isCached(ObjectVersion object, long number) {
        return blocks.containsKey(new Block(object, number));
    }

    /** Returns a future per block, starting one request for each run of uncached blocks. */
    private List<CompletableFuture<byte[]>> requestBlocks(ObjectVersion object, long first, long end) {
        List<CompletableFuture<byte[]>> wanted = new ArrayList<>();
        for (long number = first; number < end; ) {
            List<CompletableFuture<byte[]>> run = new ArrayList<>();
            long start = number;
            for (; number < end && run.size() < BLOCKS_PER_SPAN && !isCached(object, number); number++) {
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
        requestPermits.acquireUninterruptibly();
        try {
            byte[] bytes =
                    bucket.run().read(object.key(), object.version(), first * BLOCK_BYTES, run.size() * BLOCK_BYTES);
            for (int i = 0; i < run.size(); i++) {
                int from = Math.min(bytes.length, i * BLOCK_BYTES);
                int to = Math.min(bytes.length, from + BLOCK_BYTES);
                run.get(i).complete(Arrays.copyOfRange(bytes, from, to));
            }
        } catch (IOException | RuntimeException | Error e) {
            synchronized (this) {
                for (int i = 0; i < run.size(); i++) {
                    forget(new Block(object, first + i));
                }
            }
            run.forEach(block -> block.completeExceptionally(e));
        } finally {
            requestPermits.release();
        }
    }

    private static byte[] await(CompletableFuture<byte[]> block) throws IOException {
        try {
            return block.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        }
    }

    /** Includes the blocks that are still requested. */
    synchronized long bytes() {
        return (long) blocks.size() * BLOCK_BYTES;
    }

    synchronized void clear() {
        blocks.clear();
        planned.clear();
        unread.clear();
    }
}
