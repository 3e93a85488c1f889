package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.push.InstalledPackages.Unpacked;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Release;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the most recently pushed agent as a child of the manually installed one. The installation is never modified, so a working
 * agent always remains.
 *
 * <table>
 * <caption>Handling of a pushed agent's exit</caption>
 * <tr><td>it ends with {@value #RESTART_EXIT_CODE}</td><td>upgrade: the newest agent is started</td></tr>
 * <tr><td>it is not ready in time, or exits soon after</td><td>failure: starts the previous agent, or else the installed one, which tells the cluster why</td></tr>
 * <tr><td>it ends later</td><td>this process ends the same way, and its supervisor starts it again</td></tr>
 * </table>
 */
public final class PushedAgentLauncher {
    /** The exit code with which an agent asks to be replaced by the newest installed one. */
    public static final int RESTART_EXIT_CODE = 75;

    /** Part of the line that every agent prints when it is ready. It must not change: launchers of older releases wait for it. */
    public static final String READY_MARKER = " listens on ";

    private static final Logger log = LoggerFactory.getLogger(PushedAgentLauncher.class);
    private static final String PACKAGE_ENV_VAR = "HOLDFAST_AGENT_PACKAGE";
    private static final String VERSION_ENV_VAR = "HOLDFAST_AGENT_VERSION";
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration MIN_HEALTHY_UPTIME = Duration.ofSeconds(60);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(50);

    /**
     * A running agent's link to its launcher.
     *
     * @param sha256 the digest of its package; empty for the manually installed agent
     * @param restart makes the agent exit with {@link #RESTART_EXIT_CODE}; does not block
     */
    public record Supervised(String sha256, Runnable restart) {}

    /** The agent built into the current process. */
    public interface Own {
        /**
         * Runs the agent until it stops, and returns its exit code.
         *
         * @throws IOException if it cannot start
         */
        int run(String version, String sha256) throws IOException, InterruptedException;
    }

    private final Path configFile;
    private final Path dataDir;
    private final PrintStream out;
    private final List<Unpacked> failedPackages = new ArrayList<>();
    private @Nullable Process child;
    private boolean stopping;

    /** @param out receives a pushed agent's standard output */
    public PushedAgentLauncher(Path configFile, Path dataDir, PrintStream out) {
        this.configFile = configFile.toAbsolutePath();
        this.dataDir = dataDir;
        this.out = out;
    }

    /**
     * Runs agents until one exits without asking for a restart, and returns its exit code.
     *
     * @throws IOException if no agent can start
     */
    public int run(Own builtInAgent) throws IOException, InterruptedException {
        String sha256 = System.getenv(PACKAGE_ENV_VAR);
        if (sha256 != null) {
            Thread.ofPlatform().daemon().name("launcher").start(PushedAgentLauncher::exitWhenLauncherDies);
            return builtInAgent.run(Objects.requireNonNullElse(System.getenv(VERSION_ENV_VAR), ""), sha256);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop-pushed"));
        String version = Release.CURRENT.toString();
        int code = RESTART_EXIT_CODE;
        while (code == RESTART_EXIT_CODE) {
            InstalledPackages installed = new InstalledPackages(dataDir);
            Optional<Unpacked> pushed =
                    installed.newestUsableAgent().filter(p -> installed.supersedesBuiltIn(p, version));
            try {
                code = pushed.isPresent() ? run(pushed.get(), installed) : builtInAgent.run(version, "");
                failedPackages.removeIf(_ -> pushed.isEmpty());
            } catch (IOException e) {
                // No agent can start (the port may be in use), so the packages are not at fault.
                for (Unpacked one : failedPackages) {
                    installed.clearFailure(one);
                }
                throw e;
            }
        }
        return code;
    }

    /** Exits when standard input closes, which means that the launcher has died. */
    private static void exitWhenLauncherDies() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // Treated like end of input.
        }
        System.exit(1);
    }

    private int run(Unpacked agent, InstalledPackages installed) throws IOException, InterruptedException {
        Path file = InstalledPackages.methodsDir(dataDir).resolve("launcher.lock");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = channel.tryLock()) {
            if (lock == null) {
                throw new IOException("another agent uses the folder " + dataDir + "; stop it");
            }
            try {
                int code = supervise(start(agent));
                if (code == RESTART_EXIT_CODE
                        && new InstalledPackages(dataDir).newestUsableAgent().equals(Optional.of(agent))) {
                    throw new IOException("it has ended for an upgrade, and there is no other agent");
                }
                return code;
            } catch (IOException e) {
                if (isStopping()) {
                    return 0;
                }
                log.error("{} has failed: {}", agent.manifest().title(), e.getMessage());
                installed.recordFailure(agent, ErrorText.of(e));
                failedPackages.add(agent);
                return RESTART_EXIT_CODE;
            }
        }
    }

    private synchronized Process start(Unpacked agent) throws IOException {
        if (stopping || !(agent.manifest().code() instanceof PackageManifest.WholeAgent(List<String> words))) {
            throw new IOException("it was not started");
        }
        List<String> command = ProgramSandbox.resolveCommand(agent.folder(), words);
        command.addAll(List.of("--config", configFile.toString()));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(agent.folder().toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put(PACKAGE_ENV_VAR, agent.sha256());
        builder.environment().put(VERSION_ENV_VAR, agent.manifest().version().toString());
        log.info("Starting {}", agent.manifest().title());
        Process started = builder.start();
        child = started;
        System.gc(); // releases the heap, since this process only waits from now on
        return started;
    }

    /**
     * Waits for a pushed agent to exit, and returns its exit code.
     *
     * @throws IOException if it fails to start, or fails soon after
     */
    private int supervise(Process agent) throws IOException, InterruptedException {
        CompletableFuture<Boolean> ready = new CompletableFuture<>();
        Thread.ofPlatform().daemon().name("pushed-agent").start(() -> relayOutput(agent, ready));
        if (!ready.completeOnTimeout(false, START_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join()) {
            boolean ended = agent.waitFor(Duration.ofSeconds(2));
            kill(agent);
            throw new IOException(
                    ended
                            ? "it ended with exit code " + agent.exitValue() + " before it listened"
                            : "it did not listen within " + START_TIMEOUT.toSeconds() + " s");
        }
        if (agent.waitFor(MIN_HEALTHY_UPTIME) && !isCleanExit(agent.exitValue())) {
            throw new IOException("it ended with exit code " + agent.exitValue() + " within a minute");
        }
        return agent.waitFor();
    }

    /** Whether the exit was a restart request, SIGTERM (a service manager signals all processes) or SIGINT from a terminal. */
    private static boolean isCleanExit(int code) {
        return code == RESTART_EXIT_CODE || code == 128 + 15 || code == 128 + 2;
    }

    private void relayOutput(Process agent, CompletableFuture<Boolean> ready) {
        try (BufferedReader lines = agent.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                out.println(line);
                out.flush();
                if (line.contains(READY_MARKER)) {
                    ready.complete(true);
                }
            }
        } catch (IOException e) {
            // The agent has exited.
        }
        ready.complete(false);
    }

    private static void kill(Process agent) throws InterruptedException {
        agent.descendants().forEach(ProcessHandle::destroyForcibly);
        agent.destroyForcibly().waitFor();
    }

    private synchronized boolean isStopping() {
        return stopping;
    }

    private void stop() {
        Process agent;
        synchronized (this) {
            stopping = true;
            agent = child;
        }
        try {
            if (agent != null && agent.toHandle().destroy() && !agent.waitFor(STOP_TIMEOUT)) {
                kill(agent);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
