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
import io.grpc.netty.shaded.io.netty.util.AttributeKey;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * The threads of all gRPC servers of this process, and their sockets, which ask a {@link Doorman} before anything is made
 * for a new connection. gRPC lets nobody near its own.
 */
final class ServerLoops {
    /** Of each connection that was let in. */
    static final AttributeKey<Doorman.Guest> GUEST = AttributeKey.valueOf("holdfast.guest");

    private static final EventLoopGroup ACCEPT = group(1, "grpc-accept");

    /** As many as gRPC would take. */
    private static final EventLoopGroup SERVE = group(0, "grpc-serve");

    /** Of servers that no agent may call: whatever agents make the others do, nodes hear each other. */
    private static final EventLoopGroup MEMBERS = group(0, "grpc-members");

    private ServerLoops() {}

    private static EventLoopGroup group(int threads, String name) {
        IoHandlerFactory io =
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), io);
    }

    static NettyServerBuilder in(NettyServerBuilder builder, boolean forAgents) {
        return builder.bossEventLoopGroup(ACCEPT)
                .workerEventLoopGroup(forAgents ? SERVE : MEMBERS)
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
        private @Nullable Doorman doorman;

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            if (doorman == null) {
                Doorman first = Doorman.at(context.channel().localAddress(), context.executor());
                var _ = context.channel().closeFuture().addListener(_ -> first.close());
                doorman = first;
            }
            Channel channel = (Channel) connection;
            doorman.knock(
                    channel.remoteAddress(),
                    guest -> {
                        channel.attr(GUEST).set(guest);
                        var _ = channel.closeFuture().addListener(_ -> guest.closed());
                        context.fireChannelRead(connection);
                    },
                    () -> channel.unsafe().closeForcibly());
        }
    }
}
