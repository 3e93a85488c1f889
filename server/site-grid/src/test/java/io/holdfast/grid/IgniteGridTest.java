package io.holdfast.grid;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.Waits;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridEngine;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteException;
import org.apache.ignite.lang.IgniteRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real Ignite nodes in this process, each on a loopback address of its own. */
@Tag("slow")
@Tag("seldom")
class IgniteGridTest {
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String A = "127.94.0.1";
    private static final String B = "127.94.0.2";
    private static final String C = "127.94.0.3";
    private static final String LONG = "a long job";
    private static final Map<String, String> TWO = Map.of("a", A, "b", B);
    private static final Map<String, String> THREE = Map.of("a", A, "b", B, "c", C);
    private static volatile boolean ran;

    private final CertificateAuthority issuer = issuer();
    private final List<ComputeGrid> grids = new ArrayList<>();
    private final List<String> alarms = new CopyOnWriteArrayList<>();
    private final List<String> givenUp = new CopyOnWriteArrayList<>();
    private volatile boolean finish;

    @TempDir
    Path folder;

    private static CertificateAuthority issuer() {
        return CertificateAuthority.createRoot(UUID.randomUUID(), YEAR, InstantSource.system(), new SecureRandom())
                .createMemberIssuer("local", YEAR);
    }

    private TlsMaterial identity(String role, String id) throws Exception {
        return TlsMaterial.of(issuer.enrol(role, id, YEAR, List.of()), InstantSource.system());
    }

    private ComputeGrid start(String name, Map<String, String> hosts) throws Exception {
        return start(identity(PeerIdentity.STORAGE_ROLE, name), hosts);
    }

    private ComputeGrid start(TlsMaterial tls, Map<String, String> hosts) throws Exception {
        String name = tls.identity().id();
        ComputeGrid.Worker worker = (_, order, progress) -> {
            String said = new String(order, UTF_8);
            if (said.isEmpty()) {
                throw new IOException("nothing was asked");
            }
            while (said.equals(LONG) && !finish) {
                if (!progress.report((name + " works").getBytes(UTF_8))) {
                    givenUp.add(name);
                    throw new IOException("given up");
                }
                LockSupport.parkNanos(100_000_000);
            }
            return (name + " heard " + said).getBytes(UTF_8);
        };
        ComputeGrid grid =
                GridEngine.load().start(tls, hosts, folder.resolve(name), worker, (who, _, _) -> alarms.add(who));
        grids.add(grid);
        return grid;
    }

    @AfterEach
    void close() {
        finish = true;
        grids.forEach(ComputeGrid::close);
    }

    private static String result(GridTask task, String member) {
        return task.result(member)
                .handle((said, failure) -> failure == null ? new String(said, UTF_8) : failure.getMessage())
                .join();
    }

    private static String latest(GridTask task, String member) {
        return task.latest(member).map(said -> new String(said, UTF_8)).orElse("");
    }

    private static String ask(ComputeGrid grid, String member, String order) {
        return result(grid.execute(TaskKind.STANDING, order.getBytes(UTF_8), List.of(member)), member);
    }

    private static void await(Callable<Boolean> wish) {
        Waits.await(LIMIT).pollInterval(Duration.ofMillis(100)).until(wish);
    }

    private static void awaitAnswer(ComputeGrid grid, String member) throws Exception {
        await(() -> ask(grid, member, "you").equals(member + " heard you"));
    }

    private static GridTask beginLong(ComputeGrid grid, TaskKind kind, String... members) throws Exception {
        GridTask task = grid.execute(kind, LONG.getBytes(UTF_8), List.of(members));
        for (String member : members) {
            await(() -> latest(task, member).equals(member + " works"));
        }
        return task;
    }

