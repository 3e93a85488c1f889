package io.holdfast.storage.client;

import io.holdfast.transport.wire.RemoteException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;

/**
 * Uploads frames to one storage over several connections while latency is high. They then arrive out of order. Connection 0 stays
 * free of frames meanwhile, so that other calls do not queue behind them.
 */
final class StripedUpload implements StorageClient.PutStream {
    /** Another lane is opened only when each has this much in flight, so a slow upload needs only one. */
    private static final long LANE_BYTES = 1 << 20;

    private final IntFunction<StorageClient.PutStream> openStream;
    private final BooleanSupplier isHighLatency;

    /** The lane at index i uses connection i. */
    private final List<UploadLane> lanes = new CopyOnWriteArrayList<>();

    private final ReentrantLock putLock = new ReentrantLock();
    private volatile long lastSequence;
    private volatile LongConsumer listener = _ -> {};
    private boolean ended;

    /** @param openStream opens a stream on the connection with this number */
    StripedUpload(IntFunction<StorageClient.PutStream> openStream, BooleanSupplier isHighLatency) {
        this.openStream = openStream;
        this.isHighLatency = isHighLatency;
        addLane();
    }

    private void addLane() {
        synchronized (lanes) {
            if (!ended) {
                lanes.add(new UploadLane(openStream.apply(lanes.size()), () -> listener.accept(durableSequence())));
            }
        }
    }

    private UploadLane chooseLane() {
        if (!isHighLatency.getAsBoolean()) {
            return lanes.getFirst();
        }
        if (lanes.size() <= LinkLatency.CONNECTIONS
                && lanes.stream().skip(1).allMatch(lane -> lane.inFlightBytes() >= LANE_BYTES)) {
            addLane();
        }
        return lanes.stream()
                .skip(1)
                .min(Comparator.comparingLong(UploadLane::inFlightBytes))
                .orElseGet(lanes::getFirst);
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        putLock.lock();
        try {
            long sequence = lastSequence + 1;
            chooseLane().put(sequence, frame, offset, length);
            lastSequence = sequence;
            return sequence;
        } finally {
            putLock.unlock();
        }
    }

    @Override
    public void flush() throws RemoteException {
        for (UploadLane lane : lanes) {
            lane.stream.flush();
        }
    }

    @Override
    public long durableSequence() {
        long durable = lastSequence;
        for (UploadLane lane : lanes) {
            durable = lane.durableUpTo(durable);
        }
        return durable;
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        flush();
        for (UploadLane lane : lanes) {
            lane.awaitDurable(sequence);
        }
    }

    @Override
    public void onDurable(LongConsumer newListener) {
        listener = newListener;
    }

    @Override
    public void finish() throws RemoteException {
        awaitDurable(lastSequence);
        for (UploadLane lane : stopAddingLanes()) {
            lane.stream.finish();
        }
    }

    @Override
    public void close() {
        stopAddingLanes().forEach(lane -> lane.stream.close());
    }

    private List<UploadLane> stopAddingLanes() {
        synchronized (lanes) {
            ended = true;
            return lanes;
        }
    }
}
