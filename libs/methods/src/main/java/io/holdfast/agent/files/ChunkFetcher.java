package io.holdfast.agent.files;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.FrameDecoder.Plain;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Fetches chunks for one writer of a restore and delivers them in order. A large file's chunks are decoded in parallel. Not thread-safe. */
final class ChunkFetcher implements AutoCloseable {
    /** A fetched chunk, which may not be decoded yet. */
    interface Chunk {
        /** Returns the decoded bytes, which are valid until the sink returns. */
        Plain decoded() throws StoreException.Corrupt;
    }

    interface Sink {
        void accept(Chunk chunk) throws IOException;
    }

    /** The decoders that the writers of one restore share. Their number bounds the chunks that wait in memory. Thread-safe. */
    static final class SharedDecoders implements AutoCloseable {
        private final Queue<FrameDecoder> free = new ConcurrentLinkedQueue<>();

        SharedDecoders(int count) {
            Stream.generate(FrameDecoder::new).limit(count).forEach(free::add);
        }

        @Override
        public void close() {
            free.forEach(FrameDecoder::close);
        }
    }

    private final FrameSource storage;
    private final Queue<FrameDecoder> sharedDecoders;
    private final FrameDecoder ownDecoder = new FrameDecoder();
    private final Deque<Decoding> inFlight = new ArrayDeque<>();

    ChunkFetcher(FrameSource storage, SharedDecoders sharedDecoders) {
        this.storage = storage;
        this.sharedDecoders = sharedDecoders.free;
    }

    /** A chunk that the storage had not verified is wrong. */
    private static final class Suspect extends IOException {}

    /**
     * Like {@link #fetch}, but spares the storage from hashing what is verified here anyway. From the first wrong chunk on, the
     * storage is asked to verify, so that it repairs or reports the damage.
     */
    void fetchOptimistically(List<Reference> chunks, boolean inParallel, Sink sink) throws IOException {
        int[] delivered = {0};
        try {
            fetch(storage::readUnverified, chunks, inParallel, chunk -> {
                try {
                    var _ = chunk.decoded();
                } catch (StoreException.Corrupt e) {
                    throw new Suspect();
                }
                delivered[0]++;
                sink.accept(chunk);
            });
        } catch (Suspect e) {
            fetch(chunks.subList(delivered[0], chunks.size()), inParallel, sink);
        }
    }

    /** If the read fails, {@code sink} still receives every chunk before the failure. */
    void fetch(List<Reference> chunks, boolean inParallel, Sink sink) throws IOException {
        fetch(storage, chunks, inParallel, sink);
    }

    private void fetch(FrameSource source, List<Reference> chunks, boolean inParallel, Sink sink) throws IOException {
        Iterator<Reference> each = chunks.iterator();
        try {
            source.read(chunks.stream().map(Reference::id).toList(), (_, frame) -> {
                FrameDecoder helper = inParallel ? awaitDecoder(sink) : null;
                if (helper == null) {
                    sink.accept(new Undecoded(each.next(), frame));
                } else {
                    inFlight.add(new Decoding(helper, each.next(), frame));
                }
            });
        } finally {
            while (!inFlight.isEmpty()) {
                deliverOldest(sink);
            }
        }
    }

    /** Returns null if other writers hold all shared decoders; this fetcher then has no chunk in flight. */
    private @Nullable FrameDecoder awaitDecoder(Sink sink) throws IOException {
        FrameDecoder helper = sharedDecoders.poll();
        while (helper == null && !inFlight.isEmpty()) {
            deliverOldest(sink);
            helper = sharedDecoders.poll();
        }
        return helper;
    }

    /** After a failure of the sink, the later chunks are dropped. */
    private void deliverOldest(Sink sink) throws IOException {
        Decoding oldest = inFlight.remove();
        try {
            sink.accept(oldest);
        } catch (IOException | RuntimeException e) {
            inFlight.forEach(Decoding::awaitAndReleaseDecoder);
            inFlight.clear();
            throw e;
        } finally {
            oldest.awaitAndReleaseDecoder();
        }
    }

    private final class Undecoded implements Chunk {
        private final Reference reference;
        private final byte[] frame;
        private @Nullable Plain plain;

        Undecoded(Reference reference, byte[] frame) {
            this.reference = reference;
            this.frame = frame;
        }

        @Override
        public Plain decoded() throws StoreException.Corrupt {
            if (plain == null) {
                plain = ownDecoder.borrowData(reference, frame);
            }
            return plain;
        }
    }

    private final class Decoding implements Chunk {
        private final FrameDecoder decoder;
        private final CompletableFuture<Plain> result = new CompletableFuture<>();

        Decoding(FrameDecoder decoder, Reference reference, byte[] frame) {
            this.decoder = decoder;
            Thread.startVirtualThread(() -> {
                try {
                    result.complete(decoder.borrowData(reference, frame));
                } catch (Throwable e) {
                    result.completeExceptionally(e);
                }
            });
        }

        /** Waits for the result, and gives the decoder back. */
        void awaitAndReleaseDecoder() {
            var _ = result.exceptionally(_ -> new Plain(new byte[0], 0, 0)).join();
            sharedDecoders.add(decoder);
        }

        @Override
        public Plain decoded() throws StoreException.Corrupt {
            try {
                return result.join();
            } catch (CompletionException e) {
                if (e.getCause() instanceof StoreException.Corrupt corrupt) {
                    throw corrupt;
                }
                throw e;
            }
        }
    }

    @Override
    public void close() {
        ownDecoder.close();
    }
}
