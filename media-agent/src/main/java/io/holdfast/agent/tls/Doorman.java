package io.holdfast.agent.tls;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says when the new connections of one port may shake hands, whichever library accepts them. A handshake costs this process
 * milliseconds, and whoever asks for it next to nothing.
 *
 * <p>Each takes a turn. There are {@value #AT_ONCE} at once and {@value #A_SECOND} more a second, and who proves who he is
 * gives his back. So a crowd of honest peers gets in as fast as the process can shake hands, also from one address, and only
 * what comes to nothing is paced. Those of one agent or person beyond {@value #OF_PEER_A_SECOND} a second count as nothing, too.
 *
 * <p>Who finds no turn waits, unread, in a {@link WaitingLine}: {@link KnownAddresses} take turns with all others, and
 * those by network and then by address. Handshakes that take unusually long are bounded by {@link CostlyHandshakes}, too. Thread-safe.
 */
public final class Doorman implements AutoCloseable {
    /** Turns that a port has when nobody has come for a while. */
    public static final int AT_ONCE = 256;

    static final int A_SECOND = 25;
    static final int OF_PEER_A_SECOND = 10;

    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(GrpcTls.HANDSHAKE_SECONDS);
    private static final Set<String> SERVERS =
            Set.of(PeerIdentity.NODE, PeerIdentity.STORAGE, PeerIdentity.PORTAL);
    private static final int PEERS = 1024;
    private static final Logger LOG = LoggerFactory.getLogger(Doorman.class);
    private static final Set<Doorman> ALL = ConcurrentHashMap.newKeySet();

    private final Admission admission;
    private final KnownAddresses known;
    private final LongSupplier nanoClock;
    private final ObjLongConsumer<Runnable> later;
    private final Rate turns;
    private final Waste waste;
    private final CostlyHandshakes costly;
    private final AtomicLong guests = new AtomicLong();
    private final WaitingLine<Guest> line = new WaitingLine<>();
    private final SequencedMap<String, Rate> ofPeer = new LinkedHashMap<>();
    private boolean wakes;
    private boolean closed;

    /** @param later runs something after so many nanoseconds, in the thread that accepts */
    Doorman(
            int port,
            Admission admission,
            KnownAddresses known,
            LongSupplier nanoClock,
            ObjLongConsumer<Runnable> later) {
        this.admission = admission;
        this.known = known;
        this.nanoClock = nanoClock;
        this.later = later;
        this.turns = new Rate(AT_ONCE, A_SECOND, nanoClock.getAsLong());
        this.waste = new Waste(port, nanoClock.getAsLong());
        this.costly = new CostlyHandshakes(nanoClock.getAsLong());
    }

    /**
     * For a port that listens. Close it with that.
     *
     * @param accepting the one thread that calls {@link #knock} and {@link #close}; all connections are let in by it
     */
    public static Doorman at(SocketAddress port, ScheduledExecutorService accepting) {
        Doorman doorman =
                new Doorman(
                        port instanceof InetSocketAddress inet ? inet.getPort() : 0,
                        Admission.ofProcess(),
                        KnownAddresses.OF_PROCESS,
                        System::nanoTime,
                        (task, nanos) -> {
                            try {
                                var _ = accepting.schedule(task, nanos, TimeUnit.NANOSECONDS);
                            } catch (RejectedExecutionException e) {
                                LOG.debug("The server has stopped", e);
                            }
                        });
        ALL.add(doorman);
        return doorman;
    }

    /** At the ports of this process, now or a short while ago; by port. */
    public static List<Flood> floods() {
        return ALL.stream()
                .flatMap(doorman -> doorman.flood().stream())
                .sorted(Comparator.comparingInt(Flood::port))
                .toList();
    }

    synchronized Optional<Flood> flood() {
        return waste.flood(nanoClock.getAsLong());
    }

    /**
     * Somebody has connected. One of the two is called, now or later.
     *
     * @param enter begins to read the connection, and tells the guest what becomes of it
     * @param turnAway closes it
     */
    public void knock(SocketAddress from, Consumer<Guest> enter, Runnable turnAway) {
        Guest guest = new Guest(Source.of(from), enter, turnAway);
        synchronized (this) {
            line.add(guest, guest.path);
        }
        look();
    }

    /** Lets in whose turn it is, and turns away who has waited too long, or is one too many. */
    private void look() {
        List<Guest> in = new ArrayList<>();
        List<Guest> away = new ArrayList<>();
        synchronized (this) {
            long now = nanoClock.getAsLong();
            line.takeOldest(guest -> closed || now - guest.came >= WAIT_NANOS, away);
            while (line.size() > 0 && turns.take(now)) {
                if (admission.enter()) {
                    in.add(line.next());
                } else {
                    turns.giveBack();
                    away.add(line.ofLargest());
                }
            }
            if (line.size() > admission.waiting()) {
                away.add(line.ofLargest());
            }
            if (line.size() > 0) {
                waste.somebodyWaits(now);
                if (!wakes) {
                    wakes = true;
                    later.accept(this::wake, turns.waits(now));
                }
            }
        }
        away.forEach(guest -> guest.turnAway.run());
        in.forEach(guest -> guest.enter.accept(guest));
    }

    private void wake() {
        synchronized (this) {
            wakes = false;
        }
        look();
    }

    /** Turns away all who wait. */
    @Override
    public void close() {
        ALL.remove(this);
        synchronized (this) {
            closed = true;
        }
        look();
    }

    /** One connection. The first of {@link #proven}, {@link #refused} and {@link #closed} says what its turn was good for. */
    public final class Guest {
        private final Source from;
        private final List<String> path;
        private final Consumer<Guest> enter;
        private final Runnable turnAway;
        private final long came = nanoClock.getAsLong();
        private final long number = guests.incrementAndGet();
        private boolean judged;
        private boolean honest;

        /** The processor time of its handshake beyond the usual, in nanoseconds; negative while it has taken less. */
        private long excess = -CostlyHandshakes.USUAL;

        private Guest(Source from, Consumer<Guest> enter, Runnable turnAway) {
            this.from = from;
            this.path =
                    known.has(from)
                            ? List.of("known", from.address())
                            : List.of("unknown", from.wider(), from.network(), from.address());
            this.enter = enter;
            this.turnAway = turnAway;
        }

        /** Whether more of its handshake may be read. If not, its address is named as a flood. */
        boolean isRead() {
            synchronized (Doorman.this) {
                if (costly.reads(from, number, nanoClock.getAsLong())) {
                    return true;
                }
            }
            floods("");
            return false;
        }

        /** Its handshake has taken so many more nanoseconds of a processor. */
        void took(long nanos) {
            synchronized (Doorman.this) {
                excess += nanos;
                long more = Math.min(nanos, excess);
                if (!honest && more > 0) {
                    costly.charge(from, number, more, nanoClock.getAsLong());
                }
            }
        }

        /** It has shown a certificate that is good here. Servers act for many, and may come as often as they like. */
        public void proven(PeerIdentity peer) {
            proven(peer.uri(), SERVERS.contains(peer.role()));
        }

        /** It has shown a session or an invitation that is good here. */
        public void proven(String who) {
            proven(who, false);
        }

        private void proven(String who, boolean server) {
            synchronized (Doorman.this) {
                long now = nanoClock.getAsLong();
                if (!judged && (server || rateOf(who, now).take(now))) {
                    judged = true;
                    honest = true;
                    costly.forgive(from, number, Math.max(0, excess));
                    known.add(who, from);
                    if (line.size() == 0) {
                        giveBack();
                    } else {
                        later.accept(this::handOn, 0);
                    }
                }
            }
            refused(who);
        }

        private void giveBack() {
            synchronized (Doorman.this) {
                turns.giveBack();
                line.forgive(path);
            }
        }

        /** Each turn by itself, so that it stays with those who use it well. */
        private void handOn() {
            giveBack();
            look();
        }

        /** It has shown who it is, and may do nothing here. */
        public void refused(String who) {
            Optional<Flood> begun;
            synchronized (Doorman.this) {
                if (judged) {
                    return;
                }
                judged = true;
                begun = waste.add(from, who, nanoClock.getAsLong());
            }
            begun.ifPresent(Doorman::tell);
        }

        /** It is in, and says so much there that it is slowed or cut. */
        public void floods(String who) {
            Optional<Flood> begun;
            synchronized (Doorman.this) {
                begun = waste.name(from, who, nanoClock.getAsLong());
            }
            begun.ifPresent(Doorman::tell);
        }

        /** It is closed. Call this once. */
        public void closed() {
            refused("");
            admission.leave();
        }
    }

    private static void tell(Flood flood) {
        LOG.warn(
                "Port {} is flooded from {}{}. That is slowed; shut it out at the firewall",
                flood.port(),
                flood.from(),
                flood.who().isEmpty() ? "" : ", by " + flood.who());
    }

    private Rate rateOf(String who, long now) {
        Rate rate = ofPeer.get(who);
        if (rate == null) {
            rate = new Rate(AT_ONCE, OF_PEER_A_SECOND, now);
        }
        ofPeer.putLast(who, rate);
        if (ofPeer.size() > PEERS) {
            ofPeer.pollFirstEntry();
        }
        return rate;
    }
}
