package io.holdfast.web.http;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** A listening socket in memory, behind the real {@link HttpConnectionLimiter.Acceptor}. */
public final class TestListener implements AutoCloseable {
    private final EmbeddedChannel listener =
            new EmbeddedChannel(new HttpConnectionLimiter.Acceptor(ConnectionLimiter.MAX_PENDING));

    /** A connection from that address; closed when it was refused. */
    public EmbeddedChannel accept(String address, ChannelHandler tls) {
        EmbeddedChannel channel = new EmbeddedChannel(tls) {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(InetAddress.ofLiteral(address), 1);
            }
        };
        listener.writeInbound(channel);
        listener.inboundMessages().clear();
        return channel;
    }

    @Override
    public void close() {
        var _ = listener.close();
    }
}