    @Test
    void partsThatBeganApartBecomeOneAndWorkWhereTheyAre() throws Exception {
        ComputeGrid a = start("a", Map.of("a", A));
        ComputeGrid b = start("b", Map.of("b", B, "c", C));
        ComputeGrid c = start("c", Map.of("b", B, "c", C));
        awaitAnswer(b, "c");
        awaitAnswer(a, "a");
        assertThat(ask(b, "a", "you")).contains("Storage a has not done its job: it is not in the grid");

        grids.forEach(grid -> grid.setMembers(THREE));
        await(() -> a.liveMembers().size() == 3);
        awaitAnswer(a, "b");
        awaitAnswer(c, "a");
        assertThat(c.liveMembers()).startsWith("a").isEqualTo(a.liveMembers());
        String much = "x".repeat(ComputeGrid.MAX_MESSAGE_BYTES - 100);
        assertThat(ask(c, "a", much).equals("a heard " + much)).isTrue();
        assertThat(ask(c, "a", "")).contains("nothing was asked");
        assertThat(ask(c, "a", much + "x".repeat(101))).contains("exceed the grid's message size limit");
        assertThat(alarms).isEmpty();
    }

    @Test
    void aJobThatLosesItsMemberRunsAgainThereOrIsNotDone() throws Exception {
        ComputeGrid a = start("a", TWO);
        ComputeGrid b = start("b", TWO);
        awaitAnswer(a, "b");
        beginLong(a, TaskKind.VERIFY, "b").cancel();
        await(() -> givenUp.contains("b"));

        GridTask verify = beginLong(a, TaskKind.VERIFY, "a", "b");
        GridTask sweep = beginLong(a, TaskKind.SWEEP, "a", "b");
        GridTask orphan = beginLong(b, TaskKind.VERIFY, "a");
        b.close();
        assertThat(result(sweep, "b")).startsWith("Storage b has not done its job");
        assertThat(result(orphan, "a")).startsWith("Storage a has not done its job");
        await(() -> givenUp.contains("a") && verify.latest("b").isEmpty());
        assertThat(verify.result("b")).isNotDone();

        start("b", TWO);
        await(() -> latest(verify, "b").equals("b works"));
        finish = true;
        assertThat(result(verify, "b")).isEqualTo("b heard " + LONG);
        assertThat(result(verify, "a")).isEqualTo("a heard " + LONG);
        assertThat(result(sweep, "a")).isEqualTo("a heard " + LONG);
    }

    @Test
    void aRevokedMemberLosesItsConnectionsAndTheOthersGoOn() throws Exception {
        TlsMaterial own = identity(PeerIdentity.STORAGE_ROLE, "a");
        ComputeGrid a = start(own, TWO);
        ComputeGrid b = start("b", TWO);
        awaitAnswer(b, "a");
        Instant later = Instant.now().plusSeconds(60);
        own.setRevocations(subject -> Optional.of(later).filter(_ -> subject.equals("storage/b")));
        await(() -> b.liveMembers().equals(List.of("b")) && a.liveMembers().equals(List.of("a")));
        assertThat(ask(b, "a", "you")).contains("has not done its job");
        awaitAnswer(a, "a");
    }

    @Test
    void aMemberWhosePortIsTakenJoinsOnceItIsFree() throws Exception {
        ComputeGrid a = start("a", TWO);
        ComputeGrid b;
        try (var _ = new ServerSocket(ComputeGrid.PORT + 1, 1, InetAddress.getByName(B))) {
            b = start("b", TWO);
            awaitAnswer(a, "a");
            assertThat(b.liveMembers()).isEmpty();
            assertThat(ask(b, "b", "you")).contains("does not run");
        }
        awaitAnswer(b, "a");
    }

