package io.holdfast.chaos.bench;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.service.AgentServer;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.dialin.AgentDialer;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The idle connections of many roaming agents to one node: see {@code ops/bench/roaming}. */
@Command(name = "ops/bench/roaming")
public final class RoamingBench implements Callable<Integer> {
    /** Two of the node's keepalive periods. */
    private static final Duration IDLE = Duration.ofSeconds(60);

    @Option(names = "--agents")
    private int agents = 10_000;

    @Option(names = "--json")
    private boolean json;

    private RoamingBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new RoamingBench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (agents < 100 || agents > 15_000) {
            System.err.println("Expected 100 to 15000 agents; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(System.err::println);
        List<BenchResultRow> rows;
        try (BenchCluster cluster = BenchCluster.start("p2-small", null, "-Xmx1g");
                ResourceWriter rest = new ResourceWriter(cluster.context())) {
            var _ = cluster.awaitWell(Site.LOCAL);
            rows = measure(cluster, rest.api("l1"));
        }
        boolean ok = rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(rows, ok, json, agents + " roaming agents", Map.of("agents", agents));
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private List<BenchResultRow> measure(BenchCluster cluster, NodeApi api) throws Exception {
        Path source = Files.createDirectory(cluster.folder().resolve("source"));
        Files.writeString(source.resolve("file"), "content");
        cluster.commands().addClient("real", source, "--roaming", "--address", "real:3456");
        ProgramCommandLines programs = new ProgramCommandLines(cluster.folder().resolve("cluster"));
        AgentConfig real = AgentConfig.load(programs.agentConfig("real-local"));
        ProcessHandle node = NodeMemory.server(programs, "l1");
        System.err.println("Enrolling " + agents + " clients");
        List<TlsMaterial> identities = copies(api, TlsMaterial.load(real.identityDir()));
        double heapBefore = NodeMemory.heapMegabytes(node);

        System.err.println("Connecting");
        long began = System.nanoTime();
        InetSocketAddress nobody = AgentConfig.loopback(hangUp());
        Semaphore connecting = new Semaphore(100);
        List<AgentDialer> dialers = new ArrayList<>();
        for (TlsMaterial identity : identities) {
            if (!connecting.tryAcquire(1, TimeUnit.MINUTES)) {
                throw new BenchFailed("The node takes no more than " + dialers.size() + " agents");
            }
            AgentDialer dialer = new AgentDialer(identity, nobody, _ -> connecting.release());
            dialers.add(dialer);
            dialer.dial(List.of(real.servers().getFirst()));
        }
        double seconds = (System.nanoTime() - began) / 1e9;

        try (AgentServer.Agent _ = AgentServer.start(real)) {
            System.err.println("Idling");
            Duration before = node.info().totalCpuDuration().orElseThrow();
            Thread.sleep(IDLE);
            Duration spent = node.info().totalCpuDuration().orElseThrow().minus(before);
            long connected = api.clients().stream()
                    .filter(c -> Boolean.TRUE.equals(c.connected()))
                    .count();
            double heap = NodeMemory.heapMegabytes(node);
            JobView backup = cluster.commands().backup("real", false);
            return List.of(
                    new BenchResultRow(
                            "agents that are not connected after a minute",
                            agents + 1.0 - connected,
                            0.5,
                            "",
                            backup.state() == JobView.State.COMPLETE ? "" : "A BACKUP BESIDE THEM FAILED",
                            List.of("%d connected within %.0f s; one more was backed up".formatted(agents, seconds))),
                    new BenchResultRow(
                            "heap for each connection",
                            (heap - heapBefore) * 1000 / agents,
                            64,
                            "kB",
                            "",
                            List.of("the limit is what a node reckons; its heap is %.0f MB in all".formatted(heap))),
                    new BenchResultRow(
                            "the node's processor time while they idle",
                            100.0 * spent.toMillis() / IDLE.toMillis(),
                            25,
                            "%",
                            "",
                            List.of("of one core")),
                    new BenchResultRow(
                            "the node's memory, at its peak",
                            NodeMemory.peakMegabytes(node),
                            3072,
                            "MB",
                            "",
                            List.of("resident, with a heap of 1 GB, for a machine of 4 GB")));
        } finally {
            dialers.forEach(AgentDialer::close);
        }
    }

    /** A port that closes each connection, for the tunnels by which the node asks for certificates. */
    private static int hangUp() throws IOException {
        ServerSocket port = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(() -> {
            try (port) {
                while (true) {
                    port.accept().close();
                }
            } catch (IOException e) {
                System.err.println("Tunnels are refused from now on: " + e.getMessage());
            }
        });
        return port.getLocalPort();
    }

    /** Clients with the real one's key, each with a certificate of its own. */
    private List<TlsMaterial> copies(NodeApi api, TlsMaterial real) {
        Resource first = api.resources(Resource.Type.CLIENT.word()).getFirst().toResource();
        Random random = new Random(0);
        return IntStream.range(0, agents)
                .mapToObj(n -> {
                    Map<String, String> info = new HashMap<>(first.info());
                    info.put("address", "laptop" + n + ":3456");
                    return ResourceView.of(
                            new Resource(
                                    Uuid7.of(InstantSource.system().millis(), random),
                                    first.domain(),
                                    first.category(),
                                    "laptop" + n,
                                    first.type(),
                                    info,
                                    first.catalog(),
                                    first.optional()),
                            0);
                })
                .gather(Gatherers.windowFixed(50))
                .gather(Gatherers.mapConcurrent(4, some -> {
                    var _ = api.change(new Requests.Changes(some, List.of()));
                    return some.stream()
                            .map(client -> certified(api, client, real))
                            .toList();
                }))
                .flatMap(List::stream)
                .toList();
    }

    private static TlsMaterial certified(NodeApi api, ResourceView client, TlsMaterial real) {
        String chain = api.certifyAgent(new CertificateApi.AgentToCertify(client.id(), Site.LOCAL.word()));
        try {
            return TlsMaterial.of(
                    new MemberCredentials(real.root(), Pem.certificates(chain), real.key()), InstantSource.system());
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
    }
}
