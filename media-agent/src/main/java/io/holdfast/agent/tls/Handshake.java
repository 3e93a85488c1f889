package io.holdfast.agent.tls;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/** Bounds what one handshake can cost, as {@link Doorman} bounds how many there are. For one connection. */
public final class Handshake {
    /** Some times what any has. In records of one byte, each of them costs microseconds. */
    private static final int MOST_BYTES = 32 << 10;

    /** What a read counts for at least. */
    private static final int READ_BYTES = 128;

    /**
     * All that a dialled agent may say: twice what it needs. It names the issuers that it trusts, and parsing one name can take
     * memory by the square of its length. Who dials may send its first calls with the end of its handshake, so it has no such bound.
     */
    private static final int MOST_OF_DIALLED = 8 << 10;

    private final Doorman.@Nullable Guest guest;
    private long left;
    private int counted;

    private Handshake(Doorman.@Nullable Guest guest, long left) {
        this.guest = guest;
        this.left = left;
    }

    /**
     * At a server.
     *
     * @param guest who answers for the processor time; null where no doorman stands
     */
    public static Handshake accepted(Doorman.@Nullable Guest guest) {
        return new Handshake(guest, Long.MAX_VALUE);
    }

    static Handshake withDialledAgent() {
        return new Handshake(null, MOST_OF_DIALLED);
    }

    /**
     * Lets a server's engine of the JDK agree on keys only in the ways that every peer knows, and that are cheap. The peer
     * chooses among them, and others take up to a hundred times as long.
     */
    public static void keepCheap(SSLEngine engine) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setNamedGroups(new String[] {"x25519", "secp256r1"});
        engine.setSSLParameters(parameters);
    }

    /**
     * More has come, and the handshake is not over. What follows it may be among these bytes, so they count only when it
     * still is not.
     *
     * @param tls hands them to TLS, in this thread
     * @return false when that was not done, and the connection is to be cut
     */
    public boolean read(int bytes, Runnable tls) {
        left -= bytes;
        if (left < 0 || counted > MOST_BYTES || (guest != null && !guest.isRead())) {
            return false;
        }
        counted += Math.max(bytes, READ_BYTES);
        long began = FrameBuffers.THREAD_NANOS.getAsLong();
        tls.run();
        if (guest != null) {
            guest.took(FrameBuffers.THREAD_NANOS.getAsLong() - began);
        }
        return true;
    }
}
