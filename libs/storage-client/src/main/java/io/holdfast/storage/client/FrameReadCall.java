package io.holdfast.storage.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.chunk.ChunkId;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A streaming read of many frames. The caller's thread requests ahead and consumes frames in order; at most {@value #PREFETCH}
 * replies are buffered.
 */
final class FrameReadCall implements AutoCloseable {
    /** The maximum number of buffered replies. Further ones wait in the flow-control window. */
    static final int PREFETCH = 3;

    /** Can be large, because ids are cheap compared to frames. */
    static final int MAX_PENDING_IDS = 512;

    /** The storage prefetches all ids of a request together; see {@code FrameReadHandler}. */
    private static final int IDS_PER_REQUEST = 256;

    /** The storage has answered that it cannot serve this call now. */
    static final class Busy extends IOException {
        private static final long serialVersionUID = 1;

        final RemoteException.Unavailable refusal;

        Busy(RemoteException.Unavailable refusal) {
            super(refusal);
            this.refusal = refusal;
        }
    }

    private sealed interface Event {
        record Reply(List<byte[]> frames) implements Event {}

        record Closed(Status status, Metadata trailers) implements Event {}
    }

    private final ClientCall<ReadRequest, List<byte[]>> call;
    private final Supplier<RequestContext> contexts;
    private final StorageSession session;
    private final long stallTimeoutNanos;
    private final BlockingQueue<Event> events = new LinkedBlockingQueue<>(); // bounded by call.request(n)
    private final Iterator<ChunkId> ids;
    private final boolean verified;
    private final LinkLatency latency;
    private final long startNanos = System.nanoTime();
    private final ArrayDeque<ChunkId> pendingIds = new ArrayDeque<>();
    private final ArrayDeque<byte[]> received = new ArrayDeque<>();
    private boolean firstRequest = true;
    private boolean halfClosed;
    private boolean closed;

    /** Starts the call, and asks for the first frames. */
    FrameReadCall(
            ClientCall<ReadRequest, List<byte[]>> call,
            Supplier<RequestContext> contexts,
            StorageSession session,
            long stallTimeoutNanos,
            Iterator<ChunkId> ids,
            boolean verified,
            LinkLatency latency) {
        this.call = call;
        this.contexts = contexts;
        this.session = session;
        this.stallTimeoutNanos = stallTimeoutNanos;
        this.ids = ids;
        this.verified = verified;
        this.latency = latency;
        call.start(new Callbacks(), new Metadata());
        call.request(PREFETCH);
        try {
            requestAhead();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private final class Callbacks extends ClientCall.Listener<List<byte[]>> {
        @Override
        public void onHeaders(Metadata headers) {
            latency.recordRoundTrip(startNanos, System.nanoTime());
        }

        @Override
        public void onMessage(List<byte[]> frames) {
            events.add(new Event.Reply(frames));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            events.add(new Event.Closed(status, trailers));
        }
    }

    /** @return false once all frames are delivered and the storage has ended the call */
    boolean deliverNext(FrameSink sink) throws IOException {
        while (received.isEmpty() && !closed) {
            requestAhead();
            receive();
        }
        byte[] frame = received.poll();
        if (frame == null) {
            return false;
        }
        ChunkId id = pendingIds.poll();
        if (id == null) {
            throw new RemoteException.Unknown("The storage sent a frame that nobody asked for", null);
        }
        sink.accept(id, frame);
        return true;
    }

    @Override
    public void close() {
        if (!closed) {
            call.cancel("The reader gave up", null);
        }
    }

    private void requestAhead() {
        while (!halfClosed && pendingIds.size() <= MAX_PENDING_IDS - IDS_PER_REQUEST) {
            List<ChunkId> batch = new ArrayList<>(IDS_PER_REQUEST);
            while (batch.size() < IDS_PER_REQUEST && ids.hasNext()) {
                batch.add(ids.next());
            }
            if (!batch.isEmpty()) {
                ReadRequest.Builder request = ReadRequest.newBuilder().setIds(WireCodec.bytes(batch));
                if (firstRequest) {
                    request.setContext(contexts.get())
                            .setSession(WireCodec.bytes(session.id()))
                            .setTogether(true)
                            .setUnverified(!verified);
                    firstRequest = false;
                }
                call.sendMessage(request.build());
                pendingIds.addAll(batch);
            }
            if (batch.size() < IDS_PER_REQUEST) {
                call.halfClose();
                halfClosed = true;
            }
        }
    }

    private void receive() throws IOException {
        switch (awaitEvent()) {
            case Event.Reply reply -> {
                received.addAll(reply.frames());
                call.request(1);
            }
            case Event.Closed end -> {
                closed = true;
                if (!end.status().isOk()) {
                    RemoteException why = RpcErrors.of(
                            end.status(), end.trailers(), end.status().getCause());
                    throw why instanceof RemoteException.Unavailable refusal && refusal.fromServer()
                            ? new Busy(refusal)
                            : why;
                }
                if (!pendingIds.isEmpty()) {
                    throw new RemoteException.Unknown(
                            "The storage ended the read %s frames too early, before %s"
                                    .formatted(pendingIds.size(), pendingIds.peek()),
                            null);
                }
            }
        }
    }

    private Event awaitEvent() throws RemoteException {
        try {
            Event event = events.poll(stallTimeoutNanos, TimeUnit.NANOSECONDS);
            if (event == null) {
                throw new RemoteException.Unavailable(
                        "The storage was silent for %s ms in a read".formatted(stallTimeoutNanos / 1_000_000), null);
            }
            return event;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteException.Unavailable("Interrupted in a read", e);
        }
    }
}
