package io.holdfast.replication.raft;

import io.holdfast.transport.tls.ConnectionLimiter;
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

/** The counterpart of {@code ServerEventLoops} for Ratis' own copy of gRPC. */
final class RaftEventLoops {
    /** Set on every accepted channel. */
    static final AttributeKey<ConnectionLimiter.Connection> CONNECTION_KEY =
            AttributeKey.valueOf("holdfast.connection");

    private static final EventLoopGroup BOSS_GROUP = newGroup(1, "raft-accept");
    private static final EventLoopGroup WORKER_GROUP = newGroup(0, "raft-serve");

    private RaftEventLoops() {}

    private static EventLoopGroup newGroup(int threads, String name) {
        DefaultThreadFactory threadFactory = new DefaultThreadFactory(name, true);
        return Epoll.isAvailable()
                ? new EpollEventLoopGroup(threads, threadFactory)
                : new NioEventLoopGroup(threads, threadFactory);
    }

    static NettyServerBuilder configure(NettyServerBuilder builder) {
        return builder.bossEventLoopGroup(BOSS_GROUP)
                .workerEventLoopGroup(WORKER_GROUP)
                .channelFactory(RaftEventLoops::newServerChannel);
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
                    () -> channel.eventLoop().execute(() -> RaftConnectionLimiter.closeNow(channel)));
            if (connection == null) {
                channel.unsafe().closeForcibly();
                return;
            }
            channel.attr(CONNECTION_KEY).set(connection);
            var _ = channel.closeFuture().addListener(_ -> connection.release());
            context.fireChannelRead(channel);
        }
    }
}
