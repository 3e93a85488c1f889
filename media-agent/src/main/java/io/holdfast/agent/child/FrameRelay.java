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
 * The agent's end of a {@link RelayedStorage}, with one thread per read. Each read has at most {@value #WINDOW} bytes, or one
 * frame, unacknowledged by the child, so a stalled read does not block the others. Thread-safe.
 */
final class FrameRelay implements AutoCloseable {
    private static final int WINDOW = 2 << 20;
    private static final int MOST_IDS = 4096;

    private final FrameSource storage;
    private final ChildPipe pipe;
    private final Map<Long, Semaphore> windows = new ConcurrentHashMap<>();
    private volatile @Nullable IOException lastFailure;

    FrameRelay(FrameSource storage, ChildPipe pipe) {
        this.storage = storage;
        this.pipe = pipe;
    }

    void begin(FromChild.Read read) {
        List<ChunkId> ids = WireCodec.chunkIds(read.getIds(), MOST_IDS);
        Semaphore window = new Semaphore(WINDOW);
        windows.put(read.getRead(), window);
        // Writing to a pipe would pin a virtual thread.
        Thread.ofPlatform().daemon().name("relay").start(() -> answer(read.getRead(), ids, window));
    }

    private void answer(long read, List<ChunkId> ids, Semaphore window) {
        ToChild.Builder end = ToChild.newBuilder().setRead(read).setWhole(true);
        try {
            storage.read(ids, (_, frame) -> pass(read, frame, window));
        } catch (IOException e) {
            lastFailure = e;
            String message = String.valueOf(e.getMessage());
            end = PieceReader.damage(e) == null ? end.setFailure(message) : end.setDamage(message);
        } catch (RuntimeException e) {
            end.setFailure(ErrorText.of(e));
        }
        try {
            if (windows.remove(read) != null) {
                pipe.send(end);
            }
        } catch (IOException e) {
            // The child has exited; the reader of its output reports that.
        }
    }

    private void pass(long read, byte[] frame, Semaphore window) {
        window.acquireUninterruptibly(Math.min(frame.length, WINDOW));
        if (!windows.containsKey(read)) {
            throw new CancellationException("the read was abandoned");
        }
        try {
            pipe.send(
                    ToChild.newBuilder()
                            .setRead(read)
                            .setFrame(UnsafeByteOperations.unsafeWrap(frame)));
        } catch (IOException e) {
            throw new CancellationException("the child has ended"); // not a storage failure
        }
    }

    void taken(FromChild.Taken taken) {
        Semaphore window = windows.get(taken.getRead());
        if (window != null) {
            window.release(Math.min(taken.getBytes(), WINDOW));
        }
    }

    void abandon(long read) {
        Semaphore window = windows.remove(read);
        if (window != null) {
            window.release(WINDOW);
        }
    }

    /** Returns the last storage exception if it has this message. Its type shows whether the job was refused. */
    Optional<IOException> failure(String message) {
        return Optional.ofNullable(lastFailure).filter(e -> message.equals(e.getMessage()));
    }

    @Override
    public void close() {
        List.copyOf(windows.keySet()).forEach(this::abandon);
    }
}
