package io.holdfast.storage.client;

import io.holdfast.transport.wire.RemoteException;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicLong;

/** One of several streams of an upload. Maps the upload's sequence numbers to the stream's own. */
final class UploadLane {
    private record Sent(long uploadSequence, long laneSequence, int bytes) {}

    final StorageClient.PutStream stream;
    private final Deque<Sent> inFlight = new ConcurrentLinkedDeque<>();
    private final AtomicLong inFlightBytes = new AtomicLong();
    private final AtomicLong durableSequence = new AtomicLong();

    /** @param onDurable runs after each acknowledgement, in a thread of the channel */
    UploadLane(StorageClient.PutStream stream, Runnable onDurable) {
        this.stream = stream;
        stream.onDurable(sequence -> {
            durableSequence.accumulateAndGet(sequence, Math::max);
            onDurable.run();
        });
    }

    /** Frames must be sent in ascending {@code uploadSequence}. */
    void put(long uploadSequence, byte[] frame, int offset, int length) throws RemoteException {
        inFlight.add(new Sent(uploadSequence, stream.put(frame, offset, length), length));
        inFlightBytes.addAndGet(length);
    }

    /** Bytes that were sent and not acknowledged, as of the last {@link #durableUpTo}. */
    long inFlightBytes() {
        return inFlightBytes.get();
    }

    /** Returns the upload sequence number up to which this lane has nothing unacknowledged. Does not lock the stream. */
    synchronized long durableUpTo(long lastSequence) {
        Sent first = inFlight.peek();
        while (first != null && first.laneSequence() <= durableSequence.get()) {
            inFlightBytes.addAndGet(-inFlight.remove().bytes());
            first = inFlight.peek();
        }
        return first == null ? lastSequence : Math.min(lastSequence, first.uploadSequence() - 1);
    }

    /** Blocks until this lane's frames up to {@code uploadSequence} are durable. */
    void awaitDurable(long uploadSequence) throws RemoteException {
        long last = inFlight.stream()
                .filter(frame -> frame.uploadSequence() <= uploadSequence)
                .mapToLong(Sent::laneSequence)
                .max()
                .orElse(0);
        stream.awaitDurable(last);
        durableSequence.accumulateAndGet(last, Math::max);
    }
}
