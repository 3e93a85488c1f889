package io.holdfast.web.http;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;

/**
 * Limits the work that the JDK's TLS does by itself at a port that needs no client certificate. One record can hold three
 * thousand KeyUpdates, which take 50 ms and queue as many answers. So TLS gets one record at a time, and a peer that sends more
 * than a few without content is disconnected, and its address is charged. For one connection.
 */
public final class TlsRecordLimiter extends ChannelInboundHandlerAdapter {
    /** Many times the number of TLS records that a handshake and a sign-in need. */
    static final int MAX_ANONYMOUS_RECORDS = 256;

    /** The budget for records without application data: enough for the handshake's end, close_notify and a few KeyUpdates. */
    private static final int MAX_EMPTY_BYTES = 512;

    /** A record without content counts as at least this many bytes. */
    private static final int MIN_EMPTY_BYTES = 64;

    /** The CPU time charged to a disconnected peer's address: twice the cost of the worst record. */
    private static final long PENALTY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final int HEADER_BYTES = 5;
    private static final int MIN_CONTENT_TYPE = 20;
    private static final int MAX_CONTENT_TYPE = 23;
    private static final int TLS_MAJOR_VERSION = 3;

    private final SslHandler tls;
    private final ConnectionLimiter.Connection connection;
    private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);

    /** Valid once the current record's header is complete. */
    private int remainingRecordBytes;

    private long recordNumber = 1;
    private int emptyBytes;
    private boolean hasContent;

    private TlsRecordLimiter(Channel channel) {
        this.tls = channel.pipeline().get(SslHandler.class);
        this.connection = HttpConnectionLimiter.connectionOf(channel);
    }

    /** Installs the handlers before and behind the TLS of a connection. */
    public static void install(Channel channel) {
        String tls = channel.pipeline().context(SslHandler.class).name();
        TlsRecordLimiter records = new TlsRecordLimiter(channel);
        channel.pipeline().addBefore(tls, null, records).addAfter(tls, null, records.new Content());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf buffer = (ByteBuf) message;
        try {
            while (buffer.isReadable() && context.channel().isOpen()) {
                forwardRecord(context, buffer);
            }
        } finally {
            buffer.release();
        }
    }

    /** Forwards the available bytes of the current record, and no more. */
    private void forwardRecord(ChannelHandlerContext context, ByteBuf buffer) {
        int bytes = 0;
        while (header.hasRemaining() && bytes < buffer.readableBytes()) {
            header.put(buffer.getByte(buffer.readerIndex() + bytes++));
            remainingRecordBytes = header.hasRemaining() ? 0 : recordLength();
        }
        if (!header.hasRemaining() && !isRecordAllowed()) {
            HttpConnectionLimiter.closeImmediately(context.channel());
            return;
        }
        int some = Math.min(remainingRecordBytes, buffer.readableBytes() - bytes);
        remainingRecordBytes -= some;
        context.fireChannelRead(buffer.readRetainedSlice(bytes + some));
        if (!header.hasRemaining() && remainingRecordBytes == 0) {
            onRecordEnd(context.channel());
        }
    }

    private int recordLength() {
        return header.getChar(3);
    }

    private boolean isRecordAllowed() {
        // Reject other record types and versions, which Netty would frame differently from this
        // class.
        if (header.get(0) < MIN_CONTENT_TYPE
                || header.get(0) > MAX_CONTENT_TYPE
                || header.get(1) != TLS_MAJOR_VERSION) {
            return false;
        }
        return connection.isAuthenticated() || (recordNumber <= MAX_ANONYMOUS_RECORDS && connection.mayRead());
    }

    /** The record that ends the handshake counts, too: KeyUpdates may follow in it, even if the handshake then fails. */
    private void onRecordEnd(Channel channel) {
        if (!hasContent && recordNumber > 1 && tls.handshakeFuture().isDone()) {
            emptyBytes += Math.max(MIN_EMPTY_BYTES, recordLength());
            if (emptyBytes > MAX_EMPTY_BYTES) {
                connection.chargeCpu(PENALTY_NANOS);
                HttpConnectionLimiter.closeImmediately(channel);
            }
        }
        header.clear();
        hasContent = false;
        recordNumber++;
    }

    /** Notes whether TLS has found content in the current record. */
    private final class Content extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            hasContent |= message instanceof ByteBuf plain && plain.isReadable();
            context.fireChannelRead(message);
        }
    }
}
