package io.holdfast.drill.process;

import io.holdfast.drill.process.AotCaches.Program;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The training run for {@link AotCaches}: a small cluster on its own addresses backs up, ships and restores. Runs once per build,
 * for about a minute. If it fails, startup is merely slower.
 */
public final class AotTraining {
    private static final String DISABLE_ENV_VAR = "HOLDFAST_NO_AOT";
    private static final long STEP_TIMEOUT_SECONDS = 120;
    private static final int FILE_COUNT = 160;

    private static final String LOCAL_PROCESS = "training-l1";
    private static final String DR_PROCESS = "training-d1";
    private static final String AGENT_PROCESS = "training-agent";

    private final AotCaches caches;
    private final Path workFolder;
    private final ClusterProcesses processes;
    private final ProgramCommandLines programs;
    private final CliDriver cli;

    private AotTraining(AotCaches caches, Path workFolder, ClusterProcesses processes) {
        this.caches = caches;
        this.workFolder = workFolder;
        this.processes = processes;
        Path cluster = workFolder.resolve("cluster");
        this.programs = new ProgramCommandLines(cluster);
        this.cli = new CliDriver(new InProcessCli(), _ -> {}, cluster);
    }

    private interface TrainingRun {
        void train(AotCaches caches) throws IOException, CliDriver.CommandFailed, InterruptedException;
    }

    /**
     * Creates missing or outdated caches, in a temporary folder that is removed even after Ctrl-C. Concurrent callers wait.
     *
     * @param progress receives a message before the training, and if it fails
     */
    public static void prepare(Consumer<String> progress) throws InterruptedException {
        prepare(progress, AotTraining::trainInTempFolder);
    }

    /**
     * Creates missing or outdated caches, using the caller's folder and processes. Only the logs remain afterwards.
     *
     * @param workFolder a folder for the training cluster, which does not exist yet
     * @param processes stops the training cluster with this JVM, and keeps its logs
     * @return whether training was needed, in which case the checkout has new files
     */
    public static boolean prepare(Path workFolder, ClusterProcesses processes, Consumer<String> progress)
            throws InterruptedException {
        return prepare(
                line -> {
                    if (!processes.isShuttingDown()) { // errors during shutdown are noise
                        progress.accept(line);
                    }
                },
                caches -> train(caches, workFolder, processes));
    }

