package io.holdfast.transport.tls;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Limits the bytes of one TLS handshake, and charges its CPU time to the peer's address. For one connection. */
public final class HandshakeCostLimiter {
    /** Several times the size of an honest handshake. */
    private static final int MAX_BYTES = 32 << 10;

    /** A read counts as at least this many bytes. */
    private static final int MIN_READ_BYTES = 128;

    /**
     * Twice what a dialled agent needs. Its handshake lists trusted issuers, and parsing a name can take memory quadratic in
     * its length. Inbound peers get no such hard limit, since their first calls may arrive with the end of the handshake.
     */
    private static final int MAX_DIALLED_BYTES = 8 << 10;

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private final ConnectionLimiter.@Nullable Connection inbound;
    private long bytesCounted;

    /** @param inbound null for a connection that this process has dialled to an agent */
    public HandshakeCostLimiter(ConnectionLimiter.@Nullable Connection inbound) {
        this.inbound = inbound;
    }

    /** Restricts a JDK server engine to cheap key exchanges. The peer chooses, and others take up to a hundred times as long. */
    public static void restrictKeyExchanges(SSLEngine engine) {
        engine.setSSLParameters(withCheapGroups(engine.getSSLParameters()));
    }

    private static SSLParameters withCheapGroups(SSLParameters parameters) {
        parameters.setNamedGroups(new String[] {"x25519", "secp256r1"});
        return parameters;
    }

    /** Runs a server's handshake on a platform thread, and charges its CPU time. The caller limits its duration. */
    public static void handshake(SSLSocket socket, ConnectionLimiter.Connection inbound) throws IOException {
        socket.setSSLParameters(withCheapGroups(socket.getSSLParameters()));
        long began = THREADS.getCurrentThreadCpuTime();
        try {
            socket.startHandshake();
        } finally {
            inbound.chargeCpu(THREADS.getCurrentThreadCpuTime() - began);
        }
    }

    /**
     * Meters one read.
     *
     * @param tls hands the bytes to TLS, in this thread
     * @return false when the peer is over a limit, and {@code tls} was not run
     */
    public boolean meterRead(int bytes, Runnable tls) {
        if (inbound == null
                ? bytesCounted + bytes > MAX_DIALLED_BYTES
                : bytesCounted > MAX_BYTES || !inbound.mayRead()) {
            return false;
        }
        bytesCounted += Math.max(bytes, MIN_READ_BYTES);
        long began = THREADS.getCurrentThreadCpuTime();
        tls.run();
        if (inbound != null) {
            inbound.chargeCpu(THREADS.getCurrentThreadCpuTime() - began);
        }
        return true;
    }

    /** Whether the peer needs no more metering after its handshake. A rejected one does. */
    boolean isDone() {
        return inbound == null || inbound.isAuthenticated();
    }
}
