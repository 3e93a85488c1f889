package io.holdfast.grid;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridEngine;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteException;
import org.apache.ignite.lang.IgniteRunnable;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Real Ignite nodes in this process, each on a loopback address of its own. */
@Tag("slow")
@Tag("seldom")
class IgniteGridTest {
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String A = "127.94.0.1";
    private static final String B = "127.94.0.2";
    private static final String STRANGER = "127.94.0.66";
    private static final Map<String, String> TWO = Map.of("a", A, "b", B);
    private static final Map<String, String> THREE = Map.of("a", A, "b", B, "c", "127.94.0.3");
    private static volatile boolean ran;

    private final CertificateAuthority issuer = issuer();
    private final List<ComputeGrid> grids = new ArrayList<>();
    private final List<String> alarms = new CopyOnWriteArrayList<>();
    @TempDir Path folder;

    private static CertificateAuthority issuer() {
        return CertificateAuthority.createRoot(
                        UUID.randomUUID(), YEAR, InstantSource.system(), new SecureRandom())
                .createIssuing("local", YEAR);
    }

    private TlsMaterial identity(String role, String id) throws Exception {
        return TlsMaterial.of(issuer.enrol(role, id, YEAR, List.of()), InstantSource.system());
    }

    private ComputeGrid start(String name, Map<String, String> hosts) throws Exception {
        return start(identity(PeerIdentity.STORAGE, name), hosts);
    }

    private ComputeGrid start(TlsMaterial tls, Map<String, String> hosts) throws Exception {
        String name = tls.identity().id();
        ComputeGrid.Answers answers =
                question -> {
                    if (question.length == 0) {
                        throw new IOException("nothing was asked");
                    }
                    return (name + " heard " + new String(question, UTF_8)).getBytes(UTF_8);
                };
        ComputeGrid grid =
                GridEngine.load()
                        .start(
                                tls,
                                hosts,
                                folder.resolve(name),
                                answers,
                                (who, _, _) -> alarms.add(who));
        grids.add(grid);
        return grid;
    }

    @AfterEach
    void close() {
        grids.forEach(ComputeGrid::close);
    }

    private static String ask(ComputeGrid grid, String member) {
        return grid.ask(member, "you".getBytes(UTF_8), LIMIT)
                .handle((said, failure) ->
                        failure == null ? new String(said, UTF_8) : failure.getMessage())
                .join();
    }

    private static void await(Callable<Boolean> wish) throws Exception {
        for (long end = System.nanoTime() + LIMIT.toNanos(); !wish.call(); ) {
            assertThat(System.nanoTime() - end).as("waited in vain").isNegative();
            Thread.sleep(100);
        }
    }

    private static void awaitAnswer(ComputeGrid grid, String member) throws Exception {
        await(() -> ask(grid, member).equals(member + " heard you"));
    }

    @Test
    void partsThatBeganApartBecomeOneAndAnswerWhereTheyAre() throws Exception {
        ComputeGrid a = start("a", Map.of("a", A));
        ComputeGrid b = start("b", Map.of("b", THREE.get("b"), "c", THREE.get("c")));
        ComputeGrid c = start("c", Map.of("b", THREE.get("b"), "c", THREE.get("c")));
        awaitAnswer(b, "c");
        assertThat(ask(b, "a")).contains("Storage a has not answered: it is not in the grid");

        grids.forEach(grid -> grid.members(THREE));
        await(() -> a.present().equals(THREE.keySet()));
        awaitAnswer(a, "b");
        awaitAnswer(c, "a");
        String much = "x".repeat(ComputeGrid.MAX_BYTES - 100);
        assertThat(c.ask("a", much.getBytes(UTF_8), LIMIT).get())
                .isEqualTo(("a heard " + much).getBytes(UTF_8));
        assertThat(ask(c, "c")).isEqualTo("c heard you");
        assertThatThrownBy(() -> c.ask("a", new byte[0], LIMIT).get())
                .hasMessageContaining("nothing was asked");
        assertThatThrownBy(() -> c.ask("a", new byte[ComputeGrid.MAX_BYTES + 1], LIMIT).get())
                .hasMessageContaining("more than a grid carries");

        a.close();
        await(() -> !c.present().contains("a"));
        awaitAnswer(start("a", THREE), "c");
        assertThat(alarms).isEmpty();
    }

    @Test
    void whoIsRevokedLosesTheConnectionsThatHeHas() throws Exception {
        TlsMaterial own = identity(PeerIdentity.STORAGE, "a");
        ComputeGrid a = start(own, TWO);
        ComputeGrid b = start("b", TWO);
        awaitAnswer(b, "a");
        Instant later = Instant.now().plusSeconds(60);
        own.obey(subject -> Optional.of(later).filter(_ -> subject.equals("storage/b")));
        await(() -> !b.present().contains("a") && !a.present().contains("b"));
        assertThat(ask(b, "a")).contains("has not answered");
    }

