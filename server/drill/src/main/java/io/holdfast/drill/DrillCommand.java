package io.holdfast.drill;

import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.node.api.Counts;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast drill}: see {@link SiteLossDrill}. */
@Command(
        name = "drill",
        description = {
            "Simulate the loss of a site, failover and failback, on a copy of your own files.",
            "Starts a throw-away cluster of two sites on loopback addresses of this machine, backs"
                    + " up copies of DIR, kills the local site, continues at DR, returns, and compares every"
                    + " byte. DIR is only read. Everything is in one temporary folder (below TMPDIR), which is"
                    + " removed at the end; it grows to five times DIR and 1.5 GB, with --keep to nine times."
        },
        footer = {
            "",
            "Example: holdfast drill ~/projects --json > drill.json",
            "With a witness and no failover command: holdfast drill ~/projects --profile p3-small"
        })
final class DrillCommand implements Callable<Integer> {
    @Spec
    @Nullable
    CommandSpec spec;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "DIR",
            description =
                    "Folder to protect; default: the checkout that this command is run from, without .git and build output.")
    @Nullable
    Path directory;

    @Option(names = "--json", description = "Print the result as one JSON object; progress goes to stderr.")
    boolean json;

    @Option(
            names = "--keep",
            description = "Leave the cluster running at the end, also when the drill failed, and say how to"
                    + " look at it. A drill that passed gets a portal, and a data owner to sign in as.")
    boolean keep;

    @Option(
            names = "--profile",
            paramLabel = "p2-small|p2|p3-small|p3",
            defaultValue = "p2-small",
            description = {
                "Two servers, or six; with p3-small and p3 three or five, one of them a witness, and",
                "DR takes over automatically. Default: ${DEFAULT-VALUE}."
            })
    String profile = "p2-small";

    @Option(
            names = "--local-storage",
            paramLabel = "disk|s3",
            description = "Where the local site keeps its backups. Default: disk.")
    String localStorage = "disk";

    @Option(
            names = "--dr-storage",
            paramLabel = "disk|s3",
            description =
                    "Where DR keeps them. Default: disk. For s3 the drill starts a server of its own, which only a checkout has.")
    String drStorage = "disk";

    @Option(
            names = "--storages",
            paramLabel = "N",
            description =
                    "A pool of this many storages at the local site: one is killed in the middle of a backup, and a new one is added. Default: 1, no pool.")
    int storages = 1;

    /** Returns the nodes whose stores are in a bucket. A site's first node runs its storage. */
    private List<String> nodesWithBucket(DrillTopology topology) {
        List<String> nodes = new ArrayList<>();
        if (isS3(localStorage)) {
            nodes.add(topology.local().getFirst());
        }
        if (isS3(drStorage)) {
            nodes.add(topology.dr().getFirst());
        }
        return nodes;
    }

    private static boolean isS3(String storage) {
        if (!storage.equals("disk") && !storage.equals("s3")) {
            throw new IllegalArgumentException("A storage is disk or s3, not '" + storage + "'.");
        }
        return storage.equals("s3");
    }

    @Override
    public Integer call() throws InterruptedException {
        CommandSpec command = Objects.requireNonNull(spec);
        PrintWriter out = command.commandLine().getOut();
        PrintWriter err = command.commandLine().getErr();
        DrillTopology topology;
        Path folder;
        try {
            topology = DrillTopology.of(profile).withStorages(storages);
            if (storages > 1 && isS3(localStorage)) {
                throw new IllegalArgumentException(
                        "A pool keeps nothing in a bucket: omit --storages or --local-storage.");
            }
            folder = resolveSource(directory, checkoutPath());
            if (!nodesWithBucket(topology).isEmpty() && Files.notExists(DrillS3Server.serverJar(checkoutPath()))) {
                throw new IllegalArgumentException(
                        "There is no S3 server at %s. Run this drill in a checkout, whose build fetches it."
                                .formatted(DrillS3Server.serverJar(checkoutPath())));
            }
        } catch (IllegalArgumentException e) {
            return reportNotStarted(ExitCode.USAGE, String.valueOf(e.getMessage()), out, err);
        }
        DrillSource source;
        DrillWorkspace.Size size;
        DrillWorkspace workspace;
        ClusterProcesses processes;
        try {
            topology.requireFreeAddresses();
            folder = folder.toRealPath();
            source = directory == null ? DrillSource.ofCheckout(folder) : DrillSource.ofFolder(folder);
            size = DrillWorkspace.measure(source);
            workspace = DrillWorkspace.create(folder, size, keep);
            processes = newProcesses(workspace, json ? err : out);
        } catch (DrillFailed | IOException | RuntimeException e) {
            return reportNotStarted(ExitCode.FAILED, describe(e), out, err);
        }
        DrillProgressPrinter progress = new DrillProgressPrinter(json ? err : out, !json && isTerminal());
        return run(source, size, topology, workspace, processes, progress, json ? err : out, out);
    }

    /** Returns the checkout's path as set by {@code ./holdfast}; empty if started otherwise. */
    private static String checkoutPath() {
        return System.getProperty("holdfast.home", "");
    }

    /**
     * Returns the folder to back up: the given one, or else the checkout.
     *
     * @throws IllegalArgumentException if it is not a folder
     */
    static Path resolveSource(@Nullable Path given, String home) {
        if (given == null && home.isBlank()) {
            throw new IllegalArgumentException("Which folder? There is no checkout to begin with.");
        }
        Path folder = given == null ? Path.of(home) : given;
        if (!Files.isDirectory(folder)) {
            throw new IllegalArgumentException(
                    "No such folder: %s. Name a folder to try it with, or none for this checkout."
                            .formatted(folder.toAbsolutePath()));
        }
        return folder;
    }

    /** Prints why the drill could not start; with {@code --json}, also as a failed report. */
    private int reportNotStarted(int exit, String message, PrintWriter out, PrintWriter err) {
        err.println("holdfast drill: " + message);
        if (exit == ExitCode.USAGE) {
            err.println("See: holdfast drill --help");
        }
        if (json) {
            DrillReport report = new DrillReport(profile);
            report.recordFailure(message);
            out.println(report.toJson(List.of()));
        }
        return exit;
    }

    /** Includes the type of file system and unexpected exceptions, whose messages may be just a path or null. */
    private static String describe(Exception e) {
        return e instanceof FileSystemException || e instanceof RuntimeException
                ? e.toString()
                : String.valueOf(e.getMessage());
    }

    @SuppressWarnings("SystemConsoleNull") // a JVM may be run without jdk.internal.le
    private static boolean isTerminal() {
        return System.console() != null && System.console().isTerminal();
    }

    private static ClusterProcesses newProcesses(DrillWorkspace workspace, PrintWriter console) throws IOException {
        Path logs = workspace.resolve("logs");
        return new ClusterProcesses(logs, () -> {
            console.println();
            console.println("Interrupted: all processes were ended. Logs: %s; remove %s when done."
                    .formatted(logs, workspace.root()));
            console.flush();
        });
    }

    private int run(
            DrillSource source,
            DrillWorkspace.Size size,
            DrillTopology topology,
            DrillWorkspace workspace,
            ClusterProcesses processes,
            DrillProgressPrinter progress,
            PrintWriter console,
            PrintWriter out)
            throws InterruptedException {
        DrillReport report = new DrillReport(topology.profile());
        report.setSourceSize(size);
        boolean keepRunning = false;
        List<String> portal = List.of();
        try {
            printHeader(source, size, topology, workspace, progress);
            // Training costs more than it saves in one drill, so a first try, without DIR, skips
            // it.
            if (directory != null
                    && AotTraining.prepare(workspace.resolve("training"), processes, progress::printLine)) {
                // Measure again: the caches are in the checkout, which may be the source.
                DrillWorkspace.Size now = DrillWorkspace.measure(source);
                workspace.requireSpace(now);
                report.setSourceSize(now);
            }
            blockIfShuttingDown(processes);
            Path cluster = workspace.resolve("cluster");
            CliDriver commands = new CliDriver(new InProcessCli(), progress::printCommand, cluster);
            ProgramLauncher launcher = new ProgramLauncher(processes, cluster);
            DrillS3Server s3Server = new DrillS3Server(
                    nodesWithBucket(topology),
                    DrillS3Server.serverJar(checkoutPath()),
                    workspace,
                    processes,
                    launcher,
                    commands,
                    progress);
            SiteLossDrill drill = new SiteLossDrill(
                    source, topology, workspace, processes, launcher, commands, progress, report, s3Server);
            drill.run();
            if (keep) {
                portal = drill.startPortal();
            }
            progress.beginStep(9, "Result");
            keepRunning = keep;
        } catch (DrillFailed | CliDriver.CommandFailed | IOException | RuntimeException e) {
            blockIfShuttingDown(processes);
            progress.failPhase();
            report.recordFailure(describe(e));
            printFailure(e, processes, console);
            keepRunning = keep && !processes.aliveNames().isEmpty();
        } finally {
            progress.endPhase();
            if (!keepRunning) {
                processes.close();
            }
        }
        double seconds = progress.elapsedSeconds();
        if (keepRunning) {
            leaveRunning(processes);
        } else if (report.hasPassed()) {
            deleteWorkspace(workspace, report, console);
        }
        report.printTable(console, seconds);
        if (json) {
            out.println(report.toJson(progress.phases()));
            out.flush();
        }
        if (!report.hasPassed()) {
            console.println(
                    "Kept for you to look at: %s (logs in %s)".formatted(workspace.root(), processes.logFolder()));
        }
        if (keepRunning) {
            printKeptClusterHelp(console, workspace, processes);
            portal.forEach(console::println);
        }
        console.flush();
        return report.hasPassed() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private void printHeader(
            DrillSource source,
            DrillWorkspace.Size size,
            DrillTopology topology,
            DrillWorkspace workspace,
            DrillProgressPrinter progress) {
        progress.printLine("Holdfast drill, profile %s: %s, %s, %s"
                .formatted(
                        topology.profile(), source, Counts.of(size.files(), "file"), UnitFormat.bytes(size.bytes())));
        progress.printLine("Everything happens in D="
                + workspace.root()
                + ", which may grow to "
                + UnitFormat.bytes(DrillWorkspace.requiredBytes(size, keep)));
        progress.abbreviateFolder(workspace.root().toString());
    }

    /** Blocks after Ctrl-C until the JVM exits, so that failures caused by the shutdown hook are not reported. */
    private static void blockIfShuttingDown(ClusterProcesses processes) throws InterruptedException {
        if (processes.isShuttingDown()) {
            new CountDownLatch(1).await();
        }
    }

    /** Leaves the cluster running, and resumes any process that a failed step left paused. */
    private static void leaveRunning(ClusterProcesses processes) {
        for (String name : processes.aliveNames()) {
            try {
                processes.resume(List.of(name));
            } catch (IOException endedJustNow) {
                // The process has just exited.
            }
        }
        processes.release();
    }

    private static void deleteWorkspace(DrillWorkspace workspace, DrillReport report, PrintWriter console)
            throws InterruptedException {
        try {
            workspace.delete();
        } catch (IOException e) {
            report.recordFailure(describe(e));
            console.println("FAILED: " + describe(e));
        }
    }

    /** Prints the failure, and the last log lines of each process. */
    private static void printFailure(Exception e, ClusterProcesses processes, PrintWriter console) {
        console.println();
        console.println("FAILED: " + e.getMessage());
        if (e instanceof RuntimeException) {
            e.printStackTrace(console);
        }
        for (String name : processes.names()) {
            List<String> tail = processes.logTail(name, processes.isAlive(name) ? 8 : 25);
            if (!tail.isEmpty()) {
                console.println("-- %s%s, last lines of %s"
                        .formatted(
                                name,
                                processes.exitDescription(name),
                                processes.get(name).log()));
                tail.forEach(line -> console.println("   " + line));
            }
        }
        console.flush();
    }

    private static void printKeptClusterHelp(
            PrintWriter console, DrillWorkspace workspace, ClusterProcesses processes) {
        List<Long> pids = processes.aliveNames().stream()
                .map(n -> processes.get(n).process().pid())
                .toList();
        console.println();
        KeptClusterHelp.lines(checkoutPath(), workspace.root(), pids).forEach(console::println);
    }
}