    @Test
    void aNodeThatCannotStopIsReplaced() throws Exception {
        ComputeGrid a = start("a", TWO);
        start("b", TWO);
        awaitAnswer(a, "b");
        Ignite stuck = Objects.requireNonNull(((IgniteGrid) a).ignite());
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        try {
            var _ = stuck.compute(stuck.cluster().forLocal()).runAsync(() -> {
                begun.complete(null);
                released.join(); // ignores interrupts
            });
            begun.get();
            Map<String, String> withoutB = Map.of("a", A, "c", C);
            a.setMembers(withoutB);
            ComputeGrid c = start("c", withoutB);
            await(() -> !stuck.equals(((IgniteGrid) a).ignite()));
            awaitAnswer(a, "c");
            awaitAnswer(c, "a");
        } finally {
            released.complete(null);
        }
    }

    @Test
    void silentStrangersAreLimitedAndKeepNoMemberOut() throws Exception {
        ComputeGrid a = start("a", TWO);
        awaitAnswer(a, "a");
        List<SocketChannel> strangers = new ArrayList<>();
        try {
            for (int i = 0; i < 400; i++) {
                SocketChannel stranger = SocketChannel.open();
                strangers.add(stranger);
                stranger.bind(new InetSocketAddress(C, 0)).connect(new InetSocketAddress(A, ComputeGrid.PORT + i % 2));
                stranger.configureBlocking(false);
            }
            // A port accepts in order, so it has then decided on all strangers.
            for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
                assertThat(getsIn(identity("storage", "b").sslContext(PeerIdentity.PRODUCTION_ROLES), port))
                        .isTrue();
            }
            assertThat(countOpen(strangers)).isLessThanOrEqualTo(2 * GridPorts.MAX_PENDING);
            awaitAnswer(start("b", TWO), "a");
            await(() -> countOpen(strangers) == 0);
        } finally {
            for (SocketChannel stranger : strangers) {
                stranger.close();
            }
        }
    }

    private static int countOpen(List<SocketChannel> connections) throws IOException {
        int open = 0;
        for (SocketChannel connection : connections) {
            open += connection.read(ByteBuffer.allocate(1_024)) < 0 ? 0 : 1;
        }
        return open;
    }

    @Test
    void membersAloneGetInAndRunListedClassesAlone() throws Exception {
        Set<Integer> before = ports();
        ComputeGrid a = start("a", TWO);
        start("b", TWO);
        awaitAnswer(a, "b");
        assertThat(ports()).filteredOn(p -> !before.contains(p)).containsOnly(ComputeGrid.PORT, ComputeGrid.PORT + 1);

        for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
            new ServerSocket(port, 1, InetAddress.getByName(C)).close(); // nobody has all addresses
        }

        SSLContext nobody = SSLContext.getInstance("TLS");
        nobody.init(
                null, new javax.net.ssl.TrustManager[] {identity("agent", "x").trustManager(Set.of("storage"))}, null);
        for (int port : List.of(ComputeGrid.PORT, ComputeGrid.PORT + 1)) {
            assertThat(getsIn(identity("storage", "b").sslContext(PeerIdentity.PRODUCTION_ROLES), port))
                    .isTrue();
            assertThat(getsIn(nobody, port)).as("without a certificate").isFalse();
            assertThat(getsIn(identity("storage", "d1").sslContext(PeerIdentity.PRODUCTION_ROLES), port))
                    .isFalse();
            for (String role : List.of("agent", "node", "operator", "portal", "rehearsal")) {
                assertThat(getsIn(identity(role, "b").sslContext(PeerIdentity.PRODUCTION_ROLES), port))
                        .as(role)
                        .isFalse();
            }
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
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(A, port, InetAddress.getByName(B), 0)) {
            socket.startHandshake();
            socket.setSoTimeout(3_000);
            return socket.getInputStream().read() >= 0;
        } catch (SocketTimeoutException waitsForUs) {
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /** All that this process listens at, by TCP or UDP, but for 127.0.0.1. */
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
                        && !words[1].contains("0100007F:")
                        && (table.startsWith("udp") || words[3].equals("0A"))) {
                    ports.add(HexFormat.fromHexDigits(words[1].split(":")[1]));
                }
            }
        }
        return ports;
    }
}
