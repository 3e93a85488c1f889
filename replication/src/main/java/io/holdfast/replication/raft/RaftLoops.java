package io.holdfast.replication.raft;

import io.holdfast.agent.tls.Doorman;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.util.AttributeKey;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/** What {@code agent.tls.ServerLoops} does for the agents' services, for Ratis' own copy of gRPC. */
final class RaftLoops {
    /** Of each connection that was let in. */
    static final AttributeKey<Doorman.Guest> GUEST = AttributeKey.valueOf("holdfast.guest");

    private static final EventLoopGroup ACCEPT = group(1, "raft-accept");
    private static final EventLoopGroup SERVE = group(0, "raft-serve");

    private RaftLoops() {}

    private static EventLoopGroup group(int threads, String name) {
        DefaultThreadFactory made = new DefaultThreadFactory(name, true);
        return Epoll.isAvailable()
                ? new EpollEventLoopGroup(threads, made)
                : new NioEventLoopGroup(threads, made);
    }

    static NettyServerBuilder in(NettyServerBuilder builder) {
        return builder.bossEventLoopGroup(ACCEPT)
                .workerEventLoopGroup(SERVE)
                .channelFactory(RaftLoops::listener);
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
