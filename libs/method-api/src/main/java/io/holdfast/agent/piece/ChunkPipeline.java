package io.holdfast.agent.piece;

import com.google.common.base.Throwables;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/**
 * Stores the chunks of one file, stream or disk. Those of a large one are sealed in parallel. A chunk enters the list in its turn, and
 * only once it is queued for upload: part pieces and manifest nodes rely on that. For the thread of one {@link PieceWriter.Lane}.
 */
public final class ChunkPipeline {
    /** Smaller files are left to the other lanes, which costs no copy and no memory. */
    private static final long MIN_PARALLEL_BYTES = 16 << 20;

    private final ChunkUploader uploader;
    private final SealerPool sealers;
    private final List<KnownChunk> chunks;
    private final Deque<Pending> pending = new ArrayDeque<>();
    private long sealedBytes;

    /** @param upload waits for {@code sealing}, and queues its frame */
    private record Pending(CompletableFuture<?> sealing, Supplier<KnownChunk> upload) {}

    ChunkPipeline(ChunkUploader uploader, SealerPool sealers, List<KnownChunk> chunks) {
        this.uploader = uploader;
        this.sealers = sealers;
        this.chunks = chunks;
    }

    /** Appends a chunk with these bytes. Does not retain the array. */
    public void add(byte[] plain, int offset, int length, PieceWriter.Earlier before) {
        ByteBuffer fingerprint = uploader.fingerprint(plain, offset, length);
        Reference same = uploader.find(fingerprint, before);
        if (same != null) {
            add(new KnownChunk(same.withLength(length), fingerprint));
            return;
        }
        sealedBytes += length;
        Optional<CompletableFuture<ChunkSealer.Sealed>> handedOver =
                sealedBytes > MIN_PARALLEL_BYTES ? sealers.trySeal(plain, offset, length) : Optional.empty();
        if (handedOver.isEmpty()) {
            add(uploader.queue(uploader.seal(plain, offset, length), fingerprint, length));
        } else {
            CompletableFuture<ChunkSealer.Sealed> sealing = handedOver.get();
            append(new Pending(sealing, () -> uploader.queue(join(sealing), fingerprint, length)));
        }
    }

    /** Appends a chunk that is stored or queued already. */
    public void add(KnownChunk chunk) {
        append(new Pending(CompletableFuture.completedFuture(chunk), () -> chunk));
    }

    private void append(Pending chunk) {
        pending.add(chunk);
        while (!pending.isEmpty()
                && (pending.element().sealing().isDone() || pending.size() > 2 * sealers.size() + 1)) {
            chunks.add(pending.remove().upload().get());
        }
    }

    /** Waits until the list has every chunk. */
    public void finish() {
        while (!pending.isEmpty()) {
            chunks.add(pending.remove().upload().get());
        }
    }

    private static ChunkSealer.Sealed join(CompletableFuture<ChunkSealer.Sealed> sealing) {
        try {
            return sealing.join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
            throw e;
        }
    }
}
