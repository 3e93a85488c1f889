package io.holdfast.agent.service;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.transport.wire.RpcErrors;

/** A gRPC reply stream that blocks the sender for flow control. */
final class ReplyStream<T> {
    private final ServerCallStreamObserver<T> call;
    private boolean disconnected;

    /** Cancelled when the caller disconnects. */
    final JobMonitor monitor = new JobMonitor((_, _, _) -> {});

    ReplyStream(ServerCallStreamObserver<T> call) {
        this.call = call;
        call.setOnReadyHandler(this::onReady);
        call.setOnCancelHandler(this::onDisconnect);
    }

    private synchronized void onReady() {
        notifyAll();
    }

    private synchronized void onDisconnect() {
        disconnected = true;
        monitor.cancel();
        notifyAll();
    }

    /** Sends a message once the call is ready. Returns false if the caller has disconnected. */
    synchronized boolean send(T message) throws InterruptedException {
        while (!disconnected && !call.isReady()) {
            wait(1_000);
        }
        try {
            if (!disconnected) {
                call.onNext(message);
            }
        } catch (StatusRuntimeException e) {
            // The call was closed because its peer is revoked, as by a key rotation.
            onDisconnect();
        }
        return !disconnected;
    }

    synchronized void complete() {
        if (!disconnected) {
            call.onCompleted();
        }
    }

    synchronized void fail(Throwable e) {
        if (!disconnected) {
            call.onError(RpcErrors.fromHandler(e));
        }
    }
}
