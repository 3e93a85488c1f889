package io.holdfast.storage.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayDeque;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A streaming gRPC upload of frames. Uses one lock; callbacks only record state and signal. Small frames are batched, since a
 * request costs as much as encrypting a few kilobytes. At a busy storage, each request waits here for a grant
 * ({@link StorageSession#asksFirst}), and not in the storage's memory.
 */
final class FrameUploadCall implements StorageClient.PutStream {
    /** Smaller frames are copied into a batch; others are sent immediately. */
    private static final int SMALL_BYTES = 32 << 10;

    private static final int GATHER_BYTES = 128 << 10;

    private record Sent(long sequence, int bytes) {}

    private final ClientCall<PutRequest, PutReply> call;
    private final Supplier<RequestContext> contexts;
    private final StorageSession session;
    private final long maxInFlightBytes;
    private final long stallNanos;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();

    /** Requests that await a grant. One has been requested for the first of them. */
    private final ArrayDeque<PutRequest> ungranted = new ArrayDeque<>();

    private long inFlightBytes;
    private long sent;
    private byte[] gathered = {};
    private int gatheredBytes;
    private PutRequest.Builder request = PutRequest.newBuilder();
    private long durable;
    private long events;
    private boolean halfClosed;
    private boolean completed;
    private @Nullable RemoteException failure;
    private @Nullable LongConsumer listener;

    FrameUploadCall(
            ClientCall<PutRequest, PutReply> call,
            Supplier<RequestContext> contexts,
            StorageSession session,
            StorageClient.Options options) {
        this.call = call;
        this.contexts = contexts;
        this.session = session;
        this.maxInFlightBytes = options.maxInFlightBytes();
        this.stallNanos = options.stallTimeout().toNanos();
        call.start(new Callbacks(), new Metadata());
        call.request(Integer.MAX_VALUE);
    }

    @Override
    public long put(byte[] frame, int offset, int length) throws RemoteException {
        lock.lock();
        try {
            if (halfClosed) {
                throw new IllegalStateException("This stream of frames has been finished");
            }
            if (!hasRoom(length)) {
                send();
                await(() -> hasRoom(length), "room to send frame " + (sent + 1));
            }
            if (request.getFramesCount() == 0) {
                request.setSequence(sent + 1);
            }
            if (sent == 0) {
                request.setContext(contexts.get()).setSession(WireCodec.bytes(session.id()));
            }
            sent++;
            inFlight.add(new Sent(sent, length));
            inFlightBytes += length;
            if (length < SMALL_BYTES) {
                gather(frame, offset, length);
            } else {
                request.addFrames(UnsafeByteOperations.unsafeWrap(frame, offset, length));
                send();
            }
            return sent;
        } finally {
            lock.unlock();
        }
    }

    private boolean hasRoom(int length) throws RemoteException {
        requireUnfailed();
        return call.isReady()
                && !completed
                && ungranted.size() < 2
                && (inFlightBytes == 0 || inFlightBytes + length <= maxInFlightBytes);
    }

    private void gather(byte[] frame, int offset, int length) {
        if (gathered.length == 0) {
            gathered = new byte[GATHER_BYTES + SMALL_BYTES];
        }
        System.arraycopy(frame, offset, gathered, gatheredBytes, length);
        request.addFrames(UnsafeByteOperations.unsafeWrap(gathered, gatheredBytes, length));
        gatheredBytes += length;
        if (gatheredBytes >= GATHER_BYTES
                || request.getFramesCount() == ParsedPutRequest.MAX_FRAMES) {
            send();
        }
    }

    /** Rethrows an earlier failure. Requires the lock. */
    private void requireUnfailed() throws RemoteException {
        if (failure != null) {
            throw failure;
        }
    }

    /** Sends the batch; its bytes have been copied when this returns. Requires the lock. */
    private void send() {
        if (request.getFramesCount() > 0) {
            if (session.asksFirst()) {
                queue();
            } else {
                call.sendMessage(request.build());
            }
            request = PutRequest.newBuilder();
            gatheredBytes = 0;
        }
    }

    private void queue() {
        for (int i = 0; i < request.getFramesCount(); i++) {
            request.setFrames(i, ByteString.copyFrom(request.getFrames(i).asReadOnlyByteBuffer()));
        }
        ungranted.add(request.build());
        if (ungranted.size() == 1) {
            askForNext();
        }
    }

    private void askForNext() {
        PutRequest next = ungranted.peek();
        if (next != null) {
            call.sendMessage(
                    next.toBuilder()
                            .clearFrames()
                            .setAskBytes(
                                    Math.max(
                                            1,
                                            next.getFramesList().stream()
                                                    .mapToInt(ByteString::size)
                                                    .sum()))
                            .build());
        }
    }

    @Override
    public void flush() throws RemoteException {
        lock.lock();
        try {
            requireUnfailed();
            if (!halfClosed) {
                send();
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public long durableSequence() {
        lock.lock();
        try {
            return durable;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        lock.lock();
        try {
            if (sequence > sent) {
                throw new IllegalArgumentException(
                        "Frame " + sequence + " has not been sent; the last is " + sent);
            }
            if (durable < sequence) {
                flush();
                await(() -> durable >= sequence, "frame " + sequence + " to become durable");
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void onDurable(LongConsumer newListener) {
        lock.lock();
        try {
            listener = newListener;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void finish() throws RemoteException {
        lock.lock();
        try {
            requireUnfailed();
            if (!halfClosed) {
                send();
                halfClosed = true;
                await(ungranted::isEmpty, "a grant for the last frames");
                call.halfClose();
            }
            if (!completed) {
                await(() -> completed, "the end of the stream of frames");
            }
            requireUnfailed();
            if (durable < sent) {
                throw new RemoteException.Unknown(
                        "The storage ended the stream after acknowledging "
                                + durable
                                + " of "
                                + sent
                                + " frames",
                        null);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            if (!completed) {
                halfClosed = true;
                ungranted.clear();
                call.cancel("The sender closed the stream", null);
            }
        } finally {
            lock.unlock();
        }
    }

    private interface Holds {
        boolean holds() throws RemoteException;
    }

    /** Waits for a condition, and fails if the storage sends nothing for the stall timeout. Requires the lock. */
    private void await(Holds condition, String what) throws RemoteException {
        long seen = events;
        long nanos = stallNanos;
        while (true) {
            requireUnfailed();
            if (condition.holds()) {
                return;
            }
            if (completed) {
                throw new RemoteException.Unknown(
                        "The storage ended the stream of frames while waiting for " + what, null);
            }
            try {
                nanos = changed.awaitNanos(nanos);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw give(new RemoteException.Unknown("Interrupted waiting for " + what, e));
            }
            if (events != seen) {
                seen = events;
                nanos = stallNanos;
            } else if (nanos <= 0) {
                throw give(
                        new RemoteException.Unknown(
                                "The storage was silent for "
                                        + stallNanos / 1_000_000
                                        + " ms while waiting for "
                                        + what,
                                null));
            }
        }
    }

    private RemoteException give(RemoteException reason) {
        if (failure == null) {
            failure = reason;
        }
        ungranted.clear();
        call.cancel(reason.getMessage(), reason);
        return reason;
    }

    private final class Callbacks extends ClientCall.Listener<PutReply> {
        @Override
        public void onMessage(PutReply reply) {
            LongConsumer told;
            lock.lock();
            try {
                events++;
                durable = Math.max(durable, Math.min(reply.getDurableSequence(), sent));
                for (Sent next = inFlight.peek();
                        next != null && next.sequence() <= durable;
                        next = inFlight.peek()) {
                    inFlightBytes -= next.bytes();
                    inFlight.remove();
                }
                if (reply.getGranted() && !ungranted.isEmpty()) {
                    call.sendMessage(ungranted.remove());
                    askForNext();
                }
                told = listener;
                changed.signalAll();
            } finally {
                lock.unlock();
            }
            if (told != null) {
                told.accept(reply.getDurableSequence());
            }
        }

        @Override
        public void onReady() {
            lock.lock();
            try {
                events++;
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            lock.lock();
            try {
                completed = true;
                if (!status.isOk() && failure == null) {
                    failure = RpcErrors.of(status, trailers, status.getCause());
                }
                changed.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }
}
