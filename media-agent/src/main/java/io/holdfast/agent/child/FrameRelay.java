package io.holdfast.agent.child;

import com.google.protobuf.UnsafeByteOperations;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.FromChild;
import io.holdfast.agent.proto.v1.ToChild;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.ErrorText;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The agent's end of a {@link RelayedStorage}, with one thread per read. Each read has at most {@value #WINDOW_BYTES} bytes, or one
 * frame, unacknowledged by the child, so a stalled read does not block the others. Thread-safe.
 */
final class FrameRelay implements AutoCloseable {
    private static final int WINDOW_BYTES = 2 << 20;
    private static final int MAX_IDS_PER_READ = 4096;

    private final FrameSource storage;
    private final ChildPipe pipe;
    private final Map<Long, Semaphore> windowsByReadId = new ConcurrentHashMap<>();
    private volatile @Nullable IOException lastFailure;

    FrameRelay(FrameSource storage, ChildPipe pipe) {
        this.storage = storage;
        this.pipe = pipe;
    }

    void startRead(FromChild.Read read) {
        List<ChunkId> ids = WireCodec.chunkIds(read.getIds(), MAX_IDS_PER_READ);
        Semaphore window = new Semaphore(WINDOW_BYTES);
        windowsByReadId.put(read.getRead(), window);
        // Writing to a pipe would pin a virtual thread.
        Thread.ofPlatform().daemon().name("relay").start(() -> serveRead(read.getRead(), ids, window));
    }

    private void serveRead(long readId, List<ChunkId> ids, Semaphore window) {
        ToChild.Builder end = ToChild.newBuilder().setRead(readId).setWhole(true);
        try {
            storage.read(ids, (_, frame) -> sendFrame(readId, frame, window));
        } catch (IOException e) {
            lastFailure = e;
            String message = String.valueOf(e.getMessage());
            end = PieceReader.damage(e) == null ? end.setFailure(message) : end.setDamage(message);
        } catch (RuntimeException e) {
            end.setFailure(ErrorText.of(e));
        }
        try {
            if (windowsByReadId.remove(readId) != null) {
                pipe.send(end);
            }
        } catch (IOException e) {
            // The child has exited; the reader of its output reports that.
        }
    }

    private void sendFrame(long readId, byte[] frame, Semaphore window) {
        window.acquireUninterruptibly(Math.min(frame.length, WINDOW_BYTES));
        if (!windowsByReadId.containsKey(readId)) {
            throw new CancellationException("the read was abandoned");
        }
        try {
            pipe.send(ToChild.newBuilder().setRead(readId).setFrame(UnsafeByteOperations.unsafeWrap(frame)));
        } catch (IOException e) {
            throw new CancellationException("the child has ended"); // not a storage failure
        }
    }

    void acknowledge(FromChild.Taken taken) {
        Semaphore window = windowsByReadId.get(taken.getRead());
        if (window != null) {
            window.release(Math.min(taken.getBytes(), WINDOW_BYTES));
        }
    }

    void abandonRead(long readId) {
        Semaphore window = windowsByReadId.remove(readId);
        if (window != null) {
            window.release(WINDOW_BYTES);
        }
    }

    /** Returns the last storage exception if it has this message. Its type shows whether the job was refused. */
    Optional<IOException> findFailure(String message) {
        return Optional.ofNullable(lastFailure).filter(e -> message.equals(e.getMessage()));
    }

    @Override
    public void close() {
        List.copyOf(windowsByReadId.keySet()).forEach(this::abandonRead);
    }
}
