package io.holdfast.transport.dialin;

import com.google.protobuf.ByteString;
import io.grpc.stub.CallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.TunnelData;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Copies bytes both ways between a socket and one end of a tunnel, with flow control. Closing either closes the other. */
final class TunnelBridge implements StreamObserver<TunnelData> {
    private static final int BLOCK_BYTES = 32 << 10;

    private final Socket socket;
    private final Semaphore ready = new Semaphore(0);

    TunnelBridge(Socket socket) {
        this.socket = socket;
    }

    /** For the call's on-ready handler. */
    void onReady() {
        ready.release();
    }

    /** Copies from the socket to the tunnel, blocking until the socket closes. */
    void pump(CallStreamObserver<TunnelData> tunnel) {
        try (socket) {
            socket.setTcpNoDelay(true);
            InputStream in = socket.getInputStream();
            byte[] block = new byte[BLOCK_BYTES];
            for (int count = in.read(block); count >= 0; count = in.read(block)) {
                var _ = ready.drainPermits();
                while (!tunnel.isReady() && !socket.isClosed()) {
                    var _ = ready.tryAcquire(1, TimeUnit.SECONDS);
                }
                tunnel.onNext(TunnelData.newBuilder()
                        .setData(ByteString.copyFrom(block, 0, count))
                        .build());
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            // The connection inside the tunnel breaks, and its caller reports that.
        }
        try {
            tunnel.onCompleted();
        } catch (RuntimeException e) {
            // The call has ended already.
        }
    }

    @Override
    public void onNext(TunnelData message) {
        try {
            message.getData().writeTo(socket.getOutputStream());
        } catch (IOException e) {
            close();
        }
    }

    @Override
    public void onError(Throwable cause) {
        close();
    }

    @Override
    public void onCompleted() {
        close();
    }

    void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is no longer needed.
        }
    }
}
