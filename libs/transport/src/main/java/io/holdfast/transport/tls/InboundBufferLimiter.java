package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Limits the buffered input from an agent, between TLS and HTTP/2. Each unread DATA frame retains the buffer it arrived in, so
 * one-byte frames could cheaply exhaust memory. Each frame's content is therefore copied to its own buffer
 * ({@link UnpooledBuffers}) and counted until read ({@link UnparsedByteTracker}). A peer that exceeds the limit or pads DATA, which
 * gRPC never does, is disconnected.
 *
 * <p>Unsent output counts too: gRPC applies flow control to messages, but not to refusals or ping replies, so a peer that triggers
 * these without reading is disconnected. {@link OutboundBufferLimiter} counts queued messages, which are dropped when their stream
 * is reset.
 *
 * <p>Settings, pings, window updates and empty messages cost this process more than the peer, so they are limited in proportion to
 * real traffic, as gRPC sends them.
 *
 * <p>The header table size that a peer advertises is capped at the usual value, since gRPC retains that many bytes of sent headers.
 * One instance per connection.
 */
final class InboundBufferLimiter extends ChannelDuplexHandler {
    private static final RefusalLogger REFUSAL_LOG =
            new RefusalLogger(LoggerFactory.getLogger(InboundBufferLimiter.class), System::nanoTime);

    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = 9;
    private static final int DATA_FRAME = 0;
    private static final int HEADERS_FRAME = 1;
    private static final int RESET_FRAME = 3;
    private static final int RESET_BYTES = 4;
    private static final int PING_FRAME = 6;
    private static final int PING_BYTES = 8;
    private static final int ACK_FLAG = 1;
    private static final int SETTINGS_FRAME = 4;
    private static final int PADDED_FLAG = 8;

    /** A 16-bit identifier and a 32-bit value. */
    private static final int SETTING_BYTES = 6;

    /** HTTP/2 defines six settings. Netty stores others in a map that a peer can slow down by choosing identifiers. */
    static final int MAX_SETTINGS_PER_FRAME = 16;

    private static final int HEADER_TABLE_SIZE = 1;

    /** The HTTP/2 default. Capping is safe: an encoder must honour a smaller table size, but need not use a larger one. */
    private static final int MAX_HEADER_TABLE_BYTES = 4096;

    /** The limit of HTTP/2, which only DATA may exceed; see {@link LargeFrames}. */
    private static final int MAX_CONTROL_FRAME_BYTES = 16 << 10;

    /** The burst allowance of frames without message data. A peer earns one more for each frame or KiB sent to it. */
    static final int CONTROL_FRAME_BURST = 2_000;

    /** The rate at which the control frame allowance refills. */
    private static final int CONTROL_FRAMES_PER_SECOND = 200;

    /** A stream's memory use apart from its messages, assuming the largest headers. */
    private static final int STREAM_OVERHEAD_BYTES = 2 * GrpcTls.MAX_HEADER_BYTES;

    private final String peer;
    private final PeerUsage usage;
    private final Http2Connection http;
    private final Map<Http2Stream, UnparsedByteTracker> trackersByStream = new HashMap<>();
    private Runnable onDisconnect = () -> {};
    private @Nullable ChannelPromise lastWrite;
    private int streamId;
    private IntPredicate mayHaveHeaders = _ -> true;
    private byte[] header = new byte[HEADER_BYTES];
    private int headerRead;

    /** The bytes still to forward unchanged, from the preface or a frame that is not inspected. */
    private int passThroughBytes;

    private @Nullable ByteBuf content;
    private boolean inSettingsFrame;
    private boolean disconnected;
    private long controlFrameAllowance = CONTROL_FRAME_BURST;
    private long lastRefillNanos = System.nanoTime();

    /** The memory held for one peer, across all its connections. Thread-safe. */
    static final class PeerUsage {
        /** Allows eight streams, each with a maximum-size message and a full flow-control window. */
        static final long MAX_BYTES = 104L << 20;

