package io.holdfast.chaos.bench;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Json;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What continuous protection of files loses and costs. {@code ops/bench/continuous} describes it. */
@Command(name = "ops/bench/continuous")
public final class ContinuousBench implements Callable<Integer> {
    private static final Duration ONE_WAY = Duration.ofMillis(20);
    private static final Duration SETTLING = Duration.ofSeconds(20);
    private static final int CHANGES_PER_SECOND = 10;
    private static final int FLEET_FILES = CHANGES_PER_SECOND * (int) Continuous.INTERVAL.toSeconds();
    private static final String CLIENT = "large";
    private static final String RESTIC = "RESTIC_PASSWORD=bench restic -q -r repository --cache-dir cache ";

    private enum Case {
        TREE,
        FLEET
    }

    @Parameters(paramLabel = "CASE")
    private List<Case> cases = List.of(Case.values());

    @Option(names = "--files")
    private int files = 1_000_000;

    @Option(names = "--tree")
    private @Nullable Path keptTree;

    @Option(names = "--seconds")
    private int seconds = 300;

    @Option(names = "--clients")
    private int clients = 200;

    @Option(names = "--json")
    private boolean json;

    private final List<BenchResultRow> rows = new ArrayList<>();
    private final List<String> figures = new ArrayList<>();
    private final Random random = new Random();

