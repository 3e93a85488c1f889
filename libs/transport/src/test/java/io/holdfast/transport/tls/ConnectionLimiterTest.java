package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.transport.tls.ConnectionLimiter.Connection;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The decisions of one port and its {@link HandshakeLimiter}, on a fake clock. {@link PortLimitsTest} has real sockets. */
class ConnectionLimiterTest {
    private static final int PORT = 7;
    private static final int OF_PROCESS = 16_384;
    private static final int BURST = HandshakeLimiter.BURST;
    private static final int MAX_PENDING = ConnectionLimiter.MAX_PENDING;
    private static final String FLOODER = "10.1.2.3";
    private static final String NEIGHBOUR = "10.1.2.4";

    private long now = -5;
    private final Semaphore process = new Semaphore(OF_PROCESS);
    private final ConnectionLimiter limiter = new ConnectionLimiter(PORT, MAX_PENDING, process, () -> now);
    private final List<String> evicted = new ArrayList<>();

    @AfterEach
    void close() {
        limiter.close();
        assertThat(floods()).isEmpty();
    }

    private static List<Flood> floods() {
        return HandshakeLimiter.floods().stream()
                .filter(flood -> flood.port() == PORT)
                .toList();
    }

    private static PeerIdentity peer(String role, String id) {
        return new PeerIdentity(new UUID(1, 1), role, id);
    }

    private static PeerIdentity agent(String id) {
        return peer(PeerIdentity.AGENT_ROLE, id);
    }

    /** Null when refused. */
    private Connection accept(String address) {
        return limiter.accept(new InetSocketAddress(InetAddress.ofLiteral(address), 1), () -> evicted.add(address));
    }

    /** Tries so many connections in one instant. @return the accepted ones */
    private List<Connection> accept(int count, IntFunction<String> address) {
        return IntStream.range(0, count)
                .mapToObj(n -> accept(address.apply(n)))
                .filter(Objects::nonNull)
                .toList();
    }

    private void pass(Duration time) {
        now += time.toNanos();
    }

    /** A short connection each millisecond for ten seconds. @return how many were accepted */
    private int flood(Consumer<Connection> does) {
        int accepted = 0;
        for (int i = 0; i < 10_000; i++) {
            Connection connection = accept(FLOODER);
            if (connection != null) {
                accepted++;
                does.accept(connection);
                connection.release();
            }
            pass(Duration.ofMillis(1));
        }
        return accepted;
    }

    private static int allowedIn(int seconds) {
        return BURST + seconds * HandshakeLimiter.TOKENS_PER_SECOND;
    }

    @Test
    void failedHandshakesAreLimitedAndReportedForTheirAddressAlone() {
        assertThat(flood(_ -> {})).isBetween(allowedIn(10) - 1, allowedIn(10));
        assertThat(floods()).containsExactly(new Flood(PORT, FLOODER, ""));
        assertThat(accept(2 * BURST, _ -> NEIGHBOUR)).hasSize(BURST);
        assertThat(process.availablePermits()).isEqualTo(OF_PROCESS - BURST);

        pass(HandshakeLimiter.FLOOD_REPORT_TTL);
        assertThat(floods()).isEmpty();
        assertThat(accept(2 * BURST, _ -> FLOODER)).hasSize(BURST);
        assertThat(floods()).as("old failures are forgotten").isEmpty();
    }

    @Test
    void aRevokedClientIsReportedByName() {
        assertThat(flood(each -> each.reject(agent("old")))).isLessThanOrEqualTo(allowedIn(10));
        assertThat(floods())
                .containsExactly(new Flood(PORT, FLOODER, agent("old").uri()));
    }

    @Test
    void aValidCertificateOnlyDoublesTheRate() {
        assertThat(flood(each -> each.authenticate(agent("evil")))).isBetween(allowedIn(10), 2 * allowedIn(10));
        assertThat(floods())
                .containsExactly(new Flood(PORT, FLOODER, agent("evil").uri()));
    }

    @Test
    void serversReconnectAtAnyRate() {
        assertThat(flood(each -> each.authenticate(peer(PeerIdentity.PORTAL_ROLE, "p1"))))
                .isEqualTo(10_000);
    }

