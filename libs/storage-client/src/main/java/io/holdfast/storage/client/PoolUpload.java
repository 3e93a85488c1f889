package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import io.holdfast.transport.wire.RemoteException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Uploads frames to a pool, with one stream per member. A frame counts as durable once each recipient has acknowledged it or been
 * excluded; the commit reports whether it must be resent.
 */
final class PoolUpload implements StorageClient.PutStream {
    private final PoolSession pool;
    private final Map<String, Lane> lanes = new ConcurrentSkipListMap<>();

    /** Ensures that each stream receives its frames in sequence order. */
    private final ReentrantLock putting = new ReentrantLock();

    private volatile long sent;
    private volatile LongConsumer listener = _ -> {};

    private record Lane(String node, UploadLane frames) {}

    private interface Step {
        void take(Lane lane) throws RemoteException;
    }

    PoolUpload(PoolSession pool, Function<String, StorageClient.PutStream> open) {
        this.pool = pool;
        for (String node : pool.present()) {
            UploadLane frames =
                    new UploadLane(open.apply(node), () -> listener.accept(durableSequence()));
            lanes.put(node, new Lane(node, frames));
        }
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        boolean data = isData(frame, offset, length);
        ChunkId id = Frame.id(frame, offset, length);
        putting.lock();
        try {
            long whole = sent + 1;
            Step send = lane -> lane.frames.put(whole, frame, offset, length);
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
            return true; // the owning member will report the error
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
        each(lane -> lane.frames.stream.flush());
    }

    /** Must not take a stream's lock, because the streams call this method. */
    @Override
    public synchronized long durableSequence() {
        long durable = sent;
        for (Lane lane : lanes.values()) {
            if (!pool.absent().contains(lane.node)) {
                durable = lane.frames.durableUpTo(durable);
            }
        }
        return durable;
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        flush();
        each(lane -> lane.frames.awaitDurable(sequence));
        listener.accept(durableSequence());
    }

    @Override
    public void onDurable(LongConsumer told) {
        listener = told;
    }

    @Override
    public void finish() throws RemoteException {
        awaitDurable(sent);
        each(lane -> lane.frames.stream.finish());
    }

    @Override
    public void close() {
        lanes.values().forEach(lane -> lane.frames.stream.close());
    }
}
