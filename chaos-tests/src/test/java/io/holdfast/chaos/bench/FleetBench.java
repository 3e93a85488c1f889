package io.holdfast.chaos.bench;

import com.google.errorprone.annotations.FormatMethod;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Nights of many clients, with the loss of the local site during the last: see {@code ops/bench/fleet}. */
@Command(name = "ops/bench/fleet")
public final class FleetBench implements Callable<Integer> {
    private static final Duration STALLED = Duration.ofMinutes(3);
    private static final String NEVER = "0 0 29 2 *";
    private static final int PER_NETWORK = 8;

    /** The jobs that the cluster state keeps. */
    private static final int KEPT_JOBS = 20_000;

    @Option(names = "--clients")
    private int clients = 300;

    /** Minutes; without it all are due at once. */
    @Option(names = "--window")
    private int window;

    /** Whole nights before the one that is measured. */
    @Option(names = "--nights-before")
    private int nightsBefore;

    /** Further clients in the record, which have no agents and are never due. */
    @Option(names = "--idle")
    private int idle;

    /** Waits for a line on standard input once all agents listen. */
    @Option(names = "--pause")
    private boolean pause;

    @Option(names = "--json")
    private boolean json;

    private final List<BenchResultRow> rows = new ArrayList<>();
    private final List<String> figures = new ArrayList<>();
    private final long began = System.nanoTime();

