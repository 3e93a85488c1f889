package io.holdfast.node.rest;

import io.holdfast.agent.tls.OpenConnections;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Bounds the work that the JDK's TLS does by itself, at a server where everybody may shake hands. One record may hold three thousand
 * requests for new keys, which take 50 ms, and nothing shows that before they are done. So TLS gets one record at a time, and who sends
 * more than a few without content is cut. He may come again; so from his address a stranger's records are then read only when they are
 * short. While such records come from ever new addresses, that holds for all strangers. Thread-safe.
 */
final class TlsRecords {
    /** Room for a request with its cookies. */
    static final int SHORT_BYTES = 4 << 10;

    /** Of a stranger's connection: many times what a handshake and his requests take. */
    static final int OF_STRANGER = 256;

    /** Without content, on one connection: the end of the handshake, the last word, and new keys a few times. */
    private static final int MOST_EMPTY_BYTES = 512;

    /** What such a record counts for at least. */
    private static final int LEAST_BYTES = 64;

    private static final int HEADER_BYTES = 5;
    private static final int FIRST_TYPE = 20;
    private static final int LAST_TYPE = 23;
    private static final int VERSION = 3;

    private static final int ADDRESSES = 1024;
    private static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** So many new addresses may try it at once, and then one in each of these times. */
    private static final int AT_ONCE = 8;

    private static final long EACH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LongSupplier nanoClock;

    /** When each was cut last. */
    private final SequencedMap<ByteBuffer, Long> cut = new LinkedHashMap<>();

    /** When the last new address no longer counts. */
    private long calm;

    TlsRecords(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.calm = nanoClock.getAsLong();
    }

    /** Stands around the TLS of a connection. */
    void bound(Channel channel, BooleanSupplier stranger) {
        String tls = channel.pipeline().context(SslHandler.class).name();
        Records records =
                new Records(
                        channel.pipeline().get(SslHandler.class),
                        OpenConnections.network(channel.remoteAddress()),
                        stranger);
        channel.pipeline().addBefore(tls, null, records).addAfter(tls, null, records.new Content());
    }

    /** Whether a stranger from there may send long records. */
    synchronized boolean trusts(ByteBuffer address) {
        long now = nanoClock.getAsLong();
        return !wasCut(address, now) && calm - now <= AT_ONCE * EACH_NANOS;
    }

    /** Somebody from there is cut. @return whether that goes on and on */
    synchronized boolean cuts(ByteBuffer address) {
        long now = nanoClock.getAsLong();
        boolean again = !trusts(address);
        if (!wasCut(address, now)) {
            calm = now + Math.clamp(calm - now, 0, AT_ONCE * EACH_NANOS) + EACH_NANOS;
        }
        cut.putLast(address, now);
        if (cut.size() > ADDRESSES) {
            cut.pollFirstEntry();
        }
        return again;
    }

    private synchronized boolean wasCut(ByteBuffer address, long now) {
        Long last = cut.get(address);
        return last != null && now - last < REMEMBERED_NANOS;
    }

    /** Of one connection. */
    private final class Records extends ChannelInboundHandlerAdapter {
        private final SslHandler tls;
        private final ByteBuffer from;
        private final BooleanSupplier stranger;
        private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);

        /** Of the record that is coming, once its header is whole. */
        private int left;

        /** The number of that record. */
        private long record = 1;

        private int emptyBytes;
        private boolean content;

        Records(SslHandler tls, ByteBuffer from, BooleanSupplier stranger) {
            this.tls = tls;
            this.from = from;
            this.stranger = stranger;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf read = (ByteBuf) message;
            try {
                while (read.isReadable() && context.channel().isOpen()) {
                    pass(context, read);
                }
            } finally {
                read.release();
            }
        }

        /** Hands on what has come of one record. */
        private void pass(ChannelHandlerContext context, ByteBuf read) {
            int bytes = 0;
            while (header.hasRemaining() && bytes < read.readableBytes()) {
                header.put(read.getByte(read.readerIndex() + bytes++));
                left = header.hasRemaining() ? 0 : length();
            }
            // For each part: he may have begun long records on many connections before he was cut
            // on the first.
            if (!header.hasRemaining() && !mayGoOn()) {
                if (wasCut(from, nanoClock.getAsLong())) {
                    Connections.floods(context.channel());
                }
                Connections.cut(context.channel());
                return;
            }
            int some = Math.min(left, read.readableBytes() - bytes);
            left -= some;
            context.fireChannelRead(read.readRetainedSlice(bytes + some));
            if (!header.hasRemaining() && left == 0) {
                ended(context.channel());
            }
        }

        private int length() {
            return header.getChar(3);
        }

        private boolean mayGoOn() {
            // Netty finds the end of other records elsewhere.
            if (header.get(0) < FIRST_TYPE
                    || header.get(0) > LAST_TYPE
                    || header.get(1) != VERSION) {
                return false;
            }
            // The first is a hello, and has no keys yet.
            if (record == 1 || !stranger.getAsBoolean()) {
                return true;
            }
            return record <= OF_STRANGER && (length() <= SHORT_BYTES || trusts(from));
        }

        /** What ends the handshake may have more behind it, and may end it with a failure after all that. */
        private void ended(Channel channel) {
            if (!content && record > 1 && tls.handshakeFuture().isDone()) {
                emptyBytes += Math.max(LEAST_BYTES, length());
                if (emptyBytes > MOST_EMPTY_BYTES) {
                    if (cuts(from)) {
                        Connections.floods(channel);
                    }
                    Connections.cut(channel);
                }
            }
            header.clear();
            content = false;
            record++;
        }

        /** Sees what TLS makes of them. */
        private final class Content extends ChannelInboundHandlerAdapter {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                content |= message instanceof ByteBuf plain && plain.isReadable();
                context.fireChannelRead(message);
            }
        }
    }
}
