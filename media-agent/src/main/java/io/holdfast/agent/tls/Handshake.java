package io.holdfast.agent.tls;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/** Bounds what one handshake can cost, as {@link Doorman} bounds how many there are. For one connection. */
public final class Handshake {
    /** Some times what any has. In records of one byte, each of them costs microseconds. */
    private static final int MOST_BYTES = 32 << 10;

    /** What a read counts for at least. */
    private static final int READ_BYTES = 128;

    private int counted;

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
     * @return false when the connection is to be cut
     */
    public boolean goesOn(int bytes) {
        if (counted > MOST_BYTES) {
            return false;
        }
        counted += Math.max(bytes, READ_BYTES);
        return true;
    }
}