    @Test
    void membersAloneGetInAndRunQuestionsAlone() throws Exception {
        Set<Integer> before = ports();
        ComputeGrid a = start("a", TWO);
        start("b", TWO);
        awaitAnswer(a, "b");
        assertThat(ports())
                .filteredOn(p -> !before.contains(p))
                .containsOnly(ComputeGrid.PORT, ComputeGrid.PORT + 1);

        SSLContext nobody = SSLContext.getInstance("TLS");
        nobody.init(
                null,
                new javax.net.ssl.TrustManager[] {
                    identity("agent", "x").trustManager(Set.of("storage"))
                },
                null);
        for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
            assertThat(getsIn(identity("storage", "b").sslContext(PeerIdentity.PRODUCTION), port))
                    .isTrue();
            assertThat(getsIn(nobody, port)).as("without a certificate").isFalse();
            assertThat(getsIn(identity("storage", "d1").sslContext(PeerIdentity.PRODUCTION), port))
                    .isFalse();
            for (String role : List.of("agent", "node", "operator", "portal", "rehearsal")) {
                assertThat(getsIn(identity(role, "b").sslContext(PeerIdentity.PRODUCTION), port))
                        .as(role)
                        .isFalse();
            }
            floodLeavesFew(port);
        }
        assertThat(alarms).isNotEmpty().allMatch(who -> who.startsWith("address 127."));
        awaitAnswer(a, "b");