    /** All dial in the same instant, and the refused ones again when the accepted ones have shaken hands. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 40, 10_000})
    void tenThousandAgentsGetInAndAreNoFlood(int addresses) {
        List<Integer> outside =
                new ArrayList<>(IntStream.range(0, 10_000).boxed().toList());
        for (int round = 0; round < 45; round++) {
            List<Integer> dialling = List.copyOf(outside);
            List<Connection> connections = new ArrayList<>();
            for (int n : dialling) {
                connections.add(accept("10.0." + n % addresses / 256 + "." + n % addresses % 256));
            }
            pass(Duration.ofMillis(100));
            outside.clear();
            for (int i = 0; i < dialling.size(); i++) {
                Connection connection = connections.get(i);
                if (connection == null) {
                    outside.add(dialling.get(i));
                } else if (!connection.authenticate(agent("a" + dialling.get(i)))) {
                    connection.release();
                    outside.add(dialling.get(i));
                }
            }
        }
        assertThat(outside).isEmpty();
        assertThat(floods()).isEmpty();
        assertThat(process.availablePermits()).isEqualTo(OF_PROCESS - 10_000);
    }

    @Test
    void aFullPortEvictsTheOldestOfTheLargestAddress() {
        Connection first = accept("10.0.0.1");
        List<Connection> largest = accept(BURST, _ -> FLOODER);
        assertThat(accept(BURST, _ -> NEIGHBOUR)).hasSize(BURST - 1);
        assertThat(evicted).isEmpty();

        assertThat(accept("10.0.0.2").authenticate(peer(PeerIdentity.NODE_ROLE, "d1")))
                .isTrue();
        assertThat(evicted).containsExactly(FLOODER);
        assertThat(largest.getFirst().authenticate(agent("late"))).isFalse();
        assertThat(first.authenticate(agent("slow"))).isTrue();
    }

    @Test
    void equalsEvictOnlyWhoHasHadTimeToAuthenticate() {
        assertThat(accept(MAX_PENDING + 5, n -> "2001:db8::" + n)).hasSize(MAX_PENDING);
        assertThat(evicted).isEmpty();
        pass(Duration.ofSeconds(GrpcTls.HANDSHAKE_TIMEOUT_SECONDS));
        assertThat(accept(NEIGHBOUR)).isNotNull();
        assertThat(evicted).containsExactly("2001:db8::0");
    }

    @Test
    void aPeerHasItsOwnLimitOfConnections() {
        List<Connection> open = accept(ConnectionLimiter.MAX_PER_AGENT, n -> "10.0.0." + n);
        open.forEach(each -> assertThat(each.authenticate(agent("evil"))).isTrue());
        assertThat(open.getLast().authenticate(agent("evil")))
                .as("counted once")
                .isTrue();
        assertThat(accept(FLOODER).authenticate(agent("evil"))).isFalse();
        assertThat(accept(FLOODER).authenticate(agent("good"))).isTrue();
        open.getFirst().release();
        assertThat(accept(FLOODER).authenticate(agent("evil"))).isTrue();
    }

    @Test
    void theProcessLimitRefusesWithoutBlamingTheAddress() {
        assertThat(process.tryAcquire(OF_PROCESS - 1)).isTrue();
        Connection last = accept(NEIGHBOUR);
        assertThat(accept(10 * BURST, _ -> FLOODER)).isEmpty();
        last.release();
        assertThat(accept(FLOODER)).isNotNull();
        assertThat(floods()).isEmpty();
    }

    @Test
    void theProcessLimitFollowsFilesAndHeap() {
        assertThat(ConnectionLimiter.processLimit(1_024, 8L << 30)).isEqualTo(512);
        assertThat(ConnectionLimiter.processLimit(1 << 20, 256L << 20)).isEqualTo(4_096);
        assertThat(ConnectionLimiter.processLimit(20_000, 8L << 30)).isEqualTo(11_808);
        assertThat(ConnectionLimiter.processLimit(10, 1)).isEqualTo(64);
    }

    @Test
    void costlyHandshakesStopThoseThatTheirAddressHasBegun() {
        int read = 0;
        for (Connection connection : accept(200, _ -> FLOODER)) {
            if (new HandshakeCostLimiter(connection).meterRead(1, () -> {})) {
                connection.chargeCpu(Duration.ofSeconds(1).toNanos());
                read++;
            }
        }
        assertThat(read).isEqualTo(4);
        assertThat(floods()).containsExactly(new Flood(PORT, FLOODER, ""));
        assertThat(accept(FLOODER)).isNull();
        assertThat(accept(NEIGHBOUR).mayRead()).isTrue();
    }

    @Test
    void aSlowHandshakeThatSucceedsIsRefunded() {
        Connection cold = accept(NEIGHBOUR);
        cold.chargeCpu(Duration.ofSeconds(2).toNanos());
        assertThat(cold.authenticate(agent("good"))).isTrue();
        assertThat(accept(2 * BURST, _ -> NEIGHBOUR)).hasSize(BURST);
    }

    @Test
    void theMeterChargesTheCpuTimeOfARead() {
        var threads = ManagementFactory.getThreadMXBean();
        Runnable works = () -> {
            long end = threads.getCurrentThreadCpuTime() + 100_000_000;
            while (threads.getCurrentThreadCpuTime() < end) {
                Thread.onSpinWait();
            }
        };
        assertThat(new HandshakeCostLimiter(accept(FLOODER)).meterRead(1, works))
                .isTrue();
        assertThat(accept(BURST, _ -> FLOODER)).hasSizeLessThan(BURST - 10);
    }

    @Test
    void aHandshakeWithoutEndIsCut() {
        HandshakeCostLimiter meter = new HandshakeCostLimiter(accept(FLOODER));
        assertThat(meter.meterRead(2048, () -> {})).isTrue();
        assertThat(meter.meterRead(64 << 10, () -> {}))
                .as("with the first call behind it")
                .isTrue();
        assertThat(meter.meterRead(1, () -> {})).isFalse();
        HandshakeCostLimiter drip = new HandshakeCostLimiter(accept(FLOODER));
        assertThat(IntStream.range(0, 1000)
                        .filter(_ -> drip.meterRead(1, () -> {}))
                        .count())
                .isBetween(100L, 300L);
    }
}
