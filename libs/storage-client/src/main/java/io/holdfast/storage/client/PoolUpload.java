package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.transport.wire.RemoteException;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Uploads frames to a pool, with one stream per member. A frame counts as durable once each recipient has acknowledged it or been
 * excluded; the commit reports whether it must be resent.
 */
final class PoolUpload implements StorageClient.PutStream {
    private final PoolSession pool;
    private final Map<String, Lane> lanes = new LinkedHashMap<>();

    /** Held while a frame is given to the streams, so that each has its frames in the order of their numbers. */
    private final ReentrantLock putting = new ReentrantLock();

    private volatile long sent;
    private volatile LongConsumer listener = _ -> {};

    /** A frame's number in the whole, and in one member's stream. */
    private record Sent(long whole, long own) {}

    private static final class Lane {
        final String node;
        final StorageClient.PutStream stream;
        final Deque<Sent> waiting = new ConcurrentLinkedDeque<>();
        final AtomicLong durable = new AtomicLong();

        Lane(String node, StorageClient.PutStream stream) {
            this.node = node;
            this.stream = stream;
        }
    }

    private interface Step {
        void take(Lane lane) throws RemoteException;
    }

    PoolUpload(PoolSession pool, Function<String, StorageClient.PutStream> open) {
        this.pool = pool;
        pool.present().forEach(node -> lanes.put(node, new Lane(node, open.apply(node))));
        for (Lane lane : lanes.values()) {
            lane.stream.onDurable(sequence -> {
                lane.durable.accumulateAndGet(sequence, Math::max);
                listener.accept(durableSequence());
            });
        }
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        boolean data = isData(frame, offset, length);
        ChunkId id = Frame.id(frame, offset, length);
        putting.lock();
        try {
            long whole = sent + 1;
            Step send =
                    lane ->
                            lane.waiting.add(
                                    new Sent(whole, lane.stream.put(frame, offset, length)));
            if (data) {
                boolean taken = false;
                while (!taken) {
                    taken = tried(Objects.requireNonNull(lanes.get(pool.owner(id))), send);
                }
            } else {
                each(send);
            }
            sent = whole;
            return whole;
        } finally {
            putting.unlock();
        }
    }

    private static boolean isData(byte[] frame, int offset, int length) {
        try {
            return Frame.parse(frame, offset, length).kind() == FrameKind.DATA;
        } catch (StoreException.Corrupt e) {
            return true; // its owner will say what is wrong with it
        }
    }

    private boolean tried(Lane lane, Step step) throws RemoteException {
        try {
            step.take(lane);
            return true;
        } catch (RemoteException e) {
            pool.leaveOut(lane.node, e);
            return false;
        }
    }

    private void each(Step step) throws RemoteException {
        for (Lane lane : lanes.values()) {
            if (!pool.absent().contains(lane.node)) {
                var _ = tried(lane, step);
            }
        }
    }

    @Override
    public void flush() throws RemoteException {
        each(lane -> lane.stream.flush());
    }

    /** Takes no lock of a stream: those call it. */
    @Override
    public synchronized long durableSequence() {
        long durable = sent;
        for (Lane lane : lanes.values()) {
            boolean absent = pool.absent().contains(lane.node);
            Sent first = lane.waiting.peek();
            while (first != null && (absent || first.own() <= lane.durable.get())) {
                lane.waiting.remove();
                first = lane.waiting.peek();
            }
            durable = first == null ? durable : Math.min(durable, first.whole() - 1);
        }
        return durable;
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        flush();
        each(lane -> {
            long last =
                    lane.waiting.stream()
                            .filter(frame -> frame.whole() <= sequence)
                            .mapToLong(Sent::own)
                            .max()
                            .orElse(0);
            lane.stream.awaitDurable(last);
            lane.durable.accumulateAndGet(last, Math::max);
        });
        listener.accept(durableSequence());
    }

    @Override
    public void onDurable(LongConsumer told) {
        listener = told;
    }

    @Override
    public void finish() throws RemoteException {
        awaitDurable(sent);
        each(lane -> lane.stream.finish());
    }

    @Override
    public void close() {
        lanes.values().forEach(lane -> lane.stream.close());
    }
}
