package io.holdfast.drill.process;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The processes of a cluster: real JVMs of this machine, by name. Each writes to a log file of its
 * own. They end when this is closed, or with this JVM (Ctrl-C), unless they were {@linkplain
 * #release released}. Thread-safe.
 */
public final class ClusterProcesses implements AutoCloseable {
    /** Long enough also for the graceful stop of a program that a test runs in its own JVM. */
    private static final long EXIT_TIMEOUT_SECONDS = 60;

    private final Path logFolder;
    private final Map<String, Running> processesByName = new LinkedHashMap<>();
    private final Thread shutdownHook;
    private boolean released;
    private volatile boolean shuttingDown;

    public record Running(String name, Process process, Path log) {}

    /**
     * Creates an empty set of processes.
     *
     * @param onShutdown called if the JVM exits while processes run, after they were killed
     */
    public ClusterProcesses(Path logFolder, Runnable onShutdown) throws IOException {
        this.logFolder = Files.createDirectories(logFolder);
        this.shutdownHook = new Thread(
                () -> {
                    shutDown();
                    onShutdown.run();
                },
                "end-the-cluster");
        Runtime.getRuntime().addShutdownHook(shutdownHook);
    }

    /** Kills all processes at JVM shutdown. Sets the flag first, so that a start that is waiting for the lock sees it. */
    void shutDown() {
        shuttingDown = true;
        killAll();
    }

    /**
     * Starts a process. Its output goes to {@code NAME.log}, then {@code NAME-2.log}, ...
     *
     * @throws IOException also if this JVM is shutting down, since the process would be orphaned
     */
    public Running start(String name, List<String> command, Path folder) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.directory(folder.toFile());
        builder.redirectErrorStream(true);
        builder.redirectInput(new File("/dev/null"));
        // A UTF-8 locale, so that every file name can be represented.
        builder.environment().putIfAbsent("LC_ALL", "C.UTF-8");
        return start(name, log -> builder.redirectOutput(log.toFile()).start());
    }

    /** Starts a process that writes to the given log file. */
    public interface Starter {
        Process start(Path log) throws IOException;
    }

    /** Starts a process through a custom starter instead of a command line. */
    public synchronized Running start(String name, Starter starter) throws IOException {
        if (shuttingDown) {
            throw new IOException("Refused to start " + name + ": everything is being ended");
        }
        Running old = processesByName.get(name);
        if (old != null && old.process().isAlive()) {
            throw new IllegalStateException(name + " runs already: " + old.process());
        }
        Path log = logFolder.resolve(name + ".log");
        for (int i = 2; Files.exists(log); i++) {
            log = logFolder.resolve(name + "-" + i + ".log");
        }
        Running started = new Running(name, starter.start(log), log);
        processesByName.put(name, started);
        return started;
    }

    public synchronized Running get(String name) {
        Running process = processesByName.get(name);
        if (process == null) {
            throw new IllegalArgumentException("no process " + name);
        }
        return process;
    }

    /** Names of all processes that run, in the order of their start. */
    public synchronized List<String> aliveNames() {
        return processesByName.values().stream()
                .filter(r -> r.process().isAlive())
                .map(Running::name)
                .toList();
    }

    /** Names of all processes ever started. */
    public synchronized List<String> names() {
        return List.copyOf(processesByName.keySet());
    }

    public boolean isAlive(String name) {
        return get(name).process().isAlive();
    }

    /** How a process ended, for display; empty while it runs. */
    public String exitDescription(String name) {
        Process process = get(name).process();
        return process.isAlive() ? "" : " (ended with exit code " + process.exitValue() + ")";
    }

    /** SIGKILL to all of these at once, then waits until they are gone. */
    public void kill(List<String> names) throws IOException, InterruptedException {
        for (String name : names) {
            get(name).process().destroyForcibly();
        }
        for (String name : names) {
            if (!get(name).process().waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(name + " still runs after SIGKILL");
            }
        }
    }

    /** Kills those of the named processes that were started, and forgets them. Their logs remain. */
    public void discard(List<String> names) throws IOException, InterruptedException {
        List<String> started = names().stream().filter(names::contains).toList();
        kill(started);
        synchronized (this) {
            started.forEach(processesByName::remove);
        }
    }

    /** Sends SIGSTOP to the processes. */
    public void pause(List<String> names) throws IOException {
        for (String name : names) {
            ProcessSignals.pause(get(name).process().pid());
        }
    }

    /** Sends SIGCONT to the processes. */
    public void resume(List<String> names) throws IOException {
        for (String name : names) {
            ProcessSignals.resume(get(name).process().pid());
        }
    }

    /** The first of these processes that has ended by itself, for display; empty when all run. */
    public synchronized Optional<String> describeFirstExited(List<String> names) {
        return names.stream()
                .filter(name -> !isAlive(name))
                .findFirst()
                .map(name -> name + " has ended with exit code "
                        + get(name).process().exitValue());
    }

    /** The last lines of the newest log of a process. */
    public List<String> logTail(String name, int lines) {
        Path log;
        synchronized (this) {
            Running process = processesByName.get(name);
            if (process == null) {
                return List.of();
            }
            log = process.log();
        }
        try {
            byte[] bytes = Files.readAllBytes(log);
            List<String> all = new String(bytes, StandardCharsets.UTF_8).lines().toList();
            return all.subList(Math.max(0, all.size() - lines), all.size());
        } catch (IOException e) {
            return List.of("(" + log + ": " + e.getMessage() + ")");
        }
    }

    public Path logFolder() {
        return logFolder;
    }

    /** Whether this JVM is shutting down, in which case the shutdown hook kills the processes. */
    public boolean isShuttingDown() {
        return shuttingDown;
    }

    /** From now on the processes outlive this JVM. */
    public void release() {
        released = true;
        try {
            Runtime.getRuntime().removeShutdownHook(shutdownHook);
        } catch (IllegalStateException endingAlready) {
            // The JVM is already shutting down, so the hook kills the processes after all.
        }
    }

    private synchronized void killAll() {
        for (Running one : processesByName.values()) {
            one.process().destroyForcibly();
        }
        for (Running one : processesByName.values()) {
            try {
                one.process().waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    /** Ends every process, by SIGKILL: what is acknowledged is durable anyway. */
    @Override
    public void close() {
        if (!released) {
            killAll();
            release();
        }
    }
}
