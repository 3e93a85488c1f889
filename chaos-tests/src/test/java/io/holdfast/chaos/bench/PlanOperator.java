package io.holdfast.chaos.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.FormatMethod;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The commands that both cases of {@link RecoverBench} give to their cluster, and their clock. */
final class PlanOperator {

    private static final long BEGAN = System.nanoTime();
    private static final Duration SETUP_PATIENCE = Duration.ofHours(1);
    private static final Duration ANSWER_PATIENCE = Duration.ofMinutes(5);
    private static final int MAX_LISTED_TASKS = 20;

    final BenchCluster cluster;
    final TestCliDriver commands;
    private final List<String> figures;

    /** In the time of the nodes, so that a run's report can be set against it. */
    private long clockMillis;

    PlanOperator(BenchCluster cluster, List<String> figures) throws Exception {
        this.cluster = cluster;
        this.commands = cluster.commands();
        this.figures = figures;
        var _ = cluster.awaitWell(Site.LOCAL);
        holdfast("schedule", "set", "nightly", "--cron", "0 0 29 2 *", "--yes");
        // The first status of a checkout creates the startup cache that a package comes with.
        sh(commandLine("status") + " || true");
    }

    static void tell(String line) {
        System.err.println("[" + Duration.ofNanos(System.nanoTime() - BEGAN).toSeconds() + " s] " + line);
    }

    @FormatMethod
    void figure(String form, Object... values) {
        figures.add("  " + String.format(Locale.ROOT, form, values));
        tell(figures.getLast());
    }

    /** Runs a command in this process. Warnings count as a failure. */
    @CanIgnoreReturnValue
    String holdfast(String... words) throws BenchFailed {
        CliDriver.Result said = commands.execute(words);
        if (said.exit() != 0) {
            throw new BenchFailed("holdfast %s has ended with %d:\n%s%s"
                    .formatted(String.join(" ", words), said.exit(), said.out(), said.err()));
        }
        return said.out().strip();
    }

    private String commandLine(String words) {
        return "HOLDFAST_NO_BUILD=1 %s/holdfast %s --context %s"
                .formatted(System.getProperty("holdfast.home"), words, commands.contextFile());
    }