        /** Many times more than one pending response for each of an agent's calls. */
        static final long MAX_UNREAD_BYTES = 16L << 20;

        private final AtomicLong bytes = new AtomicLong();
        private final AtomicLong unreadBytes = new AtomicLong();

        private final AtomicInteger streams = new AtomicInteger();
        private final AtomicInteger tlsRecords = new AtomicInteger();
        private final OutboundBufferLimiter.Count unsent = new OutboundBufferLimiter.Count();

        /** Returns the count of open streams; see {@link Http2StreamLimiter}. */
        AtomicInteger streams() {
            return streams;
        }

        long bytes() {
            return bytes.get();
        }

        /** Returns the bytes written for the peer that it has not read yet. */
        long unreadBytes() {
            return unreadBytes.get();
        }
    }

    /** @param peer the peer's name in log messages */
    InboundBufferLimiter(String peer, PeerUsage usage, Http2Connection http) {
        this.peer = peer;
        this.usage = usage;
        this.http = http;
        this.passThroughBytes = http.isServer() ? PREFACE_BYTES : 0;
        http.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamRemoved(Http2Stream removed) {
                UnparsedByteTracker was = trackersByStream.remove(removed);
                releaseAfterLastWrite(was == null ? 0 : was.bufferedBytes());
            }
        });
    }

    /** Releases a closed stream's memory after the last write completes. gRPC holds it until then, and the peer can delay that. */
    private void releaseAfterLastWrite(long bytes) {
        if (lastWrite == null || lastWrite.isDone()) {
            usage.bytes.addAndGet(-bytes);
        } else {
            usage.bytes.addAndGet(STREAM_OVERHEAD_BYTES);
            var _ = lastWrite.addListener(_ -> usage.bytes.addAndGet(-bytes - STREAM_OVERHEAD_BYTES));
        }
    }

    /**
     * Allows each response only two header frames: headers and trailers. HTTP/2 allows any number before a response, and gRPC
     * accumulates them in memory.
     *
     * @return this
     */
    InboundBufferLimiter limitResponseHeaders() {
        Http2Connection.PropertyKey counted = http.newKey();
        mayHaveHeaders = id -> {
            Http2Stream answer = http.stream(id);
            if (answer == null) {
                return true; // a closed stream retains nothing
            }
            Integer before = answer.getProperty(counted);
            int now = before == null ? 1 : before + 1;
            answer.setProperty(counted, now);
            return now <= 2;
        };
        return this;
    }

    /** Sets a callback for when the peer is disconnected for exceeding a limit. */
    void onDisconnect(Runnable listener) {
        onDisconnect = listener;
    }

    /** The handler to put between the JDK's TLS and the socket. */
    TlsBacklogLimiter newTlsBacklogLimiter(Channel channel) {
        return new TlsBacklogLimiter(usage.tlsRecords, () -> disconnect(channel, "it does not read what TLS answers"));
    }

    /** Returns the outbound handler to install ahead of gRPC's. */
    OutboundBufferLimiter newOutboundLimiter(Channel channel) {
        return new OutboundBufferLimiter(usage.unsent, http, reason -> disconnect(channel, reason));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!(message instanceof ByteBuf in)) {
            context.fireChannelRead(message);
            return;
        }
        try {
            while (in.isReadable() && !disconnected && context.channel().isOpen()) {
                if (passThroughBytes > 0) {
                    int some = Math.min(passThroughBytes, in.readableBytes());
                    passThroughBytes -= some;
                    context.fireChannelRead(in.readRetainedSlice(some));
                } else if (content != null) {
                    readPayload(context, content, in);
                } else {
                    header[headerRead++] = in.readByte();
                    if (headerRead == HEADER_BYTES) {
                        headerRead = 0;
                        onFrameHeader(context);
                    }
                }
            }
        } finally {
            in.release();
        }
    }

    /** Checks a frame header and forwards it separately, which is safe because HTTP/2 does not retain it. */
    private void onFrameHeader(ChannelHandlerContext context) {
        int length = (header[0] & 0xff) << 16 | (header[1] & 0xff) << 8 | header[2] & 0xff;
        boolean data = header[3] == DATA_FRAME;
        streamId = ByteBuffer.wrap(header).getInt(5) & Integer.MAX_VALUE;
        if (header[3] == SETTINGS_FRAME && length > MAX_SETTINGS_PER_FRAME * SETTING_BYTES) {
            disconnect(context, "it sends more than " + MAX_SETTINGS_PER_FRAME + " settings at once");
            return;
        }
        if (length > (data ? LargeFrames.BYTES : MAX_CONTROL_FRAME_BYTES)) {
            disconnect(context, "it sends a frame of " + length + " bytes");
            return;
        }
        if (data && (header[4] & PADDED_FLAG) != 0) {
            disconnect(context, "it pads its messages");
            return;
        }
        if (!tryChargeFrame(header[3], length)) {
            disconnect(context, "it sends settings, empty messages and such without end");
            return;
        }
        if (header[3] == HEADERS_FRAME && usage.bytes() > PeerUsage.MAX_BYTES) {
            disconnect(context, "it has left calls that take more than " + PeerUsage.MAX_BYTES + " bytes");
            return;
        }
        if (header[3] == HEADERS_FRAME && !mayHaveHeaders.test(streamId)) {
            disconnect(context, "it answers one call with headers again and again");
            return;
        }
        byte[] whole = header;
        header = new byte[HEADER_BYTES];
        context.fireChannelRead(Unpooled.wrappedBuffer(whole));
        inSettingsFrame = whole[3] == SETTINGS_FRAME;
        if (!data && !inSettingsFrame || length == 0) {
            passThroughBytes = length;
            return;
        }
        // Pooled buffers of a single size leave no gaps that the next cannot fill.
        content = length == LargeFrames.BYTES
                ? context.alloc().directBuffer(length, length)
                : UnpooledBuffers.buffer(length);
    }

    /**
     * Charges a frame without data to the peer's allowance, and returns whether it is allowed. HEADERS cost two: an accepted
     * call earns more than that back, but a refused one only one.
     */
    private boolean tryChargeFrame(int type, int length) {
        if (type == DATA_FRAME && length > 0) {
            return true;
        }
        controlFrameAllowance -= type == HEADERS_FRAME ? 2 : 1;
        if (controlFrameAllowance < 0) {
            long now = System.nanoTime();
            long more = (now - lastRefillNanos) / (1_000_000_000 / CONTROL_FRAMES_PER_SECOND);
            controlFrameAllowance = Math.min(CONTROL_FRAME_BURST, more) - 1;
            lastRefillNanos = now;
        }
        return controlFrameAllowance >= 0;
    }

    private void readPayload(ChannelHandlerContext context, ByteBuf payload, ByteBuf in) {
        payload.writeBytes(in, Math.min(payload.writableBytes(), in.readableBytes()));
        if (!payload.isWritable()) {
            content = null;
            if (inSettingsFrame) {
                capHeaderTableSize(payload);
            } else if (!tryReserve(payload)) {
                payload.release();
                disconnect(
                        context, "it has begun messages that take more than %s bytes".formatted(PeerUsage.MAX_BYTES));
                return;
            }
            context.fireChannelRead(payload);
        }
    }

    private boolean tryReserve(ByteBuf data) {
        Http2Stream httpStream = streamId == 0 ? null : http.stream(streamId);
        if (httpStream == null) {
            return true; // a closed stream retains nothing
        }
        UnparsedByteTracker tracker = trackersByStream.computeIfAbsent(httpStream, _ -> new UnparsedByteTracker());
        releaseConsumed(httpStream, tracker);
        if (usage.bytes() + data.readableBytes() + UnparsedByteTracker.FRAME_OVERHEAD_BYTES > PeerUsage.MAX_BYTES) {
            trackersByStream.forEach(this::releaseConsumed);
        }
        long before = tracker.bufferedBytes();
        tracker.add(data);
        return usage.bytes.addAndGet(tracker.bufferedBytes() - before) <= PeerUsage.MAX_BYTES;
    }

    private void releaseConsumed(Http2Stream httpStream, UnparsedByteTracker tracker) {
        long before = tracker.bufferedBytes();
        tracker.markConsumed(http.local().flowController().unconsumedBytes(httpStream));
        usage.bytes.addAndGet(tracker.bufferedBytes() - before);
    }

    private static void capHeaderTableSize(ByteBuf settings) {
        for (int at = 0; at + SETTING_BYTES <= settings.readableBytes(); at += SETTING_BYTES) {
            if (settings.getUnsignedShort(at) == HEADER_TABLE_SIZE
                    && settings.getUnsignedInt(at + 2) > MAX_HEADER_TABLE_BYTES) {
                settings.setInt(at + 2, MAX_HEADER_TABLE_BYTES);
            }
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        int bytes = message instanceof ByteBuf out ? out.readableBytes() : 0;
        if (message instanceof ByteBuf out && !isAckOrReset(out)) {
            controlFrameAllowance += 1 + (bytes >> 10);
        }
        if (message instanceof ByteBuf out && isReset(out)) {
            int reset = out.getInt(out.readerIndex() + 5);
            context.executor().execute(() -> closeResetStream(reset));
        }
        long cost = (long) bytes + UnparsedByteTracker.FRAME_OVERHEAD_BYTES;
        boolean tooMuch = usage.unreadBytes.addAndGet(cost) > PeerUsage.MAX_UNREAD_BYTES;
        lastWrite = promise.unvoid().addListener(_ -> usage.unreadBytes.addAndGet(-cost));
        var _ = context.write(message, lastWrite);
        if (tooMuch) {
            disconnect(
                    context,
                    "it does not read what it asks for, of which %s bytes wait".formatted(PeerUsage.MAX_UNREAD_BYTES));
        }
    }

    /** Closes a reset stream now. HTTP/2 would keep its queued data until the reset is written, which the peer can delay. */
    private void closeResetStream(int id) {
        Http2Stream reset = http.stream(id);
        // Message data can look like a reset frame, so check the stream's state.
        if (reset != null && reset.isResetSent()) {
            var _ = reset.close();
        }
    }

    private static boolean isReset(ByteBuf frame) {
        return frame.readableBytes() == HEADER_BYTES + RESET_BYTES
                && frame.getByte(frame.readerIndex() + 3) == RESET_FRAME;
    }

    /**
     * Whether an outbound frame is an ACK or a reset, which earns the peer no allowance. Any other frame may legitimately
     * prompt a control frame, since gRPC pings often.
     */
    private static boolean isAckOrReset(ByteBuf frame) {
        int start = frame.readerIndex();
        return switch (frame.readableBytes()) {
            case HEADER_BYTES, HEADER_BYTES + PING_BYTES ->
                (frame.getByte(start + 3) == SETTINGS_FRAME || frame.getByte(start + 3) == PING_FRAME)
                        && (frame.getByte(start + 4) & ACK_FLAG) != 0;
            default -> isReset(frame);
        };
    }

    private void disconnect(ChannelHandlerContext context, String reason) {
        disconnect(context.channel(), reason);
    }

    private void disconnect(Channel channel, String reason) {
        if (disconnected) {
            return;
        }
        disconnected = true;
        REFUSAL_LOG.warn("Closed a connection of " + peer + ": " + reason);
        onDisconnect.run();
        BoundedTlsNegotiator.closeNow(channel);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        trackersByStream.values().forEach(tracker -> usage.bytes.addAndGet(-tracker.bufferedBytes()));
        trackersByStream.clear();
        ByteBuf payload = content;
        if (payload != null) {
            content = null;
            payload.release();
        }
    }
}
