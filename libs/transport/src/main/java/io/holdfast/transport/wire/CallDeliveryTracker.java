package io.holdfast.transport.wire;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Records whether a failed call's request may have left this process, so that {@link RpcErrors} tells Unavailable (certainly not
 * done) from Unknown. Part of every channel of {@code GrpcTls}.
 */
public final class CallDeliveryTracker implements ClientInterceptor {
    public CallDeliveryTracker() {}

    @Override
    public <A, B> ClientCall<A, B> interceptCall(MethodDescriptor<A, B> method, CallOptions options, Channel next) {
        AtomicBoolean sent = new AtomicBoolean();
        CallOptions traced = options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
            @Override
            public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                    @Override
                    public void streamCreated(Attributes transport, Metadata sentHeaders) {
                        sent.set(true);
                    }
                };
            }
        });
        return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, traced)) {
            @Override
            public void start(Listener<B> listener, Metadata headers) {
                super.start(
                        new ForwardingClientCallListener.SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                trailers.discardAll(RpcErrors.NOT_SENT_KEY);
                                if (!status.isOk() && !sent.get()) {
                                    trailers.put(RpcErrors.NOT_SENT_KEY, "1");
                                }
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }
}
