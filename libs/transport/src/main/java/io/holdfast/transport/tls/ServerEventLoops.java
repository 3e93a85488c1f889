package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * The event loops and server sockets of all gRPC servers in this process. They consult a {@link ConnectionLimiter} before
 * allocating anything for a connection; gRPC's defaults offer no such hook.
 */
final class ServerEventLoops {
    /** Set on every accepted channel. */
    static final AttributeKey<ConnectionLimiter.Connection> CONNECTION = AttributeKey.valueOf("holdfast.connection");

    private static final EventLoopGroup ACCEPT_GROUP = group(1, "grpc-accept");

    /** Serves the ports that agents may call, with gRPC's default number of threads. */
    private static final EventLoopGroup AGENT_GROUP = group(0, "grpc-serve");

    /** Serves the ports that agents may not call, so that load from agents cannot delay traffic between nodes. */
    private static final EventLoopGroup MEMBER_GROUP = group(0, "grpc-members");

    private ServerEventLoops() {}

    private static EventLoopGroup group(int threads, String name) {
        IoHandlerFactory io = Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), io);
    }

    static NettyServerBuilder configure(NettyServerBuilder builder, boolean forAgents) {
        return builder.bossEventLoopGroup(ACCEPT_GROUP)
                .workerEventLoopGroup(forAgents ? AGENT_GROUP : MEMBER_GROUP)
                .channelFactory(ServerEventLoops::newServerChannel);
    }

    private static ServerChannel newServerChannel() {
        ServerChannel listener = Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        listener.pipeline().addFirst(new Acceptor());
        return listener;
    }

    /** Asks the port's {@link ConnectionLimiter} about each new connection, before its pipeline is built. */
    private static final class Acceptor extends ChannelInboundHandlerAdapter {
        private @Nullable ConnectionLimiter limiter;

        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            if (limiter == null) {
                ConnectionLimiter created =
                        ConnectionLimiter.of(context.channel().localAddress(), ConnectionLimiter.MAX_PENDING);
                var _ = context.channel().closeFuture().addListener(_ -> created.close());
                limiter = created;
            }
            Channel channel = (Channel) accepted;
            ConnectionLimiter.Connection connection = limiter.accept(
                    channel.remoteAddress(),
                    () -> channel.eventLoop().execute(() -> BoundedTlsNegotiator.closeNow(channel)));
            if (connection == null) {
                channel.unsafe().closeForcibly();
                return;
            }
            channel.attr(CONNECTION).set(connection);
            var _ = channel.closeFuture().addListener(_ -> connection.release());
            context.fireChannelRead(channel);
        }
    }
}
