package io.holdfast.transport.tls;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Limits the open connections of one port, whichever library accepts them. Call {@link #accept} before anything is allocated for
 * a connection. There are three limits besides the port's {@link HandshakeLimiter}:
 *
 * <ul>
 *   <li>the process: its file descriptors, less half of them or {@value #KEPT_FILES}, and one connection for each 64 KiB of heap;
 *   <li>connections that have not authenticated: {@value #MAX_PENDING}, shared evenly among addresses;
 *   <li>each authenticated peer: {@value #MAX_PER_AGENT} for an agent, {@value #MAX_PER_MEMBER} for others.
 * </ul>
 *
 * Thread-safe.
 */
public final class ConnectionLimiter implements AutoCloseable {
    /** Connections of one port that have not authenticated yet. */
    public static final int MAX_PENDING = 512;

    static final int MAX_PER_AGENT = PeerAuthInterceptor.AGENT_CALLS;
    static final int MAX_PER_MEMBER = 256;

    private static final long KEPT_FILES = 8192;
    private static final long HEAP_BYTES_EACH = 64 << 10;
    private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(GrpcTls.HANDSHAKE_SECONDS);

    /** These roles act for many clients, so their reconnection rate is not limited. */
    private static final Set<String> SERVERS =
            Set.of(PeerIdentity.NODE, PeerIdentity.STORAGE, PeerIdentity.PORTAL);

    private static final RefusalLogger COMPLAINTS =
            new RefusalLogger(LoggerFactory.getLogger(ConnectionLimiter.class), System::nanoTime);

    private static final int MAX_OF_PROCESS =
            maxOfProcess(
                    ManagementFactory.getOperatingSystemMXBean()
                                    instanceof UnixOperatingSystemMXBean unix
                            ? unix.getMaxFileDescriptorCount()
                            : Long.MAX_VALUE,
                    Runtime.getRuntime().maxMemory());

    private static final Semaphore PROCESS = new Semaphore(MAX_OF_PROCESS);

    private final HandshakeLimiter handshakes;
    private final Semaphore process;
    private final int maxPending;
    private final LongSupplier nanoClock;

    /** The unauthenticated connections, oldest first. */
    private final SequencedSet<Connection> pending = new LinkedHashSet<>();

    private final Map<String, Integer> pendingByAddress = new HashMap<>();
    private final Map<String, Integer> openByPeer = new HashMap<>();

    ConnectionLimiter(int port, int maxPending, Semaphore process, LongSupplier nanoClock) {
        this.handshakes = new HandshakeLimiter(port, nanoClock);
        this.maxPending = maxPending;
        this.process = process;
        this.nanoClock = nanoClock;
    }

    /**
     * Makes the limiter of a listening socket; close it with the socket. Pending connections get at most an eighth of the
     * process's limit, so that a flood at one port leaves room at the others.
     */
    public static ConnectionLimiter of(SocketAddress local, int maxPending) {
        return new ConnectionLimiter(
                local instanceof InetSocketAddress inet ? inet.getPort() : 0,
                Math.min(maxPending, MAX_OF_PROCESS / 8),
                PROCESS,
                System::nanoTime);
    }

    static int maxOfProcess(long files, long heapBytes) {
        long sockets = files - Math.min(files / 2, KEPT_FILES);
        return Math.clamp(Math.min(sockets, heapBytes / HEAP_BYTES_EACH), 64, 1 << 20);
    }

    /**
     * Admits or refuses a new connection.
     *
     * @param evict closes the connection if it must give way to another; must not block
     * @return null if refused, in which case the caller closes the connection without reading
     */
    public synchronized @Nullable Connection accept(SocketAddress remote, Runnable evict) {
        String address =
                remote instanceof InetSocketAddress inet
                        ? inet.getAddress().getHostAddress()
                        : String.valueOf(remote);
        if (!handshakes.tryAcquire(address)) {
            return null;
        }
        if (pending.size() >= maxPending && !evictFor(address)) {
            return refuse(address, maxPending + " others have not authenticated yet");
        }
        if (!process.tryAcquire()) {
            return refuse(
                    address,
                    MAX_OF_PROCESS
                            + " are open. If there are so many agents, give the process more"
                            + " memory (-Xmx) and more files (ulimit -n)");
        }
        Connection connection = new Connection(address, evict);
        pending.add(connection);
        pendingByAddress.merge(address, 1, Integer::sum);
        return connection;
    }

    private @Nullable Connection refuse(String address, String why) {
        handshakes.refund(address, 1);
        COMPLAINTS.tell("Refused a connection from " + address + ": " + why);
        return null;
    }

    /**
     * Evicts a pending connection that has timed out, or else the oldest from the address with the most. Addresses with similar
     * counts do not evict each other, or no handshake would complete under load.
     */
    private boolean evictFor(String address) {
        Connection victim = pending.getFirst();
        if (nanoClock.getAsLong() - victim.acceptedAt < STALE_NANOS) {
            var most = Collections.max(pendingByAddress.entrySet(), Map.Entry.comparingByValue());
            if (most.getValue() <= pendingByAddress.getOrDefault(address, 0) + 1) {
                return false;
            }
            String largest = most.getKey();
            victim =
                    pending.stream()
                            .filter(each -> each.address.equals(largest))
                            .findFirst()
                            .orElseThrow();
            handshakes.refund(largest, 1); // an eviction is not a failed handshake
        } else {
            handshakes.failed(victim.address, victim.peer);
        }
        var _ = victim.leavePending();
        victim.evict.run();
        return true;
    }

    private static void decrement(Map<String, Integer> counts, String key) {
        counts.computeIfPresent(key, (_, count) -> count > 1 ? count - 1 : null);
    }

    @Override
    public void close() {
        handshakes.close();
    }

    /** One accepted connection. It is pending until it has authenticated. */
    public final class Connection {
        /** A step of a handshake that takes less CPU time is not charged. */
        private static final long USUAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

        private static final long NANOS_PER_TOKEN = TimeUnit.MILLISECONDS.toNanos(10);

        private final String address;
        private final Runnable evict;
        private final long acceptedAt = nanoClock.getAsLong();
        private String peer = "";
        private long tokens = 1;
        private volatile boolean authenticated;

        private Connection(String address, Runnable evict) {
            this.address = address;
            this.evict = evict;
        }

        /** Records that the peer presented a valid certificate. Returns false if the connection must be closed. */
        public boolean authenticate(PeerIdentity who) {
            return authenticate(
                    who, who.role().equals(PeerIdentity.AGENT) ? MAX_PER_AGENT : MAX_PER_MEMBER);
        }

        /** Like {@link #authenticate(PeerIdentity)}, with a custom limit on the peer's connections. */
        public boolean authenticate(PeerIdentity who, int max) {
            return authenticate(who.uri(), max, SERVERS.contains(who.role()));
        }

        /** Records authentication by a session or an invitation. Only the first success counts. */
        public boolean authenticate(String who, int max) {
            return authenticate(who, max, false);
        }

        private boolean authenticate(String who, int max, boolean server) {
            synchronized (ConnectionLimiter.this) {
                if (!pending.contains(this)) {
                    return authenticated;
                }
                peer = who;
                if (openByPeer.getOrDefault(who, 0) >= max) {
                    COMPLAINTS.tell("Refused a connection of " + who + ": it has " + max + " open");
                    return false;
                }
                var _ = leavePending();
                authenticated = true;
                openByPeer.merge(who, 1, Integer::sum);
                // Charge the peer's own bucket, or one stolen certificate would bypass the limit.
                if (server || handshakes.tryAcquire("peer " + who)) {
                    handshakes.refund(address, tokens);
                } else {
                    handshakes.failed(address, who);
                }
                return true;
            }
        }

        public boolean isAuthenticated() {
            return authenticated;
        }

        /** False once it has authenticated, was evicted or is closed. */
        public boolean isPending() {
            synchronized (ConnectionLimiter.this) {
                return pending.contains(this);
            }
        }

        /** Records that the peer is unauthorized. The connection stays pending, and a flood of them is reported under this name. */
        public void reject(PeerIdentity who) {
            synchronized (ConnectionLimiter.this) {
                peer = who.uri();
            }
        }

        /** Charges the address for unusual work on a pending connection, such as a hello with thousands of algorithms. */
        public void chargeCpu(long nanos) {
            synchronized (ConnectionLimiter.this) {
                if (!authenticated && nanos >= USUAL_NANOS) {
                    tokens += nanos / NANOS_PER_TOKEN;
                    handshakes.charge(address, nanos / NANOS_PER_TOKEN);
                }
            }
        }

        /** Returns false, and reports a flood, if the connection is pending and {@link #chargeCpu} has overdrawn its address. */
        public boolean mayRead() {
            if (authenticated || !handshakes.isOverdrawn(address)) {
                return true;
            }
            reportFlood();
            return false;
        }

        /** Reports this address and peer as the source of a flood, which {@code status} shows. */
        public void reportFlood() {
            synchronized (ConnectionLimiter.this) {
                handshakes.report(address, peer);
            }
        }

        /** Call this once, when the connection is closed. */
        public void release() {
            synchronized (ConnectionLimiter.this) {
                if (authenticated) {
                    decrement(openByPeer, peer);
                } else if (leavePending()) {
                    handshakes.failed(address, peer);
                }
            }
            process.release();
        }

        private boolean leavePending() {
            boolean was = pending.remove(this);
            if (was) {
                decrement(pendingByAddress, address);
            }
            return was;
        }
    }
}
