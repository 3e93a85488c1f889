package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/** Threads that seal the chunks of a backup's large files. Each is started on first use, and holds up to 8 MB. Thread-safe. */
final class SealerPool implements AutoCloseable {
    /** Longer chunks are rare, and each thread's buffers would grow to their size. */
    private static final int MAX_CHUNK_BYTES = 3 << 19;

    private final ClientKeys keys;
    private final int size;
    private final Semaphore permits;
    private final Deque<Slot> idle = new ConcurrentLinkedDeque<>();
    private final ExecutorService threads;

    private final class Slot {
        final ChunkSealer sealer = new ChunkSealer(keys);
        byte[] plain = {};
    }

    /** @param size 0 leaves all sealing to the callers */
    SealerPool(ClientKeys keys, int size) {
        this.keys = keys;
        this.size = size;
        this.permits = new Semaphore(size);
        this.threads = Executors.newFixedThreadPool(
                Math.max(1, size),
                Thread.ofPlatform().name("sealer-", 0).daemon().factory());
    }

    int size() {
        return size;
    }

    /** Starts to seal a copy of the bytes. Empty if they are too many, or every thread is busy. */
    Optional<CompletableFuture<ChunkSealer.Sealed>> trySeal(byte[] plain, int offset, int length) {
        if (length > MAX_CHUNK_BYTES || !permits.tryAcquire()) {
            return Optional.empty();
        }
        Slot slot = Optional.ofNullable(idle.poll()).orElseGet(Slot::new);
        if (slot.plain.length < length) {
            slot.plain = new byte[length];
        }
        System.arraycopy(plain, offset, slot.plain, 0, length);
        return Optional.of(CompletableFuture.supplyAsync(() -> seal(slot, length), threads));
    }

    private ChunkSealer.Sealed seal(Slot slot, int length) {
        try {
            return slot.sealer.data(slot.plain, 0, length);
        } finally {
            idle.push(slot);
            permits.release();
        }
    }

    @Override
    public void close() {
        threads.close();
        idle.forEach(slot -> slot.sealer.close());
    }
}
