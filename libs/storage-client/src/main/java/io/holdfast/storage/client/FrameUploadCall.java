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
 * ({@link StorageSession#needsGrants}), and not in the storage's memory.
 */
final class FrameUploadCall implements StorageClient.PutStream {
    /** Smaller frames are copied into a batch; others are sent immediately. */
    private static final int SMALL_FRAME_BYTES = 32 << 10;

    private static final int BATCH_BYTES = 128 << 10;

    private record Sent(long sequence, int bytes) {}

    private final ClientCall<PutRequest, PutReply> call;
    private final Supplier<RequestContext> contexts;
    private final StorageSession session;
    private final long maxInFlightBytes;
    private final long stallTimeoutNanos;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();

    /** Requests that await a grant. One has been requested for the first of them. */
    private final ArrayDeque<PutRequest> awaitingGrant = new ArrayDeque<>();

    private long inFlightBytes;
    private long lastSequence;
    private byte[] batch = {};
    private int batchBytes;
    private PutRequest.Builder request = PutRequest.newBuilder();
    private long durableSequence;
    private long eventCount;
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
        this.stallTimeoutNanos = options.stallTimeout().toNanos();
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
            if (!canSend(length)) {
                send();
                await(() -> canSend(length), "room to send frame " + (lastSequence + 1));
            }
            if (request.getFramesCount() == 0) {
                request.setSequence(lastSequence + 1);
            }
            if (lastSequence == 0) {
                request.setContext(contexts.get()).setSession(WireCodec.bytes(session.id()));
            }
            lastSequence++;
            inFlight.add(new Sent(lastSequence, length));
            inFlightBytes += length;
            if (length < SMALL_FRAME_BYTES) {
                addToBatch(frame, offset, length);
            } else {
                request.addFrames(UnsafeByteOperations.unsafeWrap(frame, offset, length));
                send();
            }
            return lastSequence;
        } finally {
            lock.unlock();
        }
    }

    private boolean canSend(int length) throws RemoteException {
        throwIfFailed();
        return call.isReady()
                && !completed
                && awaitingGrant.size() < 2
                && (inFlightBytes == 0 || inFlightBytes + length <= maxInFlightBytes);
    }

    private void addToBatch(byte[] frame, int offset, int length) {
        if (batch.length == 0) {
            batch = new byte[BATCH_BYTES + SMALL_FRAME_BYTES];
        }
        System.arraycopy(frame, offset, batch, batchBytes, length);
        request.addFrames(UnsafeByteOperations.unsafeWrap(batch, batchBytes, length));
        batchBytes += length;
        if (batchBytes >= BATCH_BYTES || request.getFramesCount() == ParsedPutRequest.MAX_FRAMES) {
            send();
        }
    }

    /** Rethrows an earlier failure. Requires the lock. */
    private void throwIfFailed() throws RemoteException {
        if (failure != null) {
            throw failure;
        }
    }

    /** Sends the batch; its bytes have been copied when this returns. Requires the lock. */
    private void send() {
        if (request.getFramesCount() > 0) {
            if (session.needsGrants()) {
                queueForGrant();
            } else {
                call.sendMessage(request.build());
            }
            request = PutRequest.newBuilder();
            batchBytes = 0;
        }
    }

    private void queueForGrant() {
        for (int i = 0; i < request.getFramesCount(); i++) {
            request.setFrames(i, ByteString.copyFrom(request.getFrames(i).asReadOnlyByteBuffer()));
        }
        awaitingGrant.add(request.build());
        if (awaitingGrant.size() == 1) {
            requestNextGrant();
        }
    }

    private void requestNextGrant() {
        PutRequest next = awaitingGrant.peek();
        if (next != null) {
            call.sendMessage(next.toBuilder()
                    .clearFrames()
                    .setAskBytes(Math.max(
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
            throwIfFailed();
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
            return durableSequence;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void awaitDurable(long sequence) throws RemoteException {
        lock.lock();
        try {
            if (sequence > lastSequence) {
                throw new IllegalArgumentException(
                        "Frame " + sequence + " has not been sent; the last is " + lastSequence);
            }
            if (durableSequence < sequence) {
                flush();
                await(() -> durableSequence >= sequence, "frame " + sequence + " to become durable");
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
            throwIfFailed();
            if (!halfClosed) {
                send();
                halfClosed = true;
                await(awaitingGrant::isEmpty, "a grant for the last frames");
                call.halfClose();
            }
            if (!completed) {
                await(() -> completed, "the end of the stream of frames");
            }
            throwIfFailed();
            if (durableSequence < lastSequence) {
                throw new RemoteException.Unknown(
                        "The storage ended the stream after acknowledging %s of %s frames"
                                .formatted(durableSequence, lastSequence),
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
                awaitingGrant.clear();
                call.cancel("The sender closed the stream", null);
            }
        } finally {
            lock.unlock();
        }
    }

    private interface Holds {
        boolean isMet() throws RemoteException;
    }

    /** Waits for a condition, and fails if the storage sends nothing for the stall timeout. Requires the lock. */
    private void await(Holds condition, String what) throws RemoteException {
        long seen = eventCount;
        long nanos = stallTimeoutNanos;
        while (true) {
            throwIfFailed();
            if (condition.isMet()) {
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
                throw abort(new RemoteException.Unknown("Interrupted waiting for " + what, e));
            }
            if (eventCount != seen) {
                seen = eventCount;
                nanos = stallTimeoutNanos;
            } else if (nanos <= 0) {
                throw abort(new RemoteException.Unknown(
                        "The storage was silent for %s ms while waiting for %s"
                                .formatted(stallTimeoutNanos / 1_000_000, what),
                        null));
            }
        }
    }

    private RemoteException abort(RemoteException reason) {
        if (failure == null) {
            failure = reason;
        }
        awaitingGrant.clear();
        call.cancel(reason.getMessage(), reason);
        return reason;
    }

    private final class Callbacks extends ClientCall.Listener<PutReply> {
        @Override
        public void onMessage(PutReply reply) {
            LongConsumer currentListener;
            lock.lock();
            try {
                eventCount++;
                durableSequence = Math.max(durableSequence, Math.min(reply.getDurableSequence(), lastSequence));
                for (Sent next = inFlight.peek();
                        next != null && next.sequence() <= durableSequence;
                        next = inFlight.peek()) {
                    inFlightBytes -= next.bytes();
                    inFlight.remove();
                }
                if (reply.getGranted() && !awaitingGrant.isEmpty()) {
                    call.sendMessage(awaitingGrant.remove());
                    requestNextGrant();
                }
                currentListener = listener;
                changed.signalAll();
            } finally {
                lock.unlock();
            }
            if (currentListener != null) {
                currentListener.accept(reply.getDurableSequence());
            }
        }

        @Override
        public void onReady() {
            lock.lock();
            try {
                eventCount++;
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
