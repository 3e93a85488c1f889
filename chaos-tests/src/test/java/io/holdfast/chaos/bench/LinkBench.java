package io.holdfast.chaos.bench;

import io.holdfast.chaos.cluster.ClusterBackend.Machine;
import io.holdfast.chaos.cluster.ClusterLayout;
import io.holdfast.chaos.cluster.NamespaceBackend;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Protection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Replication and a restore over a link with a limited rate and a delay. */
@Command(
        name = "ops/bench/link",
        sortOptions = false,
        description = {
            "Replicates a backup to DR, and restores it to a distant client, over a link with a limited rate. The data is random:"
                    + " half of it one file, half files of 250 kB.",
            "The limit is the time at 80 %% of the link's rate. Needs root, iproute2, nftables and iptables."
        },
        footer = {
            "",
            "Exit code: 0 every limit is kept, 1 one is not, 2 usage.",
            "Example: ops/bench/link --round-trips 100 --megabits 500"
        })
public final class LinkBench implements Callable<Integer> {
    private static final double LEAST_SHARE = 0.8;
    private static final int SMALL_BYTES = 250_000;
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final String CLIENT = "far";
    private static final List<String> LOCAL = List.of("l1");
    private static final List<String> DR = List.of("d1");
    private static final List<String> AGENT = List.of("agent");

    @Option(names = "--round-trips", split = ",", paramLabel = "MILLIS", description = "Default: 0,20,100.")
    private List<Integer> roundTrips = List.of(0, 20, 100);

    @Option(names = "--megabits", paramLabel = "N", description = "Per second. Default: 500.")
    private int megabits = 500;

