package io.holdfast.agent.tls;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Bounds the open connections of one server, whichever library accepts them. An agent may have {@value
 * #OF_AGENT}, any other peer {@value #OF_MEMBER}. Of strangers, who have not finished the handshake, there
 * are at most {@value #STRANGERS}: a new one takes the place of the oldest from the address that has most, so
 * that an honest peer gets in also while somebody floods the port. Thread-safe.
 */
public final class OpenConnections {
    /** Connections of one server that have not finished the handshake. */
    public static final int STRANGERS = 512;

    static final int OF_AGENT = PeerInterceptor.AGENT_CALLS;
    static final int OF_MEMBER = 256;

    /** Whoever has an IPv6 address has the 2^64 beside it, too. */
    private static final int NETWORK_BYTES = 8;

    private static final Complaints COMPLAINTS =
            new Complaints(LoggerFactory.getLogger(OpenConnections.class), System::nanoTime);

    /** Strangers by where they come from, the oldest first. */
    private final Map<ByteBuffer, Deque<Connection>> strangers = new HashMap<>();

    private final Map<PeerIdentity, Integer> peers = new HashMap<>();
    private final int mostStrangers;
    private int strange;

    /** With {@value #STRANGERS} strangers. */
    public OpenConnections() {
        this(STRANGERS);
    }

    /** With fewer, where each takes more memory. */
    public OpenConnections(int mostStrangers) {
        this.mostStrangers = mostStrangers;
    }

    /**
     * Takes in a stranger.
     *
     * @param close closes it, at once and from any thread
     */
    public Connection met(SocketAddress from, Runnable close) {
        Connection met = new Connection(network(from), close);
        Connection gives = null;
        synchronized (this) {
            if (strange == mostStrangers) {
                gives =
                        strangers.values().stream()
                                .max(Comparator.comparingInt(Deque::size))
                                .orElseThrow()
                                .getFirst();
                forget(gives);
            }
            strangers.computeIfAbsent(met.from, _ -> new ArrayDeque<>()).add(met);
            met.strange = true;
            strange++;
        }
        if (gives != null) {
            COMPLAINTS.tell(
                    "Closed a connection that had not finished the handshake: "
                            + mostStrangers
                            + " others have not, either. The last is from "
                            + from);
            gives.close.run();
        }
        return met;
    }

    /** Where somebody comes from, as bounds count it: an IPv4 address, or an IPv6 network. */
    public static ByteBuffer network(SocketAddress from) {
        InetAddress address = from instanceof InetSocketAddress inet ? inet.getAddress() : null;
        byte[] bytes = address == null ? new byte[0] : address.getAddress();
        return ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, NETWORK_BYTES));
    }

    private void forget(Connection stranger) {
        if (stranger.strange) {
            stranger.strange = false;
            strange--;
            strangers.computeIfPresent(
                    stranger.from,
                    (_, all) -> {
                        all.remove(stranger);
                        return all.isEmpty() ? null : all;
                    });
        }
    }

    /** One open connection. */
    public final class Connection {
        private final ByteBuffer from;
        private final Runnable close;
        private boolean strange;
        private boolean over;
        private @Nullable PeerIdentity peer;

        private Connection(ByteBuffer from, Runnable close) {
            this.from = from;
            this.close = close;
        }

        /** The handshake is done. Closes the connection when its peer has too many. @return the peer */
        public PeerIdentity shaken(SSLSession session) {
            try {
                PeerIdentity with =
                        PeerIdentity.from((X509Certificate) session.getPeerCertificates()[0]);
                shaken(with);
                return with;
            } catch (SSLPeerUnverifiedException | CertificateException e) {
                throw new IllegalStateException("The handshake let in a peer without identity", e);
            }
        }

        void shaken(PeerIdentity with) {
            int most = with.role().equals(PeerIdentity.AGENT) ? OF_AGENT : OF_MEMBER;
            synchronized (OpenConnections.this) {
                forget(this);
                if (over || peer != null) {
                    return;
                }
                if (peers.getOrDefault(with, 0) < most) {
                    peers.merge(with, 1, Integer::sum);
                    peer = with;
                    return;
                }
            }
            COMPLAINTS.tell("Refused a connection of " + with + ": it has " + most + " open");
            close.run();
        }

        /** It is closed. */
        public void closed() {
            synchronized (OpenConnections.this) {
                forget(this);
                over = true;
                if (peer != null) {
                    peers.computeIfPresent(peer, (_, open) -> open > 1 ? open - 1 : null);
                    peer = null;
                }
            }
        }
    }
}
