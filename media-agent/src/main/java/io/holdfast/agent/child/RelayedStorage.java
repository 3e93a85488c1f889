package io.holdfast.agent.child;

import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.proto.v1.FromChild;
import io.holdfast.agent.proto.v1.ToChild;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.StoreException;
import io.holdfast.storage.client.FrameSink;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/** A child process's read-only access to the storage, through the agent's {@link FrameRelay}. Thread-safe. */
final class RelayedStorage implements JobStorage {
    private static final ToChild DISCONNECTED =
            ToChild.newBuilder().setFailure("The agent has ended this task").build();

    private final ChildPipe pipe;
    private final AtomicLong lastReadId = new AtomicLong();
    private final Map<Long, BlockingQueue<ToChild>> pendingReads = new ConcurrentHashMap<>();
    private volatile boolean disconnected;

    RelayedStorage(ChildPipe pipe) {
        this.pipe = pipe;
    }

    /** Dispatches responses to pending reads until the agent disconnects; then runs {@code onDisconnect} and fails the reads. */
    void listen(Runnable onDisconnect) {
        try {
            while (true) {
                ToChild part = pipe.receive(ToChild.parser());
                BlockingQueue<ToChild> parts = pendingReads.get(part.getRead());
                if (parts != null) {
                    parts.add(part);
                }
            }
        } catch (IOException e) {
            onDisconnect.run();
            disconnected = true;
            pendingReads.values().forEach(parts -> parts.add(DISCONNECTED));
        }
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        long readId = lastReadId.incrementAndGet();
        BlockingQueue<ToChild> parts = new LinkedBlockingQueue<>();
        pendingReads.put(readId, parts);
        ToChild part = DISCONNECTED;
        try {
            if (!disconnected) {
                pipe.send(FromChild.newBuilder()
                        .setRead(FromChild.Read.newBuilder().setRead(readId).setIds(WireCodec.bytes(ids))));
                part = receiveFrames(readId, ids.iterator(), parts, sink);
            }
        } finally {
            pendingReads.remove(readId);
            if (!part.getWhole()) {
                pipe.send(FromChild.newBuilder().setAbandoned(readId));
            }
        }
        if (!part.getWhole()) {
            throw part.hasDamage() ? new StoreException.Corrupt(part.getDamage()) : new IOException(part.getFailure());
        }
    }

    /** Passes a read's frames to its sink, and returns the read's final message. */
    private ToChild receiveFrames(long readId, Iterator<ChunkId> ids, BlockingQueue<ToChild> parts, FrameSink sink)
            throws IOException {
        try {
            ToChild part = parts.take();
            while (part.hasFrame()) {
                byte[] frame = part.getFrame().toByteArray();
                pipe.send(FromChild.newBuilder()
                        .setTaken(FromChild.Taken.newBuilder().setRead(readId).setBytes(frame.length)));
                sink.accept(ids.next(), frame);
                part = parts.take();
            }
            return part;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("A read was interrupted");
        }
    }

    private static UnsupportedOperationException readOnlyError() {
        return new UnsupportedOperationException("a child process has read-only storage");
    }

    @Override
    public UUID incarnation() {
        throw readOnlyError();
    }

    @Override
    public Set<ChunkId> knows(List<ChunkId> pieces) {
        throw readOnlyError();
    }

    @Override
    public BitSet missing(List<ChunkId> ids) {
        throw readOnlyError();
    }

    @Override
    public void put(byte[] frame) {
        throw readOnlyError();
    }

    @Override
    public Committed commit(byte[] pieceFrame) {
        throw readOnlyError();
    }

    @Override
    public void flush() {}

    @Override
    public void awaitDurable() {}

    @Override
    public long durableBytes() {
        return 0;
    }

    @Override
    public long durableFrames() {
        return 0;
    }

    @Override
    public void close() {}
}
