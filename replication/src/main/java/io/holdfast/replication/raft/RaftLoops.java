package io.holdfast.replication.raft;

import io.holdfast.agent.tls.Admission;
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
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;

/** What {@code agent.tls.ServerLoops} does for the agents' services, for Ratis' own copy of gRPC. */
final class RaftLoops {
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