        Ignite node = Objects.requireNonNull(((IgniteGrid) a).ignite());
        assertThatThrownBy(() -> node.compute(node.cluster().forRemotes()).run(new Other()))
                .isInstanceOf(IgniteException.class);
        assertThat(ran).as("a class that is not listed was read").isFalse();
    }

    private static final class Other implements IgniteRunnable {
        @Override
        public void run() {
            ran = true;
        }
    }

    private static boolean getsIn(SSLContext tls, int port) {
        try (SSLSocket socket =
                (SSLSocket)
                        tls.getSocketFactory().createSocket(A, port, InetAddress.getByName(B), 0)) {
            socket.startHandshake();
            socket.setSoTimeout(3_000);
            return socket.getInputStream().read() >= 0;
        } catch (SocketTimeoutException waitsForUs) {
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /** Of many who say nothing, most are closed while the last one still is open: no time limit has done that. */
    private static void floodLeavesFew(int port) throws Exception {
        List<Socket> flood = new ArrayList<>();
        try {
            for (int n = 0; n < ConnectionLimiter.MAX_PENDING + 50; n++) {
                flood.add(new Socket(A, port, InetAddress.getByName(B), 0));
            }
            await(() ->
                    flood.stream().filter(IgniteGridTest::isOpen).count()
                            <= ConnectionLimiter.MAX_PENDING);
            assertThat(flood).anyMatch(IgniteGridTest::isOpen);
        } finally {
            for (Socket socket : flood) {
                socket.close();
            }
        }
    }

    private static boolean isOpen(Socket socket) {
        try {
            socket.setSoTimeout(1);
            socket.getInputStream().readAllBytes();
            return false;
        } catch (SocketTimeoutException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** All that this process listens at, by TCP or UDP. */
    private static Set<Integer> ports() throws IOException {
        Set<String> own = new java.util.HashSet<>();
        for (java.io.File fd : new java.io.File("/proc/self/fd").listFiles()) {
            try {
                own.add(Files.readSymbolicLink(fd.toPath()).toString());
            } catch (IOException closedMeanwhile) {
                // Then it listens no more.
            }
        }
        Set<Integer> ports = new java.util.HashSet<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6")) {
            Path file = Path.of("/proc/self/net", table);
            for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
                String[] words = line.strip().split("\\s+");
                if (own.contains("socket:[" + words[9] + "]")
                        && (table.startsWith("udp") || words[3].equals("0A"))) {
                    ports.add(HexFormat.fromHexDigits(words[1].split(":")[1]));
                }
            }
        }
        return ports;
    }

    @Test
    void aFloodOfPlainConnectionsFillsNoHeap() throws Exception {
        start("a", Map.of("a", A));
        await(() -> {
            try (Socket socket = new Socket(A, ComputeGrid.PORT + 1)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
        long before = liveBytes();
        Deque<Socket> open = new ArrayDeque<>();
        for (int i = 0; i < 8_000; i++) {
            Socket socket = new Socket(A, ComputeGrid.PORT + 1, InetAddress.getByName(A), 0);
            socket.setSoLinger(true, 0);
            open.add(socket);
            if (open.size() > 200) {
                open.remove().close();
            }
        }
        assertThat(liveBytes() - before).isLessThan(40L << 20);
        for (Socket socket : open) {
            socket.close();
        }
    }

    /** At both ports and without any certificate: from a stranger's address, and from another member's. */
    @Test
    @Timeout(300)
    void aMemberGetsInWhileSomebodyFloods() throws Exception {
        ComputeGrid a = start("a", TWO);
        await(() -> ((IgniteGrid) a).ignite() != null);
        int before = files();
        AtomicBoolean going = new AtomicBoolean(true);
        AtomicLong made = new AtomicLong();
        List<Thread> floods = new ArrayList<>();
        for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
            for (String from : List.of(STRANGER, A)) {
                floods.add(
                        Thread.ofPlatform().daemon().start(() -> flood(from, port, going, made)));
            }
        }
        try {
            ComputeGrid b = start("b", TWO);
            awaitAnswer(a, "b");
            await(() -> {
                assertThat(files() - before).isLessThan(1_200);
                assertThat(ask(a, "b")).isEqualTo("b heard you");
                assertThat(ask(b, "a")).isEqualTo("a heard you");
                return made.get() > 30_000;
            });
        } finally {
            going.set(false);
            for (Thread flood : floods) {
                flood.join();
            }
        }
        await(() -> files() - before < 50);
    }

    /** 1,000 connections a second, of which 100 are open. */
    private static void flood(String from, int port, AtomicBoolean going, AtomicLong made) {
        Deque<SocketChannel> open = new ArrayDeque<>();
        for (long due = System.nanoTime(); going.get(); due += 1_000_000) {
            LockSupport.parkNanos(due - System.nanoTime());
            try {
                if (open.size() >= 100) {
                    open.remove().close();
                }
                SocketChannel socket = SocketChannel.open();
                open.add(socket);
                socket.configureBlocking(false);
                socket.setOption(StandardSocketOptions.SO_LINGER, 0);
                socket.bind(new InetSocketAddress(from, 0));
                socket.connect(new InetSocketAddress(A, port));
                made.incrementAndGet();
            } catch (IOException e) {
                // the next one
            }
        }
        open.forEach(GridListener::shut);
    }

    private static int files() {
        return Objects.requireNonNull(new java.io.File("/proc/self/fd").list()).length;
    }

    /** What the grids warn of while this runs. */
    private static void hearing(ThrowingConsumer<List<String>> test) {
        List<String> lines = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> ear =
                new AppenderBase<>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        if (event.getLevel() == Level.WARN) {
                            lines.add(event.getFormattedMessage());
                        }
                    }
                };
        ear.start();
        Logger log = (Logger) LoggerFactory.getLogger("io.holdfast.grid");
        log.addAppender(ear);
        try {
            test.accept(lines);
        } finally {
            log.detachAppender(ear);
        }
    }

    @Test
    void aMemberFromAnotherAddressIsRefusedAndBothSaySo() {
        hearing(lines -> {
            ComputeGrid a = start("a", Map.of("a", A, "b", STRANGER));
            await(() -> ((IgniteGrid) a).ignite() != null);
            start("b", TWO);
            await(() ->
                    lines.stream()
                            .anyMatch(line ->
                                    line.startsWith("Storage a is not in this member's grid")
                                            && line.contains("comes from " + B)));
            assertThat(lines).anyMatch(line -> line.startsWith("Refused " + B + " at port 9874"));
            for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
                assertThat(
                                getsIn(
                                        identity("storage", "b")
                                                .sslContext(PeerIdentity.PRODUCTION),
                                        port))
                        .isFalse();
            }
            a.members(TWO);
            awaitAnswer(a, "b");
        });
    }

    @Test
    void aNodeThatHangsWhileItStartsIsStoppedAndStartedAnew() {
        hearing(lines -> {
            ComputeGrid a = start("a", TWO);
            await(() -> ((IgniteGrid) a).ignite() != null);
            // It joins, and then waits for an answer to a message that never leaves.
            Map<String, String> wrong = Map.of("a", STRANGER, "b", B, "z", A);
            IgniteGrid b =
                    new IgniteGrid(
                                    identity("storage", "b"),
                                    wrong,
                                    folder.resolve("b"),
                                    question -> question,
                                    (_, _, _) -> {},
                                    10)
                            .start();
            grids.add(b);
            await(() -> a.present().contains("b"));
            await(() -> lines.stream().anyMatch(line -> line.contains("has not started in 10")));
            assertThat(lines).noneMatch(line -> line.contains("has not stopped"));
            new ServerSocket(ComputeGrid.PORT, 1, InetAddress.getByName(B)).close();
            new ServerSocket(ComputeGrid.PORT + 1, 1, InetAddress.getByName(B)).close();
            b.members(TWO);
            awaitAnswer(b, "a");
        });
    }

    private static long liveBytes() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
