package io.holdfast.agent.tls;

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
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;

/**
 * The threads of all gRPC servers of this process, and their sockets, which ask {@link Admission} before anything is made
 * for a new connection. gRPC lets nobody near its own.
 */
final class ServerLoops {
    private static final EventLoopGroup ACCEPT = group(1, "grpc-accept");

    /** As many as gRPC would take. */
    private static final EventLoopGroup SERVE = group(0, "grpc-serve");

    private ServerLoops() {}

    private static EventLoopGroup group(int threads, String name) {
        IoHandlerFactory io =
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), io);
    }

    static NettyServerBuilder in(NettyServerBuilder builder) {
        return builder.bossEventLoopGroup(ACCEPT)
                .workerEventLoopGroup(SERVE)
                .channelFactory(ServerLoops::listener);
    }

    private static ServerChannel listener() {
        ServerChannel listener =
                Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
        listener.pipeline().addFirst(new Door());
        return listener;
    }

    /** What a listener reads are new connections. */
    private static final class Door extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            Channel channel = (Channel) connection;
            if (!Admission.ofProcess().enter()) {
                channel.unsafe().closeForcibly();
                return;
            }
            var _ = channel.closeFuture().addListener(_ -> Admission.ofProcess().leave());
            context.fireChannelRead(connection);
        }
    }
}