    @Option(names = "--megabytes", paramLabel = "N", description = "Of each backup. Default: 1500.")
    private int megabytes = 1500;

    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    private LinkBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new LinkBench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (megabits < 1 || megabytes < 10 || roundTrips.stream().anyMatch(millis -> millis < 0)) {
            System.err.println("Expected positive numbers, and at least 10 MB; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(System.err::println);
        List<BenchResultRow> rows = new ArrayList<>();
        Path folder = Files.createTempDirectory("holdfast-bench-");
        try (NamespaceBackend backend =
                NamespaceBackend.createInOwnNamespace(folder, () -> BenchCluster.delete(folder))) {
            Sites sites = new Sites(folder, backend);
            for (int millis : roundTrips) {
                System.err.println("Measuring at a round trip of " + millis + " ms");
                rows.addAll(sites.measure(millis));
            }
        } catch (BenchFailed | CommandFailed | FaultUnavailable e) {
            System.err.println("FAILED: " + e.getMessage());
            return 1;
        } finally {
            BenchCluster.delete(folder);
        }
        boolean ok = rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                megabytes + " MB over " + megabits + " Mbit/s",
                Map.of("megabytes", megabytes, "megabits", megabits));
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    /** One node at each site, and an agent. */
    private final class Sites {
        private final Path folder;
        private final Path source;
        private final NamespaceBackend backend;
        private final ProgramCommandLines programs;
        private final TestCliDriver holdfast;
        private long seed;

        Sites(Path folder, NamespaceBackend backend) throws Exception {
            this.folder = folder;
            this.backend = backend;
            this.source = Files.createDirectory(folder.resolve("source"));
            this.programs = new ProgramCommandLines(folder.resolve("cluster"));
            this.holdfast = new TestCliDriver(new InProcessCli(), _ -> {}, programs.clusterFolder());
            ClusterLayout layout = ClusterLayout.of("p2-small");
            Path passphrase = Files.writeString(folder.resolve("passphrase"), UUID.randomUUID() + "\n");
            holdfast.init(layout.name(), passphrase, layout.hostOptions());
            for (String node : layout.servers()) {
                backend.add(
                        new Machine(node, layout.addresses(node), programs.dataFolder(node), programs.server(node)));
            }
            backend.start(layout.servers());
            await("both sites in SYNC", () -> holdfast.status().replication().equals("SYNC"));
            holdfast.addClient(CLIENT, source, "--address", "10.10.11.22:3456");
            String agent = CLIENT + "-local";
            backend.add(new Machine(
                    AGENT.getFirst(),
                    List.of("10.10.11.22"),
                    programs.agentConfig(agent).resolveSibling("data"),
                    programs.agent(agent)));
            backend.start(AGENT);
            await(
                    "the agent",
                    () -> backend.logTail(AGENT.getFirst(), 100).toString().contains("listens on"));
            backend.limitRate(DR.getFirst(), megabits);
            backend.limitRate(AGENT.getFirst(), megabits);
        }

        List<BenchResultRow> measure(int roundTrip) throws Exception {
            writeSource();
            backend.partition(LOCAL, DR);
            UUID piece =
                    Objects.requireNonNull(ended(holdfast.startBackup(CLIENT)).piece());
            new ProcessBuilder("sync").start().waitFor();
            long before = packBytes();
            var _ = backend.heal();
            if (roundTrip > 0) {
                backend.delay(
                        LOCAL,
                        Stream.concat(DR.stream(), AGENT.stream()).toList(),
                        Duration.ofMillis(roundTrip).dividedBy(2));
            }
            await("the first frame at DR", () -> packBytes() > before);
            long began = System.nanoTime();
            await("the last frame at DR", () -> packBytes() >= before + megabytes * 1_000_000L);
            BenchResultRow replication = row("replication", roundTrip, began);
            await(
                    "DR_PROTECTED",
                    () -> holdfast.pieces().stream().allMatch(one -> one.protection() == Protection.DR_PROTECTED));

            Path target = folder.resolve("restored");
            began = System.nanoTime();
            var _ = ended(holdfast.startRestore(piece, CLIENT, target));
            BenchResultRow restore = row("restore", roundTrip, began);
            if (!new TreeComparer(0, 0)
                    .compare(TreeDigest.of(source), TreeDigest.of(target))
                    .differences()
                    .isEmpty()) {
                throw new BenchFailed("The restored files differ from the source");
            }
            BenchCluster.delete(target);
            var _ = backend.heal();
            return List.of(replication, restore);
        }

        private void writeSource() throws IOException {
            long half = megabytes * 500_000L;
            TreeMutator.writeRandom(source.resolve("large"), half, ++seed);
            for (int i = 0; i < half / SMALL_BYTES; i++) {
                Path below = Files.createDirectories(source.resolve("folder-" + i / 100));
                TreeMutator.writeRandom(below.resolve("file-" + i), SMALL_BYTES, ++seed);
            }
        }

        private long packBytes() throws IOException {
            try (Stream<Path> files =
                    Files.list(programs.dataFolder(DR.getFirst()).resolve("store/packs"))) {
                return files.filter(file -> file.toString().endsWith(".pack"))
                        .mapToLong(file -> file.toFile().length())
                        .sum();
            }
        }

        private JobView ended(JobView started) throws Exception {
            await("the " + started.kind(), () -> holdfast.job(started.id()).state() != JobView.State.OPEN);
            JobView job = holdfast.job(started.id());
            if (job.state() != JobView.State.COMPLETE) {
                throw new BenchFailed("The " + job.kind() + " is " + job.state() + ": " + job.message());
            }
            return job;
        }
    }

    private BenchResultRow row(String what, int roundTrip, long beganNanos) {
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        double atLinkRate = megabytes * 8.0 / megabits;
        return new BenchResultRow(
                what + ", round trip " + roundTrip + " ms",
                seconds,
                atLinkRate / LEAST_SHARE,
                "s",
                "",
                List.of(String.format(
                        Locale.ROOT,
                        "%.1f MB/s, %.0f %% of the link's rate",
                        megabytes / seconds,
                        100 * atLinkRate / seconds)));
    }

    private static void await(String what, Callable<Boolean> condition) throws Exception {
        long end = System.nanoTime() + PATIENCE.toNanos();
        String last = "";
        while (System.nanoTime() < end) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (CommandFailed notYet) {
                last = ": " + notYet.getMessage();
            }
            Thread.sleep(250);
        }
        throw new BenchFailed("Waited " + PATIENCE.toMinutes() + " minutes for " + what + last);
    }
}
