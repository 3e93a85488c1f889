package io.holdfast.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Floods and crowds at one port, in a time of their own. */
class DoormanTest {
    private static final long MILLI = 1_000_000;
    private static final int PLACES = 8192;

    private record Task(long at, long number, Runnable what) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::number));
    private final Admission admission = new Admission(PLACES);
    private final KnownAddresses known = new KnownAddresses();
    private long now = -5;
    private long numbers;
    private final Doorman doorman = new Doorman(6543, admission, known, () -> now, this::later);

    private void later(Runnable what, long nanos) {
        tasks.add(new Task(now + nanos, numbers++, what));
    }

    private void run() {
        for (Task next = tasks.poll(); next != null; next = tasks.poll()) {
            now = next.at();
            next.what().run();
        }
    }

    /** Connections, evenly over some time. */
    private final class Visitors {
        int in;
        int away;
        long longestWait;

        Visitors(
                int fromMillis,
                int forMillis,
                int count,
                IntFunction<String> address,
                IntFunction<Consumer<Doorman.Guest>> does) {
            for (int i = 0; i < count; i++) {
                int n = i;
                later(
                        () -> come(address.apply(n), does.apply(n)),
                        fromMillis * MILLI + forMillis * MILLI * i / count);
            }
        }

        private void come(String address, Consumer<Doorman.Guest> does) {
            long came = now;
            doorman.knock(
                    new InetSocketAddress(InetAddress.ofLiteral(address), 1),
                    guest -> {
                        in++;
                        longestWait = Math.max(longestWait, now - came);
                        does.accept(guest);
                    },
                    () -> away++);
        }
    }

    private Consumer<Doorman.Guest> shakes(String who, int millis) {
        return guest ->
                later(
                        () -> {
                            guest.proven(who);
                            guest.closed();
                        },
                        millis * MILLI);
    }

    private Visitors flood(IntFunction<String> address) {
        return new Visitors(0, 10_000, 10_000, address, _ -> Doorman.Guest::closed);
    }

    private Visitors honest(String address) {
        return new Visitors(2_000, 7_000, 20, _ -> address, _ -> shakes("agent/good", 20));
    }

    private static void assertServed(Visitors honest) {
        assertThat(honest.away).isZero();
        assertThat(honest.longestWait).isLessThan(200 * MILLI);
    }

    /** Ten seconds of it, and ten in which its last ones wait. */
    private static int paced(int aSecond) {
        return Doorman.AT_ONCE + 20 * aSecond;
    }

    /** Sends a hello of that cost after a while, and then does something, if it is read. */
    private Consumer<Doorman.Guest> greets(
            int afterMillis, int costMillis, Consumer<Doorman.Guest> then) {
        return guest ->
                later(
                        () -> {
                            if (guest.isRead()) {
                                guest.took(costMillis * MILLI);
                                then.accept(guest);
                            }
                            guest.closed();
                        },
                        afterMillis * MILLI);
    }

    @Test
    void fewHellosThatCostMuchAreBoundedAndNamed() {
        List<Doorman.Guest> read = new ArrayList<>();
        var _ = new Visitors(0, 0, 200, _ -> "10.1.2.3", _ -> greets(1_000, 1_000, read::add));
        var _ = new Visitors(0, 60_000, 360, _ -> "10.1.2.3", _ -> greets(0, 1_000, read::add));
        List<Boolean> wentOn = new ArrayList<>();
        Consumer<Doorman.Guest> cold =
                guest -> {
                    wentOn.add(guest.isRead());
                    guest.proven("agent/good");
                };
        var _ = new Visitors(2_000, 50_000, 20, _ -> "10.1.2.4", _ -> greets(0, 200, cold));
        run();
        assertThat(read).as("five seconds, and a tenth of a minute").hasSizeBetween(10, 13);
        assertThat(wentOn).hasSize(20).containsOnly(true);
        assertThat(doorman.flood()).contains(new Flood(6543, "10.1.2.3", ""));
    }

    @Test
    void aCrowdAtASlowNodeIsNoSuchFlood() {
        var _ =
                new Visitors(
                        0,
                        10_000,
                        1_000,
                        _ -> "10.1.2.3",
                        n -> greets(0, 100, guest -> guest.proven("agent/" + n)));
        run();
        assertThat(doorman.flood()).isEmpty();
    }

    @Test
    void aHandshakeIsChargedWhatItTakes() {
        Consumer<Doorman.Guest> works =
                guest -> {
                    guest.took(CostlyHandshakes.AT_ONCE + CostlyHandshakes.USUAL);
                    assertThat(Handshake.accepted(guest).read(1, TestPki::new)).isTrue();
                };
        Consumer<Doorman.Guest> next =
                guest -> assertThat(Handshake.accepted(guest).read(1, () -> {})).isFalse();
        Visitors two = new Visitors(0, 0, 2, _ -> "10.1.2.3", n -> n == 0 ? works : next);
        run();
        assertThat(two.in).isEqualTo(2);
    }

    @Test
    void aFloodIsPacedAndNamedAndItsNeighbourGetsIn() {
        Visitors thief = flood(_ -> "10.1.2.3");
        Visitors neighbour = honest("10.1.2.4");
        run();
        assertThat(thief.in).isLessThanOrEqualTo(paced(Doorman.A_SECOND));
        assertThat(thief.in + thief.away).isEqualTo(10_000);
        assertServed(neighbour);
        assertThat(doorman.flood()).contains(new Flood(6543, "10.1.2.3", ""));
        now += Waste.NAMED.toNanos();
        assertThat(doorman.flood()).isEmpty();
        assertThat(IntStream.range(0, PLACES)).allMatch(_ -> admission.enter());
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.1.2.250", "10.1.3.1", "10.2.0.1", "2001:db8::1"})
    void moreAddressesGiveNoMoreTurns(String other) {
        Visitors thief = flood(n -> "10.1.2." + n % 200);
        Visitors honest = honest(other);
        run();
        assertThat(thief.in).isLessThanOrEqualTo(paced(Doorman.A_SECOND));
        assertServed(honest);
        assertThat(doorman.flood().orElseThrow().from())
                .isEqualTo("several addresses of 10.1.2.0/24");
    }

    @Test
    void aKnownAddressGetsInAmongEndlessNewOnesOfItsNetwork() {
        new Visitors(0, 0, 1, _ -> "2001:db8::ffff:1", _ -> shakes("agent/good", 1));
        flood(n -> "2001:db8::" + Integer.toHexString(n));
        Visitors honest = honest("2001:db8::ffff:1");
        run();
        assertServed(honest);
    }

    @Test
    void aGoodCertificateIsPacedTooAndNamed() {
        Visitors thief =
                new Visitors(
                        0, 10_000, 10_000, n -> "10.1.2." + n % 200, _ -> shakes("agent/evil", 1));
        Visitors honest = honest("10.1.2.250");
        run();
        assertThat(thief.in)
                .isLessThanOrEqualTo(paced(Doorman.A_SECOND) + paced(Doorman.OF_PEER_A_SECOND));
        assertServed(honest);
        assertThat(doorman.flood().orElseThrow().who()).isEqualTo("agent/evil");
    }

    @Test
    void aPortalComesAsOftenAsItLikes() {
        PeerIdentity portal = new PeerIdentity(new UUID(1, 1), PeerIdentity.PORTAL, "p1");
        Visitors calls =
                new Visitors(0, 1_000, 1_000, _ -> "10.1.2.3", _ -> guest -> guest.proven(portal));
        run();
        assertThat(calls.in).isEqualTo(1_000);
        assertThat(calls.longestWait).isZero();
    }

    @Test
    void whoSaysNothingHoldsNoTurn() {
        new Visitors(
                0,
                10_000,
                10_000,
                _ -> "10.1.2.3",
                _ -> guest -> later(guest::closed, 10_000 * MILLI));
        Visitors honest = honest("10.1.2.4");
        run();
        assertServed(honest);
    }

    @Test
    void aFleetBehindOneAddressDoesNotWaitAndIsNoFlood() {
        Visitors fleet =
                new Visitors(
                        1_000, 10_000, 10_000, _ -> "192.0.2.1", n -> shakes("agent/" + n, 100));
        run();
        assertThat(fleet.in).isEqualTo(10_000);
        assertThat(fleet.longestWait).isZero();
        assertThat(doorman.flood()).isEmpty();
    }

    @Test
    void aThousandInOneMomentWaitAndAreNotTurnedAway() {
        Visitors crowd =
                new Visitors(0, 0, 1_200, _ -> "192.0.2.1", n -> shakes("agent/" + n, 100));
        run();
        assertThat(crowd.in).isEqualTo(1_200);
        assertThat(crowd.longestWait).isLessThan(500 * MILLI);
        assertThat(doorman.flood()).isEmpty();
    }

    @Test
    void aFleetGetsInBesideAFlood() {
        flood(n -> "10.1.2." + n % 200);
        Visitors fleet =
                new Visitors(1_000, 9_000, 1_800, _ -> "192.0.2.1", n -> shakes("agent/" + n, 100));
        run();
        assertThat(fleet.in).isEqualTo(1_800);
    }

    @Test
    void aPeerMakesOneAddressKnown() {
        List<Source> sources = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            sources.add(Source.of(new InetSocketAddress(InetAddress.ofLiteral("10.0.0." + i), 1)));
        }
        known.add("agent/good", sources.getFirst());
        sources.forEach(source -> known.add("agent/evil", source));
        assertThat(sources).map(known::has).containsExactly(true, false, true);
    }

    @Test
    void whoWaitsIsTurnedAwayWhenThePortCloses() {
        Visitors silent = new Visitors(0, 0, 300, _ -> "10.1.2.3", _ -> _ -> {});
        later(doorman::close, 1);
        run();
        assertThat(silent.in).isEqualTo(Doorman.AT_ONCE);
        assertThat(silent.away).isEqualTo(300 - Doorman.AT_ONCE);
    }
}
