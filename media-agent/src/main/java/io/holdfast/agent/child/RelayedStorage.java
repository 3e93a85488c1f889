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
    private static final ToChild HUNG_UP =
            ToChild.newBuilder().setFailure("The agent has ended this task").build();

    private final ChildPipe pipe;
    private final AtomicLong reads = new AtomicLong();
    private final Map<Long, BlockingQueue<ToChild>> open = new ConcurrentHashMap<>();
    private volatile boolean hungUp;

    RelayedStorage(ChildPipe pipe) {
        this.pipe = pipe;
    }

    /** Dispatches responses to pending reads until the agent disconnects; then runs {@code onDisconnect} and fails the reads. */
    void listen(Runnable then) {
        try {
            while (true) {
                ToChild part = pipe.receive(ToChild.parser());
                BlockingQueue<ToChild> parts = open.get(part.getRead());
                if (parts != null) {
                    parts.add(part);
                }
            }
        } catch (IOException e) {
            then.run();
            hungUp = true;
            open.values().forEach(parts -> parts.add(HUNG_UP));
        }
    }

    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        long read = reads.incrementAndGet();
        BlockingQueue<ToChild> parts = new LinkedBlockingQueue<>();
        open.put(read, parts);
        ToChild part = HUNG_UP;
        try {
            if (!hungUp) {
                pipe.send(
                        FromChild.newBuilder()
                                .setRead(
                                        FromChild.Read.newBuilder()
                                                .setRead(read)
                                                .setIds(WireCodec.bytes(ids))));
                part = take(read, ids.iterator(), parts, sink);
            }
        } finally {
            open.remove(read);
            if (!part.getWhole()) {
                pipe.send(FromChild.newBuilder().setAbandoned(read));
            }
        }
        if (!part.getWhole()) {
            throw part.hasDamage()
                    ? new StoreException.Corrupt(part.getDamage())
                    : new IOException(part.getFailure());
        }
    }

    /** Passes a read's frames to its sink, and returns the read's final message. */
    private ToChild take(
            long read, Iterator<ChunkId> ids, BlockingQueue<ToChild> parts, FrameSink sink)
            throws IOException {
        try {
            ToChild part = parts.take();
            while (part.hasFrame()) {
                byte[] frame = part.getFrame().toByteArray();
                pipe.send(
                        FromChild.newBuilder()
                                .setTaken(
                                        FromChild.Taken.newBuilder()
                                                .setRead(read)
                                                .setBytes(frame.length)));
                sink.accept(ids.next(), frame);
                part = parts.take();
            }
            return part;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("A read was interrupted");
        }
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("a child process has read-only storage");
    }

    @Override
    public UUID incarnation() {
        throw readOnly();
    }

    @Override
    public Set<ChunkId> knows(List<ChunkId> pieces) {
        throw readOnly();
    }

    @Override
    public BitSet missing(List<ChunkId> ids) {
        throw readOnly();
    }

    @Override
    public void put(byte[] frame) {
        throw readOnly();
    }

    @Override
    public Committed commit(byte[] pieceFrame) {
        throw readOnly();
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
