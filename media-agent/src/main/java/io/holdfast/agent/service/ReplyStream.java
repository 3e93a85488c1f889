package io.holdfast.agent.service;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.transport.wire.RpcErrors;

/** A stream of replies that waits until there is room. */
final class ReplyStream<T> {
    private final ServerCallStreamObserver<T> call;
    private boolean gone;

    /** Is cancelled when nobody listens any more. */
    final JobMonitor monitor = new JobMonitor((_, _, _) -> {});

    ReplyStream(ServerCallStreamObserver<T> call) {
        this.call = call;
        call.setOnReadyHandler(this::wake);
        call.setOnCancelHandler(this::leave);
    }

    private synchronized void wake() {
        notifyAll();
    }

    private synchronized void leave() {
        gone = true;
        monitor.cancel();
        notifyAll();
    }

    /** False when nobody listens any more. */
    synchronized boolean send(T message) throws InterruptedException {
        while (!gone && !call.isReady()) {
            wait(1_000);
        }
        try {
            if (!gone) {
                call.onNext(message);
            }
        } catch (StatusRuntimeException e) {
            // The call was closed because its peer is revoked, as by a key rotation.
            leave();
        }
        return !gone;
    }

    synchronized void complete() {
        if (!gone) {
            call.onCompleted();
        }
    }

    synchronized void fail(Throwable e) {
        if (!gone) {
            call.onError(RpcErrors.fromHandler(e));
        }
    }
}
