package io.holdfast.chaos.bench;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** How many slow backups one storage and a pool of three hold at once: see {@code ops/bench/streams}. */
@Command(name = "ops/bench/streams")
public final class StreamsBench implements Callable<Integer> {
    private static final String NEVER = "0 0 29 2 *";
    private static final List<String> POOL = List.of("l1", "l4", "l5");
    private static final int FILE_BYTES = 40_000;

    /** At 4 kB, the agents and nodes of 1,500 backups need more than the two cores that they may share. */
    private static final int BYTES_A_SECOND = 1_000;

    private static final Duration PATIENCE = Duration.ofMinutes(20);

    @Option(names = "--backups")
    private int backups = 500;

    @Option(names = "--streams")
    private @Nullable Integer streams;

    @Option(names = "--json")
    private boolean json;

    private final List<BenchResultRow> rows = new ArrayList<>();
    private final long began = System.nanoTime();
    private BenchCluster cluster;
    private ClientFleet fleet;
    private TestCliDriver holdfast;
    private NodeApi api;
    private ProgramCommandLines programs;
    private long files;

    private StreamsBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new StreamsBench()).execute(args));
    }

    private void tell(String line) {
        System.err.println("[" + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began) + " s] " + line);
    }

    @Override
    public Integer call() throws Exception {
        if (backups < 10 || backups > 2_000 || (streams != null && (streams < 1 || streams > 10_000))) {
            tell("Expected 10 to 2000 backups, and 1 to 10000 streams; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(this::tell);
        boolean whole = true;
        try (BenchCluster started = BenchCluster.start("p2-small", null, "-Xmx2g");
                ResourceWriter rest = new ResourceWriter(started.context());
                ClientFleet clients = new ClientFleet(started.folder(), 3 * due() + 1)) {
            cluster = started;
            fleet = clients;
            holdfast = cluster.commands();
            api = rest.api("l1");
            programs = new ProgramCommandLines(cluster.folder().resolve("cluster"));
            try {
                run();
            } catch (BenchFailed | CommandFailed | ApiException e) {
                cluster.explain(this::tell);
                tell("FAILED: " + e.getMessage());
                whole = false;
            }
        }
        boolean ok = whole && rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                "nodes with a heap of 2 GB; each backup sends 1 kB a second",
                Map.of("backups", backups));
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    /** For each storage: more than it is expected to hold. */
    private int due() {
        return backups + backups / 25 + 8;
    }

    private void run() throws Exception {
        if (streams != null) {
            configure("l1");
            cluster.kill(List.of("l1"));
            cluster.restart(List.of("l1"));
        }
        var _ = cluster.awaitWell(Site.LOCAL);
        holdfast.runEchoed("schedule", "set", "nightly", "--cron", NEVER, "--yes");
        FleetBench.addGroup(holdfast, "one");
        FleetBench.addGroup(holdfast, "three");
        int probe = 3 * due();
        tell("Enrolling " + (probe + 1) + " clients");
        for (int n = 0; n <= probe; n++) {
            write(n, 1);
        }
        Path hosts = fleet.table(
                List.of(Site.LOCAL),
                n -> n < due() ? "one" : n < probe ? "three" : "",
                n -> n < probe ? BYTES_A_SECOND / 1000 + "kB" : "");
        holdfast.runEchoed("client", "add", "--from", hosts.toString());
        fleet.start(List.of(Site.LOCAL), 14);

        int one = crowd("one storage", List.of("one"), List.of("l1"), backups);
        for (String node : POOL.subList(1, 3)) {
            holdfast.addStorageNode(
                    node, "127.73.1." + node.substring(1), cluster.folder().resolve("passphrase"));
            configure(node);
            cluster.restart(List.of(node));
        }
        var _ = cluster.await(
                "all nodes",
                status -> status.members().size() == 4
                        && status.members().stream().allMatch(m -> m.appliedIndex() > 0));
        holdfast.setStorages(POOL);
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (holdfast.pools().stream().noneMatch(pool -> pool.isSteadyWith(Set.copyOf(POOL)))) {
            pause(end, "a steady pool");
        }
        // The first crowd's garbage would fill the heap that all agents share, and stop them all at
        // once.
        for (ProcessHandle agents : fleet.processes(Site.LOCAL)) {
            var _ = NodeMemory.heapMegabytes(agents);
        }
        var _ = crowd("three members", List.of("one", "three"), POOL, 3 * one);
    }

    private void configure(String node) throws IOException {
        if (streams != null) {
            Files.writeString(programs.serverConfig(node), "streams: " + streams + "\n", StandardOpenOption.APPEND);
        }
    }

    /** Gives a client new data in the place of what it had. */
    private void write(int client, int count) throws IOException {
        Path tree = Files.createDirectories(fleet.tree(client));
        for (int file = 0; file < count; file++) {
            TreeMutator.writeRandom(tree.resolve("file" + file), FILE_BYTES, files++);
        }
    }

    /** Makes the clients of some groups due at once, and waits for their backups. @return the most that were sending at one time */
    private int crowd(String name, List<String> groups, List<String> nodes, int wanted) throws Exception {
        int clients = nodes.size() * due();
        int seconds = 40 + clients / 6; // all must have begun before the first one ends
        for (int n = 0; n < clients; n++) {
            write(n, seconds * BYTES_A_SECOND / FILE_BYTES);
        }
        JobView probe = holdfast.backup(ClientFleet.name(3 * due()), true);
        Instant due = InstantSource.system().instant().plusSeconds(65).truncatedTo(ChronoUnit.MINUTES);
        LocalTime at = LocalTime.ofInstant(due, ZoneOffset.UTC);
        for (String group : groups) {
            holdfast.runEchoed(
                    "schedule", "set", group, "--yes", "--cron", at.getMinute() + " " + at.getHour() + " * * *");
        }
        tell(clients + " backups of " + seconds + " s are due at " + due);
        int most = 0;
        String waits = "";
        double heap = 0;
        FleetJobStats jobs = new FleetJobStats(List.of());
        long end = System.nanoTime() + PATIENCE.toNanos();
        for (int round = 0;
                jobs.all().stream().filter(job -> job.ended() != null).count() < clients;
                round++) {
            pause(end, "the backups");
            jobs = new FleetJobStats(api.jobs(new Requests.JobFilter(null, null, 2 * clients)).stream()
                            .filter(job -> job.kind().equals("backup"))
                            .toList())
                    .since(due.toEpochMilli() * 1000);
            int sending = (int) jobs.all().stream()
                    .filter(job -> job.ended() == null && job.progress().bytesDurable() > 0)
                    .count();
            long open = jobs.all().stream().filter(job -> job.ended() == null).count();
            boolean level = sending >= wanted && sending == most;
            most = Math.max(most, sending);
            if (round % 5 == 0) {
                tell(open + " backups are open, " + sending + " have data in the store");
            }
            if (waits.isEmpty() && level) {
                waits = api.status().waiting().stream()
                        .filter(some -> some.kind().equals("stream"))
                        .map(StatusView.Waiting::line)
                        .findFirst()
                        .orElse("");
                if (!waits.isEmpty()) {
                    rows.add(restore(name, probe, sending));
                    heap = NodeMemory.heapMegabytes(NodeMemory.server(programs, "l1"));
                    shorten(jobs, clients);
                }
            }
        }
        List<JobView> bad =
                jobs.all().stream().filter(job -> !job.state().succeeded()).toList();
        if (!bad.isEmpty()) {
            bad.stream().limit(10).forEach(job -> tell(job.ended() + ": " + job.message()));
            cluster.explain(this::tell);
        }
        rows.add(new BenchResultRow(
                name + ": backups short of " + wanted + " at once",
                Math.max(0, wanted - most),
                0.5,
                "jobs",
                !bad.isEmpty()
                        ? bad.size() + " FAILED, as: " + bad.getFirst().message()
                        : waits.isEmpty() ? "NO WAIT SEEN" : "",
                List.of(most + " were sending at once, and all " + clients + " have ended; 'status' said: " + waits)));
        rows.add(new BenchResultRow(
                name + ": a node's memory, at its peak",
                nodes.stream()
                        .mapToDouble(node -> NodeMemory.peakMegabytes(NodeMemory.server(programs, node)))
                        .max()
                        .orElseThrow(),
                4_000,
                "MB",
                "",
                List.of("resident; the leader's heap held %.0f MB after a collection in the crowd".formatted(heap))));
        return most;
    }

    /** Those that still wait need not be slow. */
    private void shorten(FleetJobStats begun, int clients) throws IOException {
        Set<String> names = begun.all().stream().map(JobView::clientName).collect(Collectors.toSet());
        for (int n = 0; n < clients; n++) {
            if (!names.contains(ClientFleet.name(n))) {
                BenchCluster.delete(fleet.tree(n));
                write(n, 1);
            }
        }
    }

    private BenchResultRow restore(String name, JobView backup, int sending) throws Exception {
        Path target = Files.createTempDirectory(cluster.folder(), "restored");
        long from = System.nanoTime();
        JobView job = holdfast.startRestore(backup.piece(), backup.clientName(), target);
        while (job.ended() == null && System.nanoTime() - from < PATIENCE.toNanos()) {
            Thread.sleep(100);
            job = api.job(job.id());
        }
        double seconds = (System.nanoTime() - from) / 1e9;
        boolean same = job.state().succeeded()
                && Files.mismatch(target.resolve("file0"), fleet.tree(3 * due()).resolve("file0")) < 0;
        return new BenchResultRow(
                name + ": a restore meanwhile",
                seconds,
                10,
                "s",
                same ? "" : "NOT RESTORED: " + job.message(),
                List.of("one file, beside " + sending + " backups"));
    }

    private void pause(long end, String what) throws BenchFailed, InterruptedException {
        if (System.nanoTime() - end > 0) {
            throw new BenchFailed("Waited in vain for " + what);
        }
        Thread.sleep(2_000);
    }
}
