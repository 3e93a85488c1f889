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
 *   <li>the process: its file descriptors, less half of them or {@value #RESERVED_DESCRIPTORS}, and one connection for each 64 KiB of heap;
 *   <li>connections that have not authenticated: {@value #MAX_PENDING}, shared evenly among addresses;
 *   <li>each authenticated peer: {@value #MAX_PER_AGENT} for an agent, {@value #MAX_PER_MEMBER} for others.
 * </ul>
 *
 * Thread-safe.
 */
public final class ConnectionLimiter implements AutoCloseable {
    /** Connections of one port that have not authenticated yet. */
    public static final int MAX_PENDING = 512;

    static final int MAX_PER_AGENT = PeerAuthInterceptor.MAX_CALLS_PER_AGENT;
    static final int MAX_PER_MEMBER = 256;

    private static final long RESERVED_DESCRIPTORS = 8192;
    private static final long HEAP_BYTES_PER_CONNECTION = 64 << 10;
    private static final long PENDING_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(GrpcTls.HANDSHAKE_TIMEOUT_SECONDS);

    /** These roles act for many clients, so their reconnection rate is not limited. */
    private static final Set<String> SERVER_ROLES =
            Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE, PeerIdentity.PORTAL_ROLE);

    private static final RefusalLogger REFUSAL_LOG =
            new RefusalLogger(LoggerFactory.getLogger(ConnectionLimiter.class), System::nanoTime);

    private static final int MAX_PER_PROCESS = processLimit(
            ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? unix.getMaxFileDescriptorCount()
                    : Long.MAX_VALUE,
            Runtime.getRuntime().maxMemory());

    private static final Semaphore PROCESS_PERMITS = new Semaphore(MAX_PER_PROCESS);

    private final HandshakeLimiter handshakeLimiter;
    private final Semaphore processPermits;
    private final int maxPending;
    private final LongSupplier nanoClock;

    /** The unauthenticated connections, oldest first. */
    private final SequencedSet<Connection> pending = new LinkedHashSet<>();

    private final Map<String, Integer> pendingByAddress = new HashMap<>();
    private final Map<String, Integer> openByPeer = new HashMap<>();

    ConnectionLimiter(int port, int maxPending, Semaphore processPermits, LongSupplier nanoClock) {
        this.handshakeLimiter = new HandshakeLimiter(port, nanoClock);
        this.maxPending = maxPending;
        this.processPermits = processPermits;
        this.nanoClock = nanoClock;
    }

    /**
     * Makes the limiter of a listening socket; close it with the socket. Pending connections get at most an eighth of the
     * process's limit, so that a flood at one port leaves room at the others.
     */
    public static ConnectionLimiter of(SocketAddress local, int maxPending) {
        return new ConnectionLimiter(
                local instanceof InetSocketAddress inet ? inet.getPort() : 0,
                Math.min(maxPending, MAX_PER_PROCESS / 8),
                PROCESS_PERMITS,
                System::nanoTime);
    }

    static int processLimit(long files, long heapBytes) {
        long sockets = files - Math.min(files / 2, RESERVED_DESCRIPTORS);
        return Math.clamp(Math.min(sockets, heapBytes / HEAP_BYTES_PER_CONNECTION), 64, 1 << 20);
    }

    /**
     * Admits or refuses a new connection.
     *
     * @param evict closes the connection if it must give way to another; must not block
     * @return null if refused, in which case the caller closes the connection without reading
     */
    public synchronized @Nullable Connection accept(SocketAddress remote, Runnable evict) {
        String address =
                remote instanceof InetSocketAddress inet ? inet.getAddress().getHostAddress() : String.valueOf(remote);
        if (!handshakeLimiter.tryAcquire(address)) {
            return null;
        }
        if (pending.size() >= maxPending && !evictFor(address)) {
            return refuse(address, maxPending + " others have not authenticated yet");
        }
        if (!processPermits.tryAcquire()) {
            return refuse(
                    address,
                    "%s are open. If there are so many agents, give the process more memory (-Xmx) and more files (ulimit -n)"
                            .formatted(MAX_PER_PROCESS));
        }
        Connection connection = new Connection(address, evict);
        pending.add(connection);
        pendingByAddress.merge(address, 1, Integer::sum);
        return connection;
    }

    private @Nullable Connection refuse(String address, String reason) {
        handshakeLimiter.refund(address, 1);
        REFUSAL_LOG.warn("Refused a connection from " + address + ": " + reason);
        return null;
    }

    /**
     * Evicts a pending connection that has timed out, or else the oldest from the address with the most. Addresses with similar
     * counts do not evict each other, or no handshake would complete under load.
     */
    private boolean evictFor(String address) {
        Connection victim = pending.getFirst();
        if (nanoClock.getAsLong() - victim.acceptedAt < PENDING_TIMEOUT_NANOS) {
            var busiest = Collections.max(pendingByAddress.entrySet(), Map.Entry.comparingByValue());
            if (busiest.getValue() <= pendingByAddress.getOrDefault(address, 0) + 1) {
                return false;
            }
            String largest = busiest.getKey();
            victim = pending.stream()
                    .filter(each -> each.address.equals(largest))
                    .findFirst()
                    .orElseThrow();
            handshakeLimiter.refund(largest, 1); // an eviction is not a failed handshake
        } else {
            handshakeLimiter.recordFailure(victim.address, victim.peer);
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
        handshakeLimiter.close();
    }

    /** One accepted connection. It is pending until it has authenticated. */
    public final class Connection {
        /** A step of a handshake that takes less CPU time is not charged. */
        private static final long FREE_CPU_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

        private static final long NANOS_PER_TOKEN = TimeUnit.MILLISECONDS.toNanos(10);

        private final String address;
        private final Runnable evict;
        private final long acceptedAt = nanoClock.getAsLong();
        private String peer = "";
        private long chargedTokens = 1;
        private volatile boolean authenticated;

        private Connection(String address, Runnable evict) {
            this.address = address;
            this.evict = evict;
        }

        /** Records that the peer presented a valid certificate. Returns false if the connection must be closed. */
        public boolean authenticate(PeerIdentity identity) {
            return authenticate(
                    identity, identity.role().equals(PeerIdentity.AGENT_ROLE) ? MAX_PER_AGENT : MAX_PER_MEMBER);
        }

        /** Like {@link #authenticate(PeerIdentity)}, with a custom limit on the peer's connections. */
        public boolean authenticate(PeerIdentity identity, int max) {
            return authenticate(identity.uri(), max, SERVER_ROLES.contains(identity.role()));
        }

        /** Records authentication by a session or an invitation. Only the first success counts. */
        public boolean authenticate(String identity, int max) {
            return authenticate(identity, max, false);
        }

        private boolean authenticate(String identity, int max, boolean server) {
            synchronized (ConnectionLimiter.this) {
                if (!pending.contains(this)) {
                    return authenticated;
                }
                peer = identity;
                if (openByPeer.getOrDefault(identity, 0) >= max) {
                    REFUSAL_LOG.warn("Refused a connection of " + identity + ": it has " + max + " open");
                    return false;
                }
                var _ = leavePending();
                authenticated = true;
                openByPeer.merge(identity, 1, Integer::sum);
                // Charge the peer's own bucket, or one stolen certificate would bypass the limit.
                if (server || handshakeLimiter.tryAcquire("peer " + identity)) {
                    handshakeLimiter.refund(address, chargedTokens);
                } else {
                    handshakeLimiter.recordFailure(address, identity);
                }
                return true;
            }
        }

        public boolean isAuthenticated() {
            return authenticated;
        }

        /** Whether the connection still awaits authentication, and is neither evicted nor closed. */
        public boolean isPending() {
            synchronized (ConnectionLimiter.this) {
                return pending.contains(this);
            }
        }

        /** Records that the peer is unauthorized. The connection stays pending, and a flood of them is reported under this name. */
        public void reject(PeerIdentity identity) {
            synchronized (ConnectionLimiter.this) {
                peer = identity.uri();
            }
        }

        /** Charges the address for unusual work on a pending connection, such as a hello with thousands of algorithms. */
        public void chargeCpu(long nanos) {
            synchronized (ConnectionLimiter.this) {
                if (!authenticated && nanos >= FREE_CPU_NANOS) {
                    chargedTokens += nanos / NANOS_PER_TOKEN;
                    handshakeLimiter.charge(address, nanos / NANOS_PER_TOKEN);
                }
            }
        }

        /** Returns false, and reports a flood, if the connection is pending and {@link #chargeCpu} has overdrawn its address. */
        public boolean mayRead() {
            if (authenticated || !handshakeLimiter.isOverdrawn(address)) {
                return true;
            }
            reportFlood();
            return false;
        }

        /** Reports this address and peer as the source of a flood, which {@code status} shows. */
        public void reportFlood() {
            synchronized (ConnectionLimiter.this) {
                handshakeLimiter.reportFlood(address, peer);
            }
        }

        /** Call this once, when the connection is closed. */
        public void release() {
            synchronized (ConnectionLimiter.this) {
                if (authenticated) {
                    decrement(openByPeer, peer);
                } else if (leavePending()) {
                    handshakeLimiter.recordFailure(address, peer);
                }
            }
            processPermits.release();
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