    private FleetBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new FleetBench()).execute(args));
    }

    private void tell(String line) {
        System.err.println("[" + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began) + " s] " + line);
    }

    @Override
    public Integer call() throws Exception {
        if (clients < 20
                || clients > ClientFleet.MOST
                || window < 0
                || window > 1_440
                || idle < 0
                || idle > 100_000
                || nightsBefore < 0
                || nightsBefore > 0 && window > 0) {
            tell(
                    "Expected 20 to "
                            + ClientFleet.MOST
                            + " clients, up to 100000 idle ones, and either a window of at most a day or nights before; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(this::tell);
        boolean whole = true;
        try (BenchCluster cluster = BenchCluster.start("p2-small", null);
                ResourceWriter rest = new ResourceWriter(cluster.context());
                ClientFleet fleet = new ClientFleet(cluster.folder(), clients)) {
            try {
                night(cluster, rest, fleet);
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
                clients
                        + " clients, "
                        + (idle == 0 ? "" : "beside " + idle + " idle ones, ")
                        + (window == 0 ? "all due at once" : "a window of " + window + " minutes"),
                Map.of(
                        "clients",
                        clients,
                        "windowMinutes",
                        window,
                        "nightsBefore",
                        nightsBefore,
                        "idle",
                        idle,
                        "figures",
                        figures));
        figures.forEach(json ? System.err::println : System.out::println);
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private void night(BenchCluster cluster, ResourceWriter rest, ClientFleet fleet) throws Exception {
        TestCliDriver holdfast = cluster.commands();
        List<Site> sites = List.of(Site.LOCAL, Site.DR);
        Path hosts = fleet.table(
                sites, n -> ClientFleet.isCritical(n) ? ClientFleet.CRITICAL : "", n -> FleetMix.of(n).bandwidth);
        writeDay(fleet, 0);
        var _ = cluster.awaitWell(Site.LOCAL);
        run(holdfast, "schedule", "set", "nightly", "--cron", NEVER, "--yes");
        addGroup(holdfast, ClientFleet.CRITICAL);
        ProgramCommandLines programs = new ProgramCommandLines(cluster.folder().resolve("cluster"));
        ProcessHandle l1 = NodeMemory.server(programs, "l1");
        ProcessHandle d1 = NodeMemory.server(programs, "d1");
        NodeApi local = rest.api("l1");
        NodeApi dr = rest.api("d1");
        double empty = NodeMemory.heapMegabytes(d1);
        tell("Enrolling " + clients + " clients");
        double enrolment = run(holdfast, "client", "add", "--from", hosts.toString());
        figure(
                "Enrolment: %.0f s, or %.0f ms a client, with a folder and a certificate for each of its two agents",
                enrolment, enrolment * 1000 / clients);
        addIdle(holdfast, local);
        double enrolled = NodeMemory.heapMegabytes(d1);
        tell("Starting their agents");
        fleet.start(sites, 4);
        if (pause) {
            tell("Ready; press Enter");
            var _ = System.in.read();
        }
        boolean levels = nightsBefore * clients >= KEPT_JOBS;
        double filling = 0;
        for (int night = 1; night <= nightsBefore; night++) {
            Instant due = nextMinute();
            plan(holdfast, "nightly", due);
            plan(holdfast, ClientFleet.CRITICAL, due);
            if (levels && night == 1) {
                filling = growth(local, due, d1);
            }
            await(local, due, clients);
            figure(
                    "Night %d: %d s; the heap after a collection: %.0f MB at the leader, %.0f MB at DR's node",
                    night,
                    Duration.between(due, InstantSource.system().instant()).toSeconds(),
                    NodeMemory.heapMegabytes(l1),
                    NodeMemory.heapMegabytes(d1));
            writeDay(fleet, night);
        }

        Instant due = nextMinute();
        plan(holdfast, "nightly", due);
        tell("Backups are due at " + due);
        Thread.sleep(Math.max(0, due.toEpochMilli() - InstantSource.system().millis()));
        StatusView before = local.status();
        List<List<ProcessHandle>> workers = List.of(List.of(l1), List.of(d1), fleet.processes(Site.LOCAL));
        List<Duration> spent = workers.stream().map(FleetBench::processorTime).toList();
        double full = levels ? growth(local, due, d1) : 0;
        await(local, due, clients * 3 / 4);
        StatusView after = local.status();
        long made = listed(after) - listed(before);
        figure(
                "Before the loss, for each of %d backups: %.2f entries of the log; %.0f bytes in DR's store; processor time in ms: %s at the leader, at DR's node, at the agent",
                made,
                (double) (after.appliedIndex() - before.appliedIndex()) / made,
                (double) (bytesAtDr(after) - bytesAtDr(before)) / made,
                IntStream.range(0, workers.size())
                        .mapToObj(i -> ""
                                + processorTime(workers.get(i))
                                                .minus(spent.get(i))
                                                .toMillis()
                                        / made)
                        .collect(Collectors.joining(", ")));
        if (levels) {
            rows.add(levelling(filling, full, NodeMemory.heapMegabytes(d1)));
            figure("The leader's heap after a collection, amid its backups: %.0f MB", NodeMemory.heapMegabytes(l1));
        }
        double peak = NodeMemory.peakMegabytes(l1);
        // The next leader finds that the critical clients have missed this start: they are all due
        // when it begins.
        plan(holdfast, ClientFleet.CRITICAL, due);
        cluster.kill(cluster.nodes(Site.LOCAL));
        fleet.kill(Site.LOCAL);
        tell("The local site is lost, with its agents");
        long lost = InstantSource.system().millis() * 1000;
        var _ = holdfast.failover();
        figure(
                "'failover': %.1f s; %d backups had not been proven at DR",
                (InstantSource.system().millis() - lost / 1000) / 1e3,
                dr.lossLedger().entries().size());
        await(dr, due, clients);
        while (!dr.jobs(new Requests.JobFilter(null, JobView.State.OPEN, 1)).isEmpty()) {
            Thread.sleep(500); // those that are repeated
        }

        FleetJobStats jobs = new FleetJobStats(dr.jobs(new Requests.JobFilter(null, null, 2 * clients)))
                .since(due.toEpochMilli() * 1000);
        measure(
                fleet,
                jobs,
                due,
                lost,
                before.stores().stream()
                        .filter(store -> store.site().equals(Site.DR.word()))
                        .mapToInt(StatusView.Store::streams)
                        .sum());
        rows.add(history(dr, (long) nightsBefore * clients + jobs.good().all().size()));
        rows.add(answer(holdfast, "status"));
        rows.add(answer(holdfast, "client", "list"));
        rows.add(new BenchResultRow(
                "a node's memory, at its peak",
                Math.max(peak, NodeMemory.peakMegabytes(d1)),
                1280,
                "MB",
                "",
                List.of("resident, with a heap of 512 MB, for a machine of 2 GB")));
        rows.add(new BenchResultRow(
                "the leader's Raft folder",
                megabytes(programs.dataFolder("d1").resolve("raft")),
                1024,
                "MB",
                "",
                List.of()));
        figure(
                "The heap of DR's node after a collection: %.0f MB empty, %.0f MB with the clients, %.0f MB after the night",
                empty, enrolled, NodeMemory.heapMegabytes(d1));
    }

    private void writeDay(ClientFleet fleet, int day) throws IOException {
        for (int n = 0; n < clients; n++) {
            FleetMix.of(n).write(fleet.tree(n), n, day);
        }
    }

    /** The megabytes that a backup adds to a node's heap. Both samples are taken amid a night: a busy node holds more than an idle one. */
    private double growth(NodeApi api, Instant due, ProcessHandle node) throws Exception {
        long first = await(api, due, clients / 8);
        double before = NodeMemory.heapMegabytes(node);
        long last = await(api, due, clients * 3 / 4);
        return (NodeMemory.heapMegabytes(node) - before) / (last - first);
    }

    private static BenchResultRow levelling(double filling, double full, double now) {
        return new BenchResultRow(
                "heap that a backup adds once the job limit is reached",
                100 * full / filling,
                20,
                "%",
                filling > 0 ? "" : "NO GROWTH AT FIRST",
                List.of(String.format(
                        Locale.ROOT,
                        "of what it added in the first night: %.0f and %.0f bytes at DR's node, whose heap is %.0f MB before the loss",
                        full * 1e6,
                        filling * 1e6,
                        now)));
    }

    /** Copies of a real client, with its keys, at addresses where nobody listens. */
    private void addIdle(TestCliDriver holdfast, NodeApi api) throws BenchFailed {
        if (idle == 0) {
            return;
        }
        tell("Adding " + idle + " idle clients");
        addGroup(holdfast, "idle");
        Resource real = api.resources(Resource.Type.CLIENT.word()).getFirst().toResource();
        Random random = new Random(0);
        IntStream.range(0, idle)
                .mapToObj(n -> {
                    String host = "." + n / 250 % 250 + "." + (n % 250 + 1) + ":3456";
                    Map<String, String> info = new HashMap<>(real.info());
                    info.putAll(Map.of(
                            "group",
                            "idle",
                            "address",
                            "127." + (80 + n / 62_500) + host,
                            "drAddress",
                            "127." + (90 + n / 62_500) + host));
                    return ResourceView.of(
                            new Resource(
                                    Uuid7.of(InstantSource.system().millis(), random),
                                    real.domain(),
                                    real.category(),
                                    "idle" + n,
                                    real.type(),
                                    info,
                                    real.catalog(),
                                    real.optional()),
                            0);
                })
                .gather(Gatherers.windowFixed(50))
                .gather(Gatherers.mapConcurrent(8, some -> api.change(new Requests.Changes(some, List.of()))))
                .forEach(_ -> {});
    }

    /** With a schedule of its name, which is not due. */
    static void addGroup(TestCliDriver holdfast, String name) throws BenchFailed {
        run(holdfast, "schedule", "add", name, "--cron", NEVER);
        run(holdfast, "group", "add", name, "--schedule", name, "--policy", "keep-35-days", "--device", "backup-media");
    }

    @FormatMethod
    private void figure(String form, Object... values) {
        figures.add(String.format(Locale.ROOT, form, values));
        tell(figures.getLast());
    }

    private static Instant nextMinute() {
        return InstantSource.system().instant().plusSeconds(65).truncatedTo(ChronoUnit.MINUTES);
    }

    private static long listed(StatusView status) {
        return status.catalogs().stream()
                .filter(catalog -> catalog.site().equals(Site.LOCAL.word()))
                .mapToLong(StatusView.CatalogState::pieces)
                .sum();
    }

    private static long bytesAtDr(StatusView status) {
        return status.stores().stream()
                .filter(store -> store.site().equals(Site.DR.word()))
                .mapToLong(StatusView.Store::packBytes)
                .sum();
    }

    private static Duration processorTime(List<ProcessHandle> processes) {
        return processes.stream()
                .map(one -> one.info().totalCpuDuration().orElseThrow())
                .reduce(Duration.ZERO, Duration::plus);
    }

    private void plan(TestCliDriver holdfast, String schedule, Instant due) throws BenchFailed {
        LocalTime at = LocalTime.ofInstant(due, ZoneOffset.UTC);
        run(
                holdfast,
                "schedule",
                "set",
                schedule,
                "--yes",
                "--cron",
                at.getMinute() + " " + at.getHour() + " * * *",
                "--window",
                window == 0 ? "" : at + "-" + at.plusMinutes(window),
                "--per-network",
                "" + PER_NETWORK);
    }

    /** Until so many clients have a good backup since a moment, at the site that is asked. @return how many have */
    private long await(NodeApi api, Instant since, int wanted) throws BenchFailed, InterruptedException {
        long done = 0;
        long moved = System.nanoTime();
        long told = moved;
        while (done < wanted) {
            Thread.sleep(Math.max(500, clients / 2));
            long now = api.clients().stream()
                    .filter(client ->
                            client.lastBackup() != null && client.lastBackup().micros() >= since.toEpochMilli() * 1000)
                    .count();
            moved = now == done ? moved : System.nanoTime();
            done = now;
            if (System.nanoTime() - moved > STALLED.toNanos()) {
                throw new BenchFailed("No backup has ended for "
                        + STALLED.toMinutes()
                        + " minutes; "
                        + done
                        + " of "
                        + clients
                        + " clients have one");
            }
            if (System.nanoTime() - told > TimeUnit.SECONDS.toNanos(10)) {
                told = System.nanoTime();
                tell(done + " of " + clients + " clients are backed up");
            }
        }
        return done;
    }

    private void measure(ClientFleet fleet, FleetJobStats jobs, Instant due, long lostMicros, int streams) {
        FleetJobStats atDr = jobs.since(lostMicros);
        List<JobView> failed = jobs.all().stream()
                .filter(job -> job.state() == JobView.State.FAILED)
                .toList();
        List<Double> durations = jobs.good().all().stream()
                .map(job -> (job.ended().micros() - job.started().micros()) / 1e6)
                .toList();
        double longest = Percentile.of(durations, 100); // a night ends with it once, whatever the fleet's size
        double seconds = (jobs.good().lastEnd() - due.toEpochMilli() * 1000) / 1e6;
        rows.add(new BenchResultRow(
                window == 0
                        ? "10,000 backups at this rate, the failover counted in"
                        : "from the window's opening to the last backup's end",
                window == 0 ? (seconds - longest) * 10_000 / clients + longest : seconds,
                window == 0 ? 3600 : 60 * window,
                "s",
                failed.isEmpty()
                        ? ""
                        : failed.size() + " FAILED, as: " + failed.getFirst().message(),
                List.of(String.format(
                        Locale.ROOT,
                        "%d clients in %.1f s; %d jobs, of which %d began at DR",
                        clients,
                        seconds,
                        jobs.all().size(),
                        atDr.all().size()))));
        figure(
                "A backup of the last night took %.1f s in the median, %.0f s at the 97th percentile and %.0f s at most",
                Percentile.of(durations, 50), Percentile.of(durations, 97), longest);
        FleetJobStats critical = atDr.good().critical(true);
        rows.add(new BenchResultRow(
                "from 'failover' until every critical client is done",
                (critical.lastEnd() - lostMicros) / 1e6,
                300,
                "s",
                critical.clients() == clients / 10 ? "" : "NOT ALL",
                List.of(critical.clients()
                        + " clients; "
                        + atDr.aheadOfCritical()
                        + " others began before the last of them")));
        rows.add(new BenchResultRow(
                "most jobs open at once",
                jobs.since(lostMicros).mostAtOnce(_ -> 0),
                streams,
                "jobs",
                "",
                List.of("after the failover; the limit is the streams of DR's storage")));
        rows.add(new BenchResultRow(
                "most jobs open at once in one network",
                jobs.mostAtOnce(fleet::network),
                PER_NETWORK,
                "jobs",
                "",
                List.of()));
        if (window == 0) {
            rows.add(new BenchResultRow(
                    "share of the owner of half of all clients",
                    jobs.critical(false).shareOfLargeOwner(fleet, clients / 4),
                    30,
                    "%",
                    "",
                    List.of("in the first quarter of the night; an even one among "
                            + ClientFleet.OWNERS
                            + " owners is 20 %")));
        }
    }

    /** The history is written some seconds after the record. */
    private BenchResultRow history(NodeApi dr, long good) throws InterruptedException {
        long counted = 0;
        for (int tries = 0; tries < 12 && counted != good; tries++) {
            Thread.sleep(5_000);
            counted = dr.history(new HistoryApi.Period(null, 2)).total().good();
        }
        return new BenchResultRow(
                "backups that the sums by day have wrong",
                Math.abs(good - counted),
                0.5,
                "jobs",
                "",
                List.of(counted + " of " + good + " are counted; the record keeps the newest 20,000 jobs"));
    }

    /** As people run it. */
    private static BenchResultRow answer(TestCliDriver holdfast, String... words) throws Exception {
        List<String> command = new ArrayList<>(List.of(Path.of(System.getProperty("holdfast.home", ""), "holdfast")
                .toAbsolutePath()
                .toString()));
        command.addAll(List.of(words));
        command.addAll(List.of("--context", holdfast.contextFile().toString()));
        List<Double> whole = new ArrayList<>();
        List<Double> warm = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            long from = System.nanoTime();
            int exit = new ProcessBuilder(command)
                    .redirectOutput(Redirect.DISCARD)
                    .redirectError(Redirect.INHERIT)
                    .start()
                    .waitFor();
            if (exit != ExitCode.DONE && exit != ExitCode.NEEDS_ATTENTION) {
                throw new BenchFailed(String.join(" ", command) + " has ended with " + exit);
            }
            whole.add((System.nanoTime() - from) / 1e6);
            warm.add(run(holdfast, words) * 1000);
        }
        return new BenchResultRow(
                "'" + String.join(" ", words) + "', median of 5",
                Percentile.of(whole, 50),
                1000,
                "ms",
                "",
                List.of(String.format(
                        Locale.ROOT,
                        "the whole command; %.0f ms in a JVM that runs already",
                        Percentile.of(warm, 50))));
    }

    /** Any command. @return the seconds that it took */
    private static double run(TestCliDriver holdfast, String... words) throws BenchFailed {
        long from = System.nanoTime();
        CliDriver.Result said = holdfast.execute(words);
        if (said.exit() != ExitCode.DONE && said.exit() != ExitCode.NEEDS_ATTENTION) {
            throw new BenchFailed("holdfast " + String.join(" ", words) + ": " + said.err());
        }
        return (System.nanoTime() - from) / 1e9;
    }

    private static double megabytes(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.mapToLong(file -> file.toFile().length()).sum() / 1e6;
        }
    }
}