    /** Runs a script in the cluster's folder. */
    @CanIgnoreReturnValue
    String sh(String script) throws IOException {
        Process process = new ProcessBuilder("bash", "-ec", script)
                .directory(cluster.folder().toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        int exit = process.onExit().join().exitValue();
        if (exit != 0) {
            throw new IOException(Ascii.truncate(script, 200, "...") + " has ended with " + exit + ":\n" + said);
        }
        return said;
    }

    /** Prints the end of each process's log if the work fails, since the logs go with the cluster. */
    <T> T explained(Callable<T> work) throws Exception {
        try {
            return work.call();
        } catch (Exception e) {
            tell(sh("tail -n " + BenchEnvironment.TAIL + " *logs/* || true"));
            throw e;
        }
    }

    /** Waits for a step that is not timed. It asks seldom, since the cluster works on the same processors. */
    void await(String what, Callable<Boolean> wish) throws Exception {
        tell("Waiting for " + what);
        poll(what, wish, Duration.ofSeconds(1), SETUP_PATIENCE);
    }

    /** Returns the clock's time at which a wish came true. */
    double timeOf(String what, Callable<Boolean> wish) throws Exception {
        poll(what, wish, Duration.ofMillis(100), ANSWER_PATIENCE);
        return seconds();
    }

    private static void poll(String what, Callable<Boolean> wish, Duration interval, Duration patience)
            throws Exception {
        long end = System.nanoTime() + patience.toNanos();
        while (!wish.call()) {
            if (System.nanoTime() > end) {
                throw new BenchFailed("Waited " + patience.toMinutes() + " minutes for " + what);
            }
            Thread.sleep(interval);
        }
    }

    void applyPlan(String name, String yaml) throws IOException, BenchFailed {
        Path file =
                Files.writeString(cluster.folder().resolve("plan.yaml"), "plans:\n  " + name + ":\n" + yaml.indent(4));
        holdfast("apply", "-f", file.toString(), "--yes");
    }

    /** Backs clients up at once, and waits until the other site has the backups. */
    void backUp(List<String> clients) throws Exception {
        List<UUID> jobs = new ArrayList<>();
        for (String client : clients) {
            jobs.add(commands.startBackup(client).id());
        }
        awaitJobs(jobs);
        await("their protection", () -> commands.status().unprotectedPieces() == 0);
    }

    void awaitJobs(List<UUID> jobs) throws Exception {
        List<UUID> open = new ArrayList<>(jobs);
        await(jobs.size() + " backups", () -> {
            while (!open.isEmpty()) {
                JobView job = commands.job(open.getFirst());
                if (job.state() == JobView.State.OPEN) {
                    return false;
                }
                if (job.state() != JobView.State.COMPLETE) {
                    throw new BenchFailed("A backup is " + job.state() + ": " + job.message() + "\n" + job.log());
                }
                open.removeFirst();
            }
            return true;
        });
    }

    void warm(List<String> clients) throws Exception {
        for (String client : clients) {
            holdfast("client", "set", client, "--warm", "--yes");
        }
        await("the warm copies", () -> {
            List<WarmCopyView> copies = commands.status().warm();
            for (WarmCopyView copy : copies) {
                if (copy.state() == WarmCopyView.State.FAILED || copy.state() == WarmCopyView.State.STOPPED) {
                    throw new BenchFailed(copy.clientName() + ": " + copy.summary());
                }
            }
            return copies.stream()
                            .filter(copy -> copy.state() == WarmCopyView.State.CURRENT)
                            .count()
                    == clients.size();
        });
    }

    /** The copies stay as they are. A paused agent would not do: it would find its update waiting, and apply it beside the plan. */
    void stopFollowing(List<String> clients) throws BenchFailed {
        for (String client : clients) {
            holdfast("client", "set", client, "--warm", "false", "--yes");
        }
    }

    /** Writes what the setup has left in the page cache, and starts the clock. */
    void startClock() throws IOException {
        sh("sync -f .");
        clockMillis = InstantSource.system().millis();
    }

    double seconds() {
        return (InstantSource.system().millis() - clockMillis) / 1e3;
    }

    private double seconds(Moment moment) {
        return moment.micros() / 1e6 - clockMillis / 1e3;
    }

    /** Returns the seconds of {@code plan test}, in a process of its own. It must pass without a warning. */
    double test(String plan) throws Exception {
        tell("Testing the plan");
        startClock();
        String report = sh(commandLine("plan test " + plan));
        double ended = seconds();
        tell(report);
        figure("the plan's test: %.1f s", ended);
        tellTasks(commands.lastPlanRun(plan));
        return ended;
    }

    /**
     * Kills the local nodes, and runs {@code failover --plan} in a process of its own as soon as the pre-flight allows it.
     *
     * @param meanwhile runs beside the command, and is interrupted if that fails
     */
    <T> T failOver(String plan, Callable<T> meanwhile) throws Exception {
        cluster.kill(cluster.nodes(Site.LOCAL));
        double allowed =
                timeOf("the pre-flight", () -> commands.preflight().verdict() == PreflightView.Verdict.ALLOWED);
        try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
            Future<T> pending = beside.submit(meanwhile);
            try {
                String report = sh(commandLine("failover --yes --plan " + plan));
                double ended = seconds();
                tell(report);
                T result = pending.get();
                PlanRun run = commands.lastPlanRun(plan);
                figure("%5.1f s: the pre-flight allows the failover, and the command starts", allowed);
                figure("%5.1f s: DR is active, and the plan starts", seconds(run.started()));
                tellTasks(run);
                figure("%5.1f s: the command has ended", ended);
                return result;
            } finally {
                pending.cancel(true);
            }
        }
    }

    /** A large run gets a line for each kind of task. */
    private void tellTasks(PlanRun run) {
        run.tasks().stream()
                .collect(Collectors.groupingBy(
                        task -> run.tasks().size() > MAX_LISTED_TASKS
                                ? task.kind().words()
                                : task.kind().words() + " " + task.clientName(),
                        LinkedHashMap::new,
                        Collectors.mapping(PlanRun.Task::progress, Collectors.toList())))
                .forEach((title, tasks) -> {
                    DoubleSummaryStatistics times = tasks.stream()
                            .flatMap(task -> Stream.of(task.started(), task.ended()))
                            .filter(Objects::nonNull)
                            .mapToDouble(this::seconds)
                            .summaryStatistics();
                    figure("%5.1f s to %.1f s: %s", times.getMin(), times.getMax(), title);
                });
    }
}
