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
    private final ReentrantLock putLock = new ReentrantLock();

    private volatile long lastSequence;
    private volatile LongConsumer listener = _ -> {};

    private record Lane(String node, UploadLane frames) {}

    private interface Step {
        void apply(Lane lane) throws RemoteException;
    }

    PoolUpload(PoolSession pool, Function<String, StorageClient.PutStream> openStream) {
        this.pool = pool;
        for (String node : pool.activeNodes()) {
            UploadLane frames = new UploadLane(openStream.apply(node), () -> listener.accept(durableSequence()));
            lanes.put(node, new Lane(node, frames));
        }
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        boolean data = isData(frame, offset, length);
        ChunkId id = Frame.id(frame, offset, length);
        putLock.lock();
        try {
            long sequence = lastSequence + 1;
            Step send = lane -> lane.frames.put(sequence, frame, offset, length);
            if (data) {
                boolean taken = false;
                while (!taken) {
                    taken = tryOrExclude(Objects.requireNonNull(lanes.get(pool.owner(id))), send);
                }
            } else {
                forEachActiveLane(send);
            }
            lastSequence = sequence;
            return sequence;
        } finally {
            putLock.unlock();
        }
    }

    private static boolean isData(byte[] frame, int offset, int length) {
        try {
            return Frame.parse(frame, offset, length).kind() == FrameKind.DATA;
        } catch (StoreException.Corrupt e) {
            return true; // the owning member will report the error
        }
    }

    private boolean tryOrExclude(Lane lane, Step step) throws RemoteException {
        try {
            step.apply(lane);
            return true;
        } catch (RemoteException e) {
            pool.exclude(lane.node, e);
            return false;
        }
    }

    private void forEachActiveLane(Step step) throws RemoteException {
        for (Lane lane : lanes.values()) {
            if (!pool.excludedNodes().contains(lane.node)) {
                var _ = tryOrExclude(lane, step);
            }
        }
    }

    @Override
    public void flush() throws RemoteException {
        forEachActiveLane(lane -> lane.frames.stream.flush());
    }

    /** Must not take a stream's lock, because the streams call this method. */
    @Override
    public synchronized long durableSequence() {
        long durable = lastSequence;
        for (Lane lane : lanes.values()) {
            if (!pool.excludedNodes().contains(lane.node)) {
                durable = lane.frames.durableUpTo(durable);
            }
        }
        return durable;
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        flush();
        forEachActiveLane(lane -> lane.frames.awaitDurable(sequence));
        listener.accept(durableSequence());
    }

    @Override
    public void onDurable(LongConsumer newListener) {
        listener = newListener;
    }

    @Override
    public void finish() throws RemoteException {
        awaitDurable(lastSequence);
        forEachActiveLane(lane -> lane.frames.stream.finish());
    }

    @Override
    public void close() {
        lanes.values().forEach(lane -> lane.frames.stream.close());
    }
}
