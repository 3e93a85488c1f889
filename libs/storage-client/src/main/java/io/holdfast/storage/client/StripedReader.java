package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * Reads from one storage, over several connections while latency is high. If the storage has no free stream, waits and
 * continues with a single one. Thread-safe.
 */
final class StripedReader {
    /** A shorter read is not worth several calls. */
    private static final int MIN_STRIPED_FRAMES = 8;

    private static final int LARGE_READ_FRAMES = 256;
    private static final long MIN_RETRY_DELAY_MILLIS = 20;
    private static final long MAX_RETRY_DELAY_MILLIS = 1_000;

    /** Starts a call for some ids on the connection with this number. */
    interface Calls extends BiFunction<Integer, Iterator<ChunkId>, FrameReadCall> {}

    private final LinkLatency latency;
    private final Duration busyTimeout;
    private final AtomicInteger openCalls = new AtomicInteger();
    private final AtomicInteger lastConnection = new AtomicInteger();

    /** @param busyTimeout how long to wait for a free stream */
    StripedReader(LinkLatency latency, Duration busyTimeout) {
        this.latency = latency;
        this.busyTimeout = busyTimeout;
    }

    /** Hands the frames to {@code sink} in the order of {@code ids}. */
    void read(List<ChunkId> ids, Calls callFactory, FrameSink sink) throws IOException {
        read(ids, stripesFor(ids), callFactory, sink);
    }

    /** Uses a single call, so that the storage sees a parent before its children. */
    void readInOrder(List<ChunkId> ids, Calls callFactory, FrameSink sink) throws IOException {
        read(ids, 1, callFactory, sink);
    }

    private void read(List<ChunkId> ids, int stripes, Calls callFactory, FrameSink sink) throws IOException {
        AtomicInteger done = new AtomicInteger();
        FrameSink counting = (id, frame) -> {
            sink.accept(id, frame);
            done.incrementAndGet();
        };
        long waited = 0;
        while (done.get() < ids.size()) {
            List<ChunkId> rest = ids.subList(done.get(), ids.size());
            try {
                readStripes(rest, waited == 0 ? stripes : 1, callFactory, counting);
            } catch (FrameReadCall.Busy busy) {
                if (waited >= busyTimeout.toMillis()) {
                    throw busy.refusal;
                }
                waited += pause(Math.clamp(waited, MIN_RETRY_DELAY_MILLIS, MAX_RETRY_DELAY_MILLIS));
            }
        }
    }

    /** Returns one stripe per unused connection. A large read may outlast the others, so it uses all connections. */
    private int stripesFor(List<ChunkId> ids) {
        int minStripes = ids.size() > LARGE_READ_FRAMES ? LinkLatency.CONNECTIONS : 1;
        return latency.isHigh() && ids.size() >= MIN_STRIPED_FRAMES
                ? Math.max(minStripes, LinkLatency.CONNECTIONS - openCalls.get())
                : 1;
    }

    private void readStripes(List<ChunkId> ids, int stripes, Calls callFactory, FrameSink sink) throws IOException {
        boolean spread = latency.isHigh() && ids.size() > 1;
        List<FrameReadCall> calls = new ArrayList<>();
        try {
            for (int first = 0; first < stripes; first++) {
                Iterator<ChunkId> stripe = IntStream.iterate(first, i -> i < ids.size(), i -> i + stripes)
                        .mapToObj(ids::get)
                        .iterator();
                calls.add(callFactory.apply(spread ? nextConnection() : 0, stripe));
                openCalls.incrementAndGet();
            }
            for (int turn = 0, ended = 0; ended < stripes; turn = (turn + 1) % stripes) {
                ended += calls.get(turn).deliverNext(sink) ? 0 : 1;
            }
        } finally {
            calls.forEach(FrameReadCall::close);
            openCalls.addAndGet(-calls.size());
        }
    }

    private int nextConnection() {
        return lastConnection.updateAndGet(last -> last % LinkLatency.CONNECTIONS + 1);
    }

    private static long pause(long millis) throws RemoteException {
        try {
            Thread.sleep(millis);
            return millis;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteException.Unavailable("Interrupted in a read", e);
        }
    }
}
