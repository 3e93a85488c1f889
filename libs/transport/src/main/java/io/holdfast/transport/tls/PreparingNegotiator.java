package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.util.function.BiConsumer;

/** A negotiator that prepares each new connection before its handshake. It is gRPC's only hook this early in a connection. */
record PreparingNegotiator(ProtocolNegotiator delegate, BiConsumer<Channel, GrpcHttp2ConnectionHandler> prepare)
        implements ProtocolNegotiator {
    @Override
    public AsciiString scheme() {
        return delegate.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http) {
        ChannelHandler negotiation = delegate.newHandler(http);
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                prepare.accept(context.channel(), http);
                context.pipeline().replace(this, null, negotiation);
            }
        };
    }

    @Override
    public void close() {
        delegate.close();
    }
}
