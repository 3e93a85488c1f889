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

    private final IntFunction<StorageClient.PutStream> open;
    private final BooleanSupplier isLongLink;

    /** The lane at index i uses connection i. */
    private final List<UploadLane> lanes = new CopyOnWriteArrayList<>();

    private final ReentrantLock putting = new ReentrantLock();
    private volatile long sent;
    private volatile LongConsumer listener = _ -> {};
    private boolean ended;

    /** @param open opens a stream on the connection with this number */
    StripedUpload(IntFunction<StorageClient.PutStream> open, BooleanSupplier isLongLink) {
        this.open = open;
        this.isLongLink = isLongLink;
        addLane();
    }

    private void addLane() {
        synchronized (lanes) {
            if (!ended) {
                lanes.add(
                        new UploadLane(
                                open.apply(lanes.size()),
                                () -> listener.accept(durableSequence())));
            }
        }
    }

    private UploadLane choose() {
        if (!isLongLink.getAsBoolean()) {
            return lanes.getFirst();
        }
        if (lanes.size() <= LinkLatency.CONNECTIONS
                && lanes.stream().skip(1).allMatch(lane -> lane.waitingBytes() >= LANE_BYTES)) {
            addLane();
        }
        return lanes.stream()
                .skip(1)
                .min(Comparator.comparingLong(UploadLane::waitingBytes))
                .orElseGet(lanes::getFirst);
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        putting.lock();
        try {
            long whole = sent + 1;
            choose().put(whole, frame, offset, length);
            sent = whole;
            return whole;
        } finally {
            putting.unlock();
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
        long durable = sent;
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
    public void onDurable(LongConsumer told) {
        listener = told;
    }

    @Override
    public void finish() throws RemoteException {
        awaitDurable(sent);
        for (UploadLane lane : end()) {
            lane.stream.finish();
        }
    }

    @Override
    public void close() {
        end().forEach(lane -> lane.stream.close());
    }

    private List<UploadLane> end() {
        synchronized (lanes) {
            ended = true;
            return lanes;
        }
    }
}
