package io.holdfast.agent.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Stands before TLS where an agent speaks, and stops reading for a while when it says much in small parts. A read, a record of
 * TLS, a frame and a call each cost a loop microseconds however few bytes they have, and others wait for that loop. They are
 * counted in crumbs, of about a microsecond each; each KiB that passes pays for one, so backups and restores are not slowed.
 * Nobody is cut for that alone: a long listing is small parts, too. For one connection.
 */
final class Crumbs extends ChannelDuplexHandler {
    /** That an agent may have unpaid, on all its connections; and how many more in a second. */
    static final int A_SECOND = 100_000;

    /** Of a short one: a backup may come packet by packet. */
    private static final int OF_READ = 4;

    private static final int OF_HEAVY = 40;

    /** The most that one frame is charged: the first call to a process loads classes for much longer. */
    private static final int OF_SLOWEST = 5_000;

    /** No honest agent has to wait so long, in seconds: all its calls at once, and each the slowest, come to less than two. */
    private static final int OVERDRAWN_SECONDS = 5;

    private static final int BYTES_THAT_PAY = 1024;

    /** Of long headers and such; and all of a peer who may call nothing, and has only to be told so. */
    private static final int BYTES_THAT_COST = 8;

    /** What TLS adds to each record. It does not show them, but this does. */
    private static final int RECORD_BYTES = 22;

    /** The JDK's TLS takes any number of requests for new keys in a record, at 15 microseconds for 5 bytes. */
    private static final int OF_JDK_RECORD = 16;

    /** Records of the JDK's TLS that may wait for an agent: more than {@link FrameBuffers} lets frames wait. */
    static final int MOST_WAITING = 40_000;

    private final boolean jdk;
    private final FrameBuffers frames;
    private final Account account;
    private final boolean welcome;
    private final Runnable floods;
    private long reads;
    private long readBytes;
    private long writtenBytes;
    private long records;
    private long counted;
    private boolean paused;
    private @Nullable Future<?> pause;

    /** What an agent owes. Thread-safe. */
    static final class Account {
        private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

        private final LongSupplier nanoClock;

        private final AtomicInteger waiting = new AtomicInteger();

        /** When it owes nothing. */
        private long free;

        private long since;
        private long waited;

        Account(LongSupplier nanoClock) {
            this.nanoClock = nanoClock;
            this.since = nanoClock.getAsLong();
            this.free = since;
        }

        /** @return for how many nanoseconds nothing is to be read */
        synchronized long add(long crumbs) {
            long now = nanoClock.getAsLong();
            long owed = Math.max(0, Math.max(0, free - now) + crumbs * (SECOND / A_SECOND));
            free = now + owed;
            return Math.max(0, owed - SECOND);
        }

        /** A frame without a message has taken so many nanoseconds of a processor. The usual ones are counted elsewhere. */
        void took(long nanos) {
            var _ = add(Math.clamp(TimeUnit.NANOSECONDS.toMicros(nanos) - OF_HEAVY, 0, OF_SLOWEST));
        }

        boolean isOverdrawn() {
            return add(0) > OVERDRAWN_SECONDS * SECOND;
        }

        /** A connection waits. @return true each time that they have for ten seconds of a minute */
        synchronized boolean waits(long nanos) {
            long now = nanoClock.getAsLong();
            if (now - since > 60 * SECOND) {
                since = now;
                waited = 0;
            }
            waited += nanos;
            if (waited < 10 * SECOND) {
                return false;
            }
            waited = 0;
            return true;
        }
    }

    /**
     * @param frames stands behind TLS on the same connection
     * @param welcome whether the peer may call anything here
     * @param floods told when the agent goes on and on
     */
    Crumbs(FrameBuffers frames, Account account, boolean welcome, Runnable floods) {
        this(frames, account, welcome, floods, !OpenSsl.isAvailable());
    }

    /** @param jdk whether TLS is the JDK's, in the place of BoringSSL */
    Crumbs(FrameBuffers frames, Account account, boolean welcome, Runnable floods, boolean jdk) {
        this.jdk = jdk;
        this.frames = frames;
        this.account = account;
        this.welcome = welcome;
        this.floods = floods;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (paused) {
            // Only of a peer that has closed: then Netty reads all that is left, asked or not.
            read.release();
            var _ = context.close();
            return;
        }
        reads += read.readableBytes() < BYTES_THAT_PAY ? 1 : 0;
        readBytes += read.readableBytes();
        context.fireChannelRead(read);
        count(context);
    }

    /** The first frames may have come with the end of the handshake, before this stood here. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (readBytes == 0 && !paused) {
            count(context);
        }
        context.fireChannelReadComplete();
    }

    private void count(ChannelHandlerContext context) {
        records = Math.max(records, (readBytes - frames.bytes()) / RECORD_BYTES);
        long all =
                OF_READ * reads
                        + records * (jdk ? OF_JDK_RECORD : 1)
                        + frames.frames()
                        + OF_HEAVY * frames.heavyFrames()
                        + frames.unusualBytes() / BYTES_THAT_COST
                        + (welcome
                                ? -(readBytes + writtenBytes) / BYTES_THAT_PAY
                                : readBytes / BYTES_THAT_COST);
        long nanos = account.add(all - counted);
        counted = all;
        if (nanos > 0) {
            paused = true;
            context.channel().config().setAutoRead(false);
            pause =
                    context.executor()
                            .schedule(
                                    () -> {
                                        paused = false;
                                        context.channel().config().setAutoRead(true);
                                    },
                                    nanos,
                                    TimeUnit.NANOSECONDS);
            if (account.waits(nanos)) {
                floods.run();
            }
        }
    }

    /** TLS and HTTP/2 ask for the rest of what has begun. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!paused) {
            context.read();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        int bytes = message instanceof ByteBuf out ? out.readableBytes() : 0;
        writtenBytes += bytes;
        if (!jdk || bytes == 0) {
            var _ = context.write(message, promise);
            return;
        }
        // It answers each request for new keys by itself, whether the agent reads or not.
        boolean tooMany = account.waiting.incrementAndGet() > MOST_WAITING;
        var _ =
                context.write(
                        message,
                        promise.unvoid().addListener(_ -> account.waiting.decrementAndGet()));
        if (tooMany && context.channel().isOpen()) {
            floods.run();
            var _ = context.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (pause != null) {
            pause.cancel(false);
        }
    }
}
