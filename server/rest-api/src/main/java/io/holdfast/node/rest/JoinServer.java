package io.holdfast.node.rest;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.Invitation;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.transport.join.JoinRequest;
import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.http.HandshakeMemoryLimiter;
import io.holdfast.web.http.HttpConnectionLimiter;
import io.holdfast.web.http.RequestHeaderLimiter;
import io.holdfast.web.http.TlsRecordLimiter;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpChunkedInput;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.stream.ChunkedNioFile;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTPS server for joining peers, which have no certificate yet: four calls (ROLES.md). It is separate and single-threaded,
 * so that the REST API accepts no anonymous peers and a firewall can block joining alone.
 *
 * <p>A connection carries one request, of at most {@value #MAX_WIRE_BYTES} bytes including the handshake, within {@value
 * #REQUEST_TIMEOUT_SECONDS} s. For the {@link ConnectionLimiter}, it is authenticated once it has presented an invitation. Up
 * to {@value #MAX_DOWNLOADERS} invitations may download the agent at once, with two downloads each.
 */
public final class JoinServer implements AutoCloseable {
    static final int MAX_WIRE_BYTES = 16 << 10;
    private static final int REQUEST_TIMEOUT_SECONDS = 10;
    private static final int RESPONSE_TIMEOUT_SECONDS = 60;
    private static final int DOWNLOAD_TIMEOUT_SECONDS = 1800;
    private static final int MAX_DOWNLOADERS = 32;
    private static final int MAX_DOWNLOADS_EACH = 2;
    private static final int MAX_LINE_BYTES = 256;
    private static final int MAX_HEADER_BYTES = 2048;
    private static final Pattern FETCH_PATTERN =
            Pattern.compile("GET /join/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})(/agent)?");
    private static final Logger LOG = LoggerFactory.getLogger(JoinServer.class);

    private final SslContext tls;
    private final JoinHandler handler;
    private final Supplier<Optional<Path>> agentArchive;
    private final EventLoopGroup eventLoop;
    private final HandshakeMemoryLimiter handshakeLimiter = new HandshakeMemoryLimiter();
    private final Multiset<UUID> downloads = HashMultiset.create();
    private int port;

    private JoinServer(TlsMaterial material, JoinHandler handler, Supplier<Optional<Path>> agentArchive)
            throws IOException {
        this.tls = SslContextBuilder.forServer(material.keyManagerWithRoot())
                .protocols("TLSv1.3")
                .sessionCacheSize(1)
                .build();
        this.handler = handler;
        this.agentArchive = agentArchive;
        this.eventLoop = new MultiThreadIoEventLoopGroup(
                1, new DefaultThreadFactory("join-door", true), NioIoHandler.newFactory());
    }

    /** Opens a node's join port. @throws IOException when its port is taken */
    public static JoinServer open(NodeConfig config, TlsMaterial tls, JoinHandler handler) throws IOException {
        Endpoint address = Invitation.joinEndpoint(
                config.listen().endpointAt(config.listen().rest()));
        return open(
                new InetSocketAddress(BindAddressChooser.bindHost(address.host()), address.requirePort()),
                tls,
                handler,
                Invitation::agentArchive);
    }

    static JoinServer open(
            InetSocketAddress address, TlsMaterial tls, JoinHandler handler, Supplier<Optional<Path>> agentArchive)
            throws IOException {
        JoinServer server = new JoinServer(tls, handler, agentArchive);
        ChannelFuture bound = new ServerBootstrap()
                .group(server.eventLoop)
                .channel(NioServerSocketChannel.class)
                .handler(new HttpConnectionLimiter.Acceptor(ConnectionLimiter.MAX_PENDING))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        server.initPipeline(channel);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            server.close();
            throw new IOException(
                    "The join service cannot listen at %s:%s, two ports above the REST API: %s. Stop what holds the port"
                            .formatted(
                                    address.getHostString(),
                                    address.getPort(),
                                    bound.cause().getMessage()),
                    bound.cause());
        }
        server.port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
        return server;
    }

    int port() {
        return port;
    }

    private void initPipeline(Channel channel) {
        Connection connection = new Connection(channel);
        channel.closeFuture().addListener(_ -> connection.cancelDeadline());
        channel.pipeline()
                .addLast(
                        new Meter(),
                        tls.newHandler(channel.alloc()),
                        new HttpServerCodec(MAX_LINE_BYTES, MAX_HEADER_BYTES, JoinRequest.MAX_BYTES),
                        new HttpObjectAggregator(JoinRequest.MAX_BYTES, true),
                        new ChunkedWriteHandler(),
                        connection);
        handshakeLimiter.install(channel.pipeline());
        TlsRecordLimiter.install(channel);
        RequestHeaderLimiter.install(channel.pipeline());
    }

    /** Closes a connection that sends more bytes than a handshake and a request need. */
    private static final class Meter extends ChannelInboundHandlerAdapter {
        private long receivedBytes;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf read = (ByteBuf) message;
            receivedBytes += read.readableBytes();
            if (receivedBytes > MAX_WIRE_BYTES) {
                read.release();
                var _ = context.close();
            } else {
                context.fireChannelRead(read);
            }
        }
    }

    /** Handles the single request of one connection. */
    private final class Connection extends SimpleChannelInboundHandler<FullHttpRequest> {
        private final Channel channel;
        private Future<?> deadline;
        private boolean requestReceived;

        Connection(Channel channel) {
            this.channel = channel;
            this.deadline = scheduleClose(channel, REQUEST_TIMEOUT_SECONDS);
        }

        private static Future<?> scheduleClose(Channel channel, int seconds) {
            return channel.eventLoop()
                    .schedule(() -> HttpConnectionLimiter.closeImmediately(channel), seconds, TimeUnit.SECONDS);
        }

        private void resetDeadline(int seconds) {
            deadline.cancel(false);
            deadline = scheduleClose(channel, seconds);
        }

        void cancelDeadline() {
            deadline.cancel(false);
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) throws IOException {
            if (requestReceived || !channel.isActive()) {
                return;
            }
            requestReceived = true;
            String call = request.decoderResult().isSuccess() ? request.method() + " " + request.uri() : "";
            String body = request.content().toString(StandardCharsets.UTF_8);
            String from =
                    ((InetSocketAddress) channel.remoteAddress()).getAddress().getHostAddress();
            Matcher fetch = FETCH_PATTERN.matcher(call);
            if (fetch.matches()) {
                serveScriptOrAgent(UUID.fromString(fetch.group(1)), fetch.group(2) != null);
            } else if (call.equals("POST " + JoinRequest.CLAIM_PATH)) {
                handleJoinRequest(body, joinRequest -> handler.claim(joinRequest, from));
            } else if (call.equals("POST " + JoinRequest.DONE_PATH)) {
                handleJoinRequest(body, handler::completeJoin);
            } else {
                refuse(HttpResponseStatus.NOT_FOUND, "This port only accepts join requests with a token");
            }
        }

        private void handleJoinRequest(String body, Function<JoinRequest, Json> action) {
            resetDeadline(RESPONSE_TIMEOUT_SECONDS);
            Thread.startVirtualThread(() -> {
                try {
                    JoinRequest joinRequest = JoinRequest.parse(body);
                    Json answer = action.apply(joinRequest);
                    markAuthenticated(joinRequest.invitation());
                    send(HttpResponseStatus.OK, answer.print());
                } catch (ApiException e) {
                    refuse(
                            HttpResponseStatus.valueOf(e.kind().httpStatus()),
                            e.getMessage() + (e.next().isEmpty() ? "" : ". " + e.next()));
                } catch (FormatException e) {
                    refuse(HttpResponseStatus.BAD_REQUEST, "The request is not understood; compare the versions");
                } catch (RuntimeException e) {
                    LOG.error("A join request failed", e);
                    refuse(HttpResponseStatus.INTERNAL_SERVER_ERROR, "The node has failed; see its log");
                }
            });
        }

        private void markAuthenticated(UUID invitation) {
            HttpConnectionLimiter.authenticate(channel, "invitation/" + invitation);
        }

        private void serveScriptOrAgent(UUID invitation, boolean wantsAgent) throws IOException {
            Optional<String> script = handler.installScript(invitation);
            if (script.isEmpty()) {
                refuse(HttpResponseStatus.GONE, "This join command was used, or has expired. Ask for a new one");
                return;
            }
            markAuthenticated(invitation);
            if (wantsAgent) {
                sendAgentArchive(invitation);
            } else {
                send(HttpResponseStatus.OK, script.get());
            }
        }

        private void sendAgentArchive(UUID invitation) throws IOException {
            Optional<Path> file = agentArchive.get();
            if (file.isEmpty()) {
                refuse(HttpResponseStatus.NOT_FOUND, "This node's installation has no agent archive");
            } else if (!mayDownload(invitation)) {
                refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "Too many agent downloads at the moment");
            } else {
                downloads.add(invitation);
                channel.closeFuture().addListener(_ -> downloads.remove(invitation));
                resetDeadline(DOWNLOAD_TIMEOUT_SECONDS);
                ChunkedNioFile chunks = new ChunkedNioFile(file.get().toFile());
                send(HttpResponseStatus.OK, chunks.length(), new HttpChunkedInput(chunks));
            }
        }

        private boolean mayDownload(UUID invitation) {
            return downloads.contains(invitation)
                    ? downloads.count(invitation) < MAX_DOWNLOADS_EACH
                    : downloads.elementSet().size() < MAX_DOWNLOADERS;
        }

        private void refuse(HttpResponseStatus status, String message) {
            send(status, Json.object().put("message", message).build().print());
        }

        private void send(HttpResponseStatus status, String text) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            send(status, bytes.length, new DefaultLastHttpContent(Unpooled.wrappedBuffer(bytes)));
        }

        private void send(HttpResponseStatus status, long length, Object content) {
            HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, status);
            head.headers().set(HttpHeaderNames.CONTENT_LENGTH, length).set(HttpHeaderNames.CONNECTION, "close");
            var _ = channel.write(head);
            channel.writeAndFlush(content).addListener(ChannelFutureListener.CLOSE);
        }

        /** Logs only at debug level, so that unauthenticated peers cannot fill the log. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            LOG.debug("Closed the connection from {}", channel.remoteAddress(), cause);
            HttpConnectionLimiter.closeImmediately(channel);
        }
    }

    /** Closes the port and all connections. */
    @Override
    public void close() {
        eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