    private static synchronized boolean prepare(Consumer<String> progress, TrainingRun training)
            throws InterruptedException {
        AotCaches caches = AotCaches.ofCurrentCheckout().orElse(null);
        if (caches == null || "1".equals(System.getenv(DISABLE_ENV_VAR))) {
            return false;
        }
        try {
            Files.createDirectories(caches.cacheFolder());
            try (FileChannel file = FileChannel.open(
                            caches.cacheFolder().resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    FileLock _ = file.lock()) {
                if (caches.isFresh(Program.SERVER) && caches.isFresh(Program.AGENT)) {
                    return false;
                }
                progress.accept(
                        "Training the start of servers and agents, once per build: about a minute (%s=1 leaves it out)"
                                .formatted(DISABLE_ENV_VAR));
                training.train(caches);
                return true;
            }
        } catch (IOException | CliDriver.CommandFailed | RuntimeException e) {
            progress.accept("No training, starts stay slow: " + e.getMessage());
            return true;
        }
    }

    private static void trainInTempFolder(AotCaches caches)
            throws IOException, CliDriver.CommandFailed, InterruptedException {
        Path workFolder = Files.createTempDirectory(TempFolders.base(), "holdfast-training-");
        try (ClusterProcesses processes = new ClusterProcesses(workFolder.resolve("logs"), () -> delete(workFolder))) {
            train(caches, workFolder, processes);
        } finally {
            delete(workFolder);
        }
    }

    private static void train(AotCaches caches, Path workFolder, ClusterProcesses processes)
            throws IOException, CliDriver.CommandFailed, InterruptedException {
        try {
            new AotTraining(caches, workFolder, processes).run();
        } finally {
            processes.discard(List.of(LOCAL_PROCESS, DR_PROCESS, AGENT_PROCESS));
            delete(workFolder);
        }
    }

    private static void delete(Path folder) {
        try {
            new ProcessBuilder(List.of("rm", "-rf", "--one-file-system", folder.toString()))
                    .start()
                    .waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() throws IOException, CliDriver.CommandFailed, InterruptedException {
        Path source = Files.createDirectories(workFolder.resolve("source"));
        for (int i = 0; i < FILE_COUNT; i++) {
            TreeMutator.writeRandom(source.resolve("file-" + i), 2000L * i, i);
        }
        Path passphrase = Files.writeString(workFolder.resolve("passphrase"), UUID.randomUUID() + "\n");
        cli.init("p2-small", passphrase, "--local", "127.77.1.44", "--device", "127.77.1.45", "--dr", "127.77.2.4");
        processes.start(LOCAL_PROCESS, withCacheOutput(programs.server("l1"), Program.SERVER), workFolder);
        processes.start(DR_PROCESS, programs.server("d1"), workFolder);
        await(cli::status, status -> status.role().equals("ACTIVE") && status.leader() != null);
        cli.addClient("crit", source, "--address", "127.77.1.22:3456");
        processes.start(AGENT_PROCESS, withCacheOutput(programs.agent("crit-local"), Program.AGENT), workFolder);
        await(cli::status, status -> status.replication().equals("SYNC"));
        backUp();
        for (int i = 0; i < FILE_COUNT; i += 5) {
            TreeMutator.writeRandom(source.resolve("file-" + i), 3000L * i, FILE_COUNT + i);
        }
        UUID piece = backUp();
        UUID restore =
                cli.startRestore(piece, "crit", workFolder.resolve("restored")).id();
        await(() -> cli.job(restore), job -> job.state() != JobView.State.OPEN);
        stopAndSaveCache(AGENT_PROCESS, Program.AGENT);
        stopAndSaveCache(LOCAL_PROCESS, Program.SERVER);
    }

    private UUID backUp() throws CliDriver.CommandFailed, IOException, InterruptedException {
        UUID started = cli.startBackup("crit").id();
        JobView ended = await(() -> cli.job(started), job -> job.state() != JobView.State.OPEN);
        if (ended.piece() == null) {
            throw new IOException("the backup ended " + ended.state() + ": " + ended.message());
        }
        return ended.piece();
    }

    /** Adds the options that make a program write its cache at exit. */
    private List<String> withCacheOutput(List<String> command, Program program) {
        List<String> extended = new ArrayList<>(command);
        extended.removeIf(option -> option.startsWith("-XX:AOTCache="));
        // These must follow the program's own options. Only G1 can write objects to a cache; any
        // collector can read them.
        extended.addAll(2, List.of("-XX:AOTCacheOutput=" + cacheOutput(program), "-XX:-UseSerialGC", "-XX:+UseG1GC"));
        return extended;
    }

    /** Stops a program gracefully, and installs the cache that it wrote. */
    private void stopAndSaveCache(String name, Program program) throws IOException, InterruptedException {
        Process process = processes.get(name).process();
        process.destroy();
        if (!process.waitFor(STEP_TIMEOUT_SECONDS, TimeUnit.SECONDS) || !Files.exists(cacheOutput(program))) {
            throw new IOException(name + " left no cache: " + String.join(" | ", processes.logTail(name, 3)));
        }
        Path into = caches.cacheFile(program);
        Path beside = into.resolveSibling(into.getFileName() + ".new");
        Files.copy(cacheOutput(program), beside, StandardCopyOption.REPLACE_EXISTING);
        Files.move(beside, into, StandardCopyOption.ATOMIC_MOVE);
    }

    private Path cacheOutput(Program program) {
        return workFolder.resolve(program + ".aot");
    }

    private static <T> T await(Callable<T> query, Predicate<T> condition) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(STEP_TIMEOUT_SECONDS);
        String last = "nothing was answered";
        while (System.nanoTime() < end) {
            try {
                T now = query.call();
                if (condition.test(now)) {
                    return now;
                }
                last = String.valueOf(now);
            } catch (CliDriver.CommandFailed notYet) {
                last = notYet.getMessage();
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                throw new IOException(e);
            }
            Thread.sleep(100);
        }
        throw new IOException("waited " + STEP_TIMEOUT_SECONDS + " s; last seen: " + last);
    }
}
