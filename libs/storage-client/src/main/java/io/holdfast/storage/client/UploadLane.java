package io.holdfast.storage.client;

import io.holdfast.transport.wire.RemoteException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;

/** One of several streams of an upload. Maps the upload's sequence numbers to the stream's own. */
final class UploadLane {
    private record Sent(long whole, long own, int bytes) {}

    final StorageClient.PutStream stream;
    private final Deque<Sent> waiting = new ConcurrentLinkedDeque<>();
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicLong durable = new AtomicLong();

    /** @param onDurable runs after each acknowledgement, in a thread of the channel */
    UploadLane(StorageClient.PutStream stream, Runnable onDurable) {
        this.stream = stream;
        stream.onDurable(sequence -> {
            durable.accumulateAndGet(sequence, Math::max);
            onDurable.run();
        });
    }

    /** Frames must be sent in ascending {@code uploadSequence}. */
    void put(long whole, byte[] frame, int offset, int length) throws RemoteException {
        waiting.add(new Sent(whole, stream.put(frame, offset, length), length));
        waitingBytes.addAndGet(length);
    }

    /** Bytes that were sent and not acknowledged, as of the last {@link #durableUpTo}. */
    long waitingBytes() {
        return waitingBytes.get();
    }

    /** Returns the upload sequence number up to which this lane has nothing unacknowledged. Does not lock the stream. */
    synchronized long durableUpTo(long sent) {
        Sent first = waiting.peek();
        while (first != null && first.own() <= durable.get()) {
            waitingBytes.addAndGet(-waiting.remove().bytes());
            first = waiting.peek();
        }
        return first == null ? sent : Math.min(sent, first.whole() - 1);
    }

    /** Blocks until this lane's frames up to {@code uploadSequence} are durable. */
    void awaitDurable(long whole) throws RemoteException {
        long last =
                waiting.stream()
                        .filter(frame -> frame.whole() <= whole)
                        .mapToLong(Sent::own)
                        .max()
                        .orElse(0);
        stream.awaitDurable(last);
        durable.accumulateAndGet(last, Math::max);
    }
}
