package io.holdfast.chaos.bench;

import io.holdfast.chaos.cluster.Commands;
import io.holdfast.chaos.cluster.Commands.CommandFailed;
import io.holdfast.chaos.cluster.Programs;
import io.holdfast.chaos.cluster.Training;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.ExitCode;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A night of many clients, with the loss of the local site in its middle: see {@code ops/bench/fleet}. */
@Command(name = "ops/bench/fleet")
public final class FleetBench implements Callable<Integer> {
    private static final Duration STALLED = Duration.ofMinutes(3);
    private static final String NEVER = "0 0 29 2 *";

    @Option(names = "--clients")
    private int clients = 300;

    /** Minutes; without it all are due at once. */
    @Option(names = "--window")
    private int window;

    @Option(names = "--json")
    private boolean json;

    private final List<Row> rows = new ArrayList<>();
    private final long began = System.nanoTime();

    private FleetBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new FleetBench()).execute(args));
    }

    private void tell(String line) {
        System.err.println(
                "[" + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - began) + " s] " + line);
    }

    @Override
    public Integer call() throws Exception {
        if (clients < 20 || clients > Fleet.MOST || window < 0 || window > 1_440) {
            tell(
                    "Expected 20 to "
                            + Fleet.MOST
                            + " clients, and a window of at most a day; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        Training.prepare(this::tell);
        boolean whole = true;
        try (BenchCluster cluster = BenchCluster.start("p2-small", null);
                Writer rest = new Writer(cluster.context());
                Fleet fleet = new Fleet(cluster.folder(), clients)) {
            try {
                night(cluster, rest, fleet);
            } catch (BenchFailed | CommandFailed | ApiException e) {
                cluster.explain(this::tell);
                tell("FAILED: " + e.getMessage());
                whole = false;
            }
        }
        boolean ok = whole && rows.stream().allMatch(Row::ok);
        Row.print(
                rows,
                ok,
                json,
                clients
                        + " clients, "
                        + (window == 0 ? "all due at once" : "a window of " + window + " minutes"),
                Map.of("clients", clients, "windowMinutes", window));
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private void night(BenchCluster cluster, Writer rest, Fleet fleet) throws Exception {
        Commands holdfast = cluster.commands();
        Path hosts = fleet.lay();
        var _ = cluster.awaitWell(Site.LOCAL);
        run(holdfast, "schedule", "set", "nightly", "--cron", NEVER, "--yes");
        run(holdfast, "schedule", "add", Fleet.CRITICAL, "--cron", NEVER);
        run(
                holdfast,
                "group",
                "add",
                Fleet.CRITICAL,
                "--schedule",
                Fleet.CRITICAL,
                "--policy",
                "keep-35-days",
                "--device",
                "backup-media");
        tell("Enrolling " + clients + " clients");
        double enrolment = run(holdfast, "client", "add", "--from", hosts.toString());
        tell("Starting their agents");
        fleet.start(Site.LOCAL);

        Instant due =
                InstantSource.system().instant().plusSeconds(65).truncatedTo(ChronoUnit.MINUTES);
        plan(holdfast, "nightly", due);
        tell("Backups are due at " + due);
        await(rest.api("l1"), clients / 2);
        // The next leader finds that the critical clients have missed this start: they are all due
        // when it begins.
        plan(holdfast, Fleet.CRITICAL, due);
        cluster.kill(cluster.nodes(Site.LOCAL));
        tell("The local site is lost, with its agents");
        fleet.close();
        fleet.start(Site.DR);
        long lost = InstantSource.system().millis() * 1000;
        var _ = holdfast.failover();
        NodeApi dr = rest.api("d1");
        await(dr, clients);

        measure(dr, due, lost);
        rows.add(answer("status", () -> run(holdfast, "status")));
        rows.add(answer("client list", () -> run(holdfast, "client", "list")));
        Programs programs = new Programs(cluster.folder().resolve("cluster"));
        rows.add(
                new Row(
                        "the leader's memory, at its peak",
                        peakMegabytes(programs.serverConfig("d1")),
                        1024,
                        "MB",
                        "",
                        List.of("resident, with a heap of at most 512 MB")));
        rows.add(
                new Row(
                        "the leader's Raft folder",
                        megabytes(programs.data("d1").resolve("raft")),
                        1024,
                        "MB",
                        "",
                        List.of()));
        tell(
                String.format(
                        Locale.ROOT,
                        "Enrolment took %.1f s: %.0f ms a client, with two agents' folders each",
                        enrolment,
                        enrolment * 1000 / clients));
    }

    private void plan(Commands holdfast, String schedule, Instant due) throws BenchFailed {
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
                "8");
    }

    /** Until so many clients have a good backup at the site that is asked. */
    private void await(NodeApi api, int wanted) throws BenchFailed, InterruptedException {
        long done = 0;
        long moved = System.nanoTime();
        long told = moved;
        while (done < wanted) {
            Thread.sleep(Math.max(500, clients));
            long now = api.clients().stream().filter(client -> client.lastBackup() != null).count();
            moved = now == done ? moved : System.nanoTime();
            done = now;
            if (System.nanoTime() - moved > STALLED.toNanos()) {
                throw new BenchFailed(
                        "No backup has ended for "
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
    }

    /** From the times that the record has of the jobs. */
    private void measure(NodeApi dr, Instant due, long lostMicros) {
        List<JobView> jobs = dr.jobs(new Requests.JobFilter(null, null, 3 * clients));
        Set<UUID> critical =
                dr.status().clients().stream()
                        .filter(c -> c.category().equals("critical"))
                        .map(StatusView.ClientState::id)
                        .collect(Collectors.toSet());
        List<JobView> good = jobs.stream().filter(job -> job.state().succeeded()).toList();
        List<JobView> atDr =
                jobs.stream().filter(job -> job.started().micros() > lostMicros).toList();
        List<JobView> failed =
                jobs.stream().filter(job -> job.state() == JobView.State.FAILED).toList();
        double seconds = (last(good.stream()) - due.toEpochMilli() * 1000) / 1e6;
        rows.add(
                new Row(
                        window == 0
                                ? "10,000 backups at this rate, the failover counted in"
                                : "from the window's opening to the last backup's end",
                        window == 0 ? seconds * 10_000 / clients : seconds,
                        window == 0 ? 3600 : 60 * window,
                        "s",
                        failed.isEmpty()
                                ? ""
                                : failed.size() + " FAILED, as: " + failed.getFirst().message(),
                        List.of(
                                String.format(
                                        Locale.ROOT,
                                        "%d clients in %.1f s; %d jobs, of which %d began at DR",
                                        clients,
                                        seconds,
                                        jobs.size(),
                                        atDr.size()))));
        rows.add(
                new Row(
                        "from 'failover' until every critical client is done",
                        (last(good.stream().filter(job -> critical.contains(job.client())))
                                        - lostMicros)
                                / 1e6,
                        300,
                        "s",
                        "",
                        List.of(critical.size() + " clients")));
        rows.add(
                new Row(
                        "most jobs open at once after the failover",
                        mostAtOnce(atDr),
                        32,
                        "jobs",
                        "",
                        List.of("the limit is what a storage takes at once")));
    }

    private static long last(Stream<JobView> jobs) {
        return jobs.mapToLong(FleetBench::end).max().orElse(0);
    }

    private static long end(JobView job) {
        return job.ended() == null ? Long.MAX_VALUE : job.ended().micros();
    }

    private static int mostAtOnce(List<JobView> jobs) {
        Map<Long, Integer> changes = new TreeMap<>();
        for (JobView job : jobs) {
            changes.merge(job.started().micros(), 1, Integer::sum);
            changes.merge(end(job), -1, Integer::sum);
        }
        int open = 0;
        int most = 0;
        for (int change : changes.values()) {
            open += change;
            most = Math.max(most, open);
        }
        return most;
    }

    private static Row answer(String command, Callable<Double> seconds) throws Exception {
        List<Double> times = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            times.add(seconds.call() * 1000);
        }
        return new Row(
                "'" + command + "', median of 5",
                Percentile.of(times, 50),
                1000,
                "ms",
                "",
                List.of("in this process: without the start of the command's JVM"));
    }

    /** Any command. @return the seconds that it took */
    private static double run(Commands holdfast, String... words) throws BenchFailed {
        long from = System.nanoTime();
        Commands.Said said = holdfast.say(words);
        if (said.exit() != ExitCode.DONE && said.exit() != ExitCode.NEEDS) {
            throw new BenchFailed("holdfast " + String.join(" ", words) + ": " + said.err());
        }
        return (System.nanoTime() - from) / 1e9;
    }

    private static double peakMegabytes(Path config) {
        long pid =
                ProcessHandle.current()
                        .children()
                        .filter(child -> read(child.pid(), "cmdline").contains(config.toString()))
                        .findFirst()
                        .orElseThrow()
                        .pid();
        return read(pid, "status")
                        .lines()
                        .filter(line -> line.startsWith("VmHWM"))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                        .sum()
                * 1024
                / 1e6;
    }

    private static String read(long pid, String what) {
        try {
            return Files.readString(Path.of("/proc/" + pid, what));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static double megabytes(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.mapToLong(file -> file.toFile().length()).sum() / 1e6;
        }
    }
}