    private ContinuousBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new ContinuousBench())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (files < 1000 || seconds < 30 || clients < 10 || clients > 1000) {
            System.err.println("Expected at least 1,000 files and 30 seconds, and 10 to 1,000 clients; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(PlanOperator::tell);
        try (BenchCluster cluster = BenchCluster.start("p2-small", ONE_WAY);
                Sites sites = new Sites(cluster)) {
            var _ = sites.operator.explained(() -> {
                if (cases.contains(Case.TREE)) {
                    sites.tree();
                }
                if (cases.contains(Case.FLEET)) {
                    sites.fleet();
                }
                return true;
            });
        } catch (BenchFailed | CommandFailed | FaultUnavailable | IOException e) {
            System.err.println("FAILED: " + e.getMessage());
            return 3;
        }
        boolean ok = rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                files + " files, DR " + ONE_WAY.toMillis() + " ms away in each direction",
                Map.of("files", files, "clients", clients, "figures", figures));
        figures.forEach(json ? System.err::println : System.out::println);
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private void addRow(String name, double value, double limit, String unit) {
        rows.add(new BenchResultRow(name, value, limit, unit, "", List.of()));
        PlanOperator.tell(rows.getLast().line());
    }

    /** A hundred files in a folder, and a hundred folders in the one above. */
    private static Path file(Path tree, int n) {
        return tree.resolve(n / 10_000 + "/" + n / 100 % 100 + "/" + n % 100);
    }

    private void write(Path file) throws IOException {
        Files.writeString(file, ("Version " + random.nextLong() + "\n").repeat(15));
    }

    private void create(Path file) throws IOException {
        if (!Files.exists(file)) {
            Files.createDirectories(file.getParent());
            write(file);
        }
    }

    private static double processorSeconds(ProcessHandle process) {
        return process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
    }

    private static String spread(List<Double> seconds) {
        return seconds.isEmpty()
                ? "unknown"
                : String.format(
                        Locale.ROOT,
                        "median %.1f s, 99th percentile %.1f s, most %.1f s",
                        Percentile.of(seconds, 50),
                        Percentile.of(seconds, 99),
                        Percentile.of(seconds, 100));
    }

    private interface Change {
        void make(int number) throws IOException;
    }

    /**
     * What was measured in a period of steady change.
     *
     * @param cores of the agent, the local node and DR's node
     * @param megabytes the most that the agent had resident
     * @param shown the ages that the leader gave
     * @param found the ages by DR's packs
     */
    private record Period(
            List<Double> cores, double megabytes, List<Double> shown, List<Double> found, List<Double> delays) {}

    /** One node at each site. The agents run beside this process, without delay to either. */
    private final class Sites implements AutoCloseable {
        private final PlanOperator operator;
        private final Path folder;
        private final ProgramCommandLines programs;
        private final StateArrivals arrivals;
        private final ClusterProcesses processes;

        Sites(BenchCluster cluster) throws Exception {
            this.operator = new PlanOperator(cluster, figures);
            this.folder = cluster.folder();
            this.programs = new ProgramCommandLines(folder.resolve("cluster"));
            this.processes = new ClusterProcesses(folder.resolve("agent-logs"), () -> {});
            this.arrivals = new StateArrivals(programs.dataFolder("d1").resolve("store"));
            operator.sh("ip route replace local 10.71.0.0/16 dev lo");
        }

        void tree() throws Exception {
            Path tree =
                    Objects.requireNonNullElse(keptTree, folder.resolve("tree")).toAbsolutePath();
            PlanOperator.tell("Writing the files that are missing");
            for (int n = 0; n < files; n++) {
                create(file(tree, n));
            }
            operator.commands.addClient(CLIENT, tree, "--address", "10.71.0.1:3456");
            ProcessHandle agent = processes
                    .start("agent", programs.agent(CLIENT + "-local"), folder)
                    .process()
                    .toHandle();
            operator.await(
                    "the agent",
                    () -> processes.logTail("agent", 100).toString().contains("listens on"));
            operator.backUp(List.of(CLIENT));
            operator.holdfast("client", "set", CLIENT, "--continuous", "--yes");
            awaitState();
            Thread.sleep(SETTLING);

            Period idle = measure("Idle", agent, seconds / 3, 1000, _ -> {});
            addRow("the idle agent's share of a core", 100 * idle.cores().getFirst(), 2, "%");
            addRow("the idle agent's resident memory", idle.megabytes(), 300, "MB");

            Change any = _ -> write(file(tree, random.nextInt(files)));
            Period single =
                    measure("One change in each state", agent, seconds / 5, Continuous.INTERVAL.toMillis(), any);
            Period busy = measure("Ten changes a second", agent, seconds, 1000 / CHANGES_PER_SECOND, any);
            addRow("age at DR by its packs, 99th percentile", Percentile.of(busy.found(), 99), 15, "s");
            addRow("age at DR as the leader shows it, 99th percentile", Percentile.of(busy.shown(), 99), 15, "s");

            burst(tree);
            operator.figure(
                    "the agent's memory at its peak, with the first backup and the restore: %.0f MB",
                    NodeMemory.peakMegabytes(agent));
            operator.holdfast("client", "set", CLIENT, "--continuous", "false", "--yes");
            compareWithRestic(tree, single, any);
        }

        /** Waits until DR has a state from after now, and returns its moment. */
        @CanIgnoreReturnValue
        private Instant awaitState() throws Exception {
            long now = System.currentTimeMillis();
            operator.await("a state at DR", () -> arrivals.newestMoment() > now);
            return Instant.ofEpochMilli(arrivals.newestMoment());
        }

        /** A source without an age counts as infinitely old. */
        private List<Double> shownAges() throws BenchFailed {
            return Json.parse(operator.holdfast("client", "list", "--json")).view().list().stream()
                    .flatMap(client -> client.optional("wal").stream())
                    .flatMap(sources -> sources.list().stream())
                    .map(source -> source.optional("protectedSeconds")
                            .map(age -> age.number().doubleValue())
                            .orElse(Double.POSITIVE_INFINITY))
                    .toList();
        }

        private Period measure(String title, ProcessHandle agent, int length, long everyMillis, Change change)
                throws Exception {
            PlanOperator.tell(title);
            List<ProcessHandle> measured =
                    List.of(agent, NodeMemory.server(programs, "l1"), NodeMemory.server(programs, "d1"));
            List<Double> before =
                    measured.stream().map(ContinuousBench::processorSeconds).toList();
            long bytes = arrivals.bytes();
            long states = arrivals.states();
            long began = System.currentTimeMillis();
            List<Double> shown = new ArrayList<>();
            double megabytes = 0;
            try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
                Future<?> changing = beside.submit(() -> {
                    for (int n = 0; n * everyMillis < length * 1000L; n++) {
                        change.make(n);
                        Thread.sleep(Math.max(0, began + (n + 1) * everyMillis - System.currentTimeMillis()));
                    }
                    return true;
                });
                while (!changing.isDone()) {
                    shown.addAll(shownAges());
                    megabytes = Math.max(megabytes, NodeMemory.residentMegabytes(agent));
                    Thread.sleep(500 + random.nextInt(1000)); // so that no phase of the interval is favoured
                }
                changing.get();
            }
            double took = (System.currentTimeMillis() - began) / 1e3;
            List<Double> cores = IntStream.range(0, measured.size())
                    .mapToObj(n -> (processorSeconds(measured.get(n)) - before.get(n)) / took)
                    .toList();
            Period period = new Period(cores, megabytes, shown, arrivals.agesSince(began), arrivals.delaysSince(began));
            operator.figure(
                    "%s, for %.0f s; the machine's load average is then %.1f:",
                    title, took, ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
            operator.figure(
                    "  of a core: agent %.2f %%, local node %.1f %%, DR's node %.1f %%; resident: %.0f, %.0f and %.0f MB",
                    100 * cores.get(0),
                    100 * cores.get(1),
                    100 * cores.get(2),
                    megabytes,
                    NodeMemory.residentMegabytes(measured.get(1)),
                    NodeMemory.residentMegabytes(measured.get(2)));
            operator.figure(
                    "  DR's store gets %.2f states a second, and %.0f MB a day",
                    (arrivals.states() - states) / took, (arrivals.bytes() - bytes) / took * 86_400 / 1e6);
            operator.figure("  age shown: %s; the newest in DR's packs: %s", spread(shown), spread(period.found()));
            return period;
        }

        /** Of five changes, two rewrite a file, and one each creates, removes and renames one. */
        private void burst(Path tree) throws Exception {
            long began = System.currentTimeMillis();
            for (int n = 0; n < files / 10; n++) {
                Path file = file(tree, 10 * n);
                switch (n % 5) {
                    case 0 -> write(file.resolveSibling(file.getFileName() + ".new"));
                    case 1 -> Files.delete(file);
                    case 2 -> Files.move(file, file(tree, 10 * (n - 1)));
                    default -> write(file);
                }
            }
            long ended = System.currentTimeMillis();
            Instant moment = awaitState();
            operator.figure(
                    "a burst of %d changes takes %.1f s, and is at DR %.0f s after its end",
                    files / 10, (ended - began) / 1e3, (System.currentTimeMillis() - ended) / 1e3);
            operator.holdfast(
                    "restore",
                    CLIENT + ":" + tree,
                    "--at",
                    moment.toString(),
                    "--target",
                    folder.resolve("restored").toString());
            PlanOperator.tell("Comparing");
            String differences =
                    operator.sh("diff -rq %s restored || test $? = 1".formatted(CliDriver.shellQuote(tree.toString())));
            differences.lines().limit(10).forEach(PlanOperator::tell);
            addRow(
                    "files that differ in a restore after the burst",
                    (double) differences.lines().count(),
                    0,
                    "files");
        }

        /** Holdfast is charged all that the agent and both nodes use in an interval, whether or not the change has caused it. */
        private void compareWithRestic(Path tree, Period single, Change change) throws Exception {
            PlanOperator.tell("restic's backups");
            String backup = RESTIC + "backup " + CliDriver.shellQuote(tree.toString());
            operator.sh(RESTIC + "init; " + backup);
            change.make(0);
            double[] restic = Stream.of(operator.sh("TIMEFORMAT='%R %U %S'; LC_ALL=C; time " + backup)
                            .split(" ", 0))
                    .mapToDouble(Double::parseDouble)
                    .toArray();
            double processor =
                    single.cores().stream().mapToDouble(Double::doubleValue).sum() * Continuous.INTERVAL.toSeconds();
            double wall = Percentile.of(single.delays(), 50);
            operator.figure(
                    "one changed file: %.2f s of processor time, and %.2f s from its state's moment to DR; %s: %.1f s and %.1f s",
                    processor, wall, operator.sh("restic version | cut -d' ' -f1,2"), restic[1] + restic[2], restic[0]);
            addRow("one changed file, of restic's processor time", 100 * processor / (restic[1] + restic[2]), 5, "%");
            addRow("one changed file, of restic's elapsed time", 100 * wall / restic[0], 5, "%");
        }

        void fleet() throws Exception {
            try (ClientFleet fleet = new ClientFleet(folder, clients, 10)) {
                IntFunction<Path> nth = n -> fleet.tree(n % clients).resolve(n / clients % FLEET_FILES + "/file");
                for (int n = 0; n < clients * FLEET_FILES; n++) {
                    create(nth.apply(n));
                }
                List<Site> sites = List.of(Site.LOCAL);
                operator.holdfast(
                        "client",
                        "add",
                        "--from",
                        fleet.table(sites, _ -> "", _ -> "").toString());
                // These agents walk. With a feed each would hear all others, and Linux gives a user 128 feeds.
                fleet.start(sites, 2, List.of("setpriv", "--bounding-set=-sys_admin"));
                List<String> names =
                        IntStream.range(0, clients).mapToObj(ClientFleet::name).toList();
                operator.backUp(names);
                tellHeaps("before they are continuous");
                for (String name : names) {
                    operator.holdfast("client", "set", name, "--continuous", "--yes");
                }
                var _ = operator.timeOf("a state of each client", () -> {
                    Thread.sleep(Continuous.INTERVAL);
                    return shownAges().stream().allMatch(Double::isFinite);
                });
                Thread.sleep(SETTLING);
                ProcessHandle agents = fleet.processes(Site.LOCAL).getFirst();
                var _ = measure(clients + " idle clients", agents, seconds / 5, 1000, _ -> {});
                var _ = measure(
                        clients + " clients with ten changes a second each",
                        agents,
                        seconds / 3,
                        1000 / CHANGES_PER_SECOND,
                        round -> {
                            for (int n = 0; n < clients; n++) {
                                write(nth.apply(round * clients + n));
                            }
                        });
                tellHeaps("at the end");
            }
        }

        private void tellHeaps(String when) throws IOException, BenchFailed {
            ProcessHandle local = NodeMemory.server(programs, "l1");
            ProcessHandle dr = NodeMemory.server(programs, "d1");
            operator.figure(
                    "the nodes of %d clients %s: %.0f and %.0f MB resident, %.0f and %.0f MB of live heap",
                    clients,
                    when,
                    NodeMemory.residentMegabytes(local),
                    NodeMemory.residentMegabytes(dr),
                    NodeMemory.heapMegabytes(local),
                    NodeMemory.heapMegabytes(dr));
        }

        @Override
        public void close() {
            arrivals.close();
            processes.close();
        }
    }
}
