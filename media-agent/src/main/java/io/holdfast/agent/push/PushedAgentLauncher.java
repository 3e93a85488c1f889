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
 * <tr><td>it ends with {@value #AGAIN}</td><td>upgrade: the newest agent is started</td></tr>
 * <tr><td>it is not ready in time, or exits soon after</td><td>failure: starts the previous agent, or else the installed one, which tells the cluster why</td></tr>
 * <tr><td>it ends later</td><td>this process ends the same way, and its supervisor starts it again</td></tr>
 * </table>
 */
public final class PushedAgentLauncher {
    /** The exit code with which an agent asks to be replaced by the newest installed one. */
    public static final int AGAIN = 75;

    private static final Logger log = LoggerFactory.getLogger(PushedAgentLauncher.class);
    private static final String PACKAGE = "HOLDFAST_AGENT_PACKAGE";
    private static final String VERSION = "HOLDFAST_AGENT_VERSION";
    private static final String READY = " listens on ";
    private static final Duration TO_START = Duration.ofSeconds(90);
    private static final Duration PROBATION = Duration.ofSeconds(60);
    private static final Duration TO_STOP = Duration.ofSeconds(50);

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

    private final Path config;
    private final Path dataDir;
    private final PrintStream out;
    private final List<Unpacked> failed = new ArrayList<>();
    private @Nullable Process child;
    private boolean stops;

    /** @param out receives a pushed agent's standard output */
    public PushedAgentLauncher(Path config, Path dataDir, PrintStream out) {
        this.config = config.toAbsolutePath();
        this.dataDir = dataDir;
        this.out = out;
    }

    /**
     * Runs agents until one exits without asking for a restart, and returns its exit code.
     *
     * @throws IOException if no agent can start
     */
    public int run(Own own) throws IOException, InterruptedException {
        String sha256 = System.getenv(PACKAGE);
        if (sha256 != null) {
            Thread.ofPlatform()
                    .daemon()
                    .name("launcher")
                    .start(PushedAgentLauncher::endWithLauncher);
            return own.run(Objects.requireNonNullElse(System.getenv(VERSION), ""), sha256);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "stop-pushed"));
        String version = Release.CURRENT.toString();
        int code = AGAIN;
        while (code == AGAIN) {
            InstalledPackages installed = new InstalledPackages(dataDir);
            Optional<Unpacked> pushed =
                    installed.agent().filter(p -> installed.outranks(p, version));
            try {
                code = pushed.isPresent() ? run(pushed.get(), installed) : own.run(version, "");
                failed.removeIf(_ -> pushed.isEmpty());
            } catch (IOException e) {
                // No agent can start (the port may be in use), so the packages are not at fault.
                for (Unpacked one : failed) {
                    installed.forgive(one);
                }
                throw e;
            }
        }
        return code;
    }

    /** Exits when standard input closes, which means that the launcher has died. */
    private static void endWithLauncher() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // Treated like end of input.
        }
        System.exit(1);
    }

    private int run(Unpacked agent, InstalledPackages installed)
            throws IOException, InterruptedException {
        Path file = InstalledPackages.home(dataDir).resolve("launcher.lock");
        try (FileChannel channel =
                        FileChannel.open(
                                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = channel.tryLock()) {
            if (lock == null) {
                throw new IOException("another agent uses the folder " + dataDir + "; stop it");
            }
            try {
                int code = watch(start(agent));
                if (code == AGAIN
                        && new InstalledPackages(dataDir).agent().equals(Optional.of(agent))) {
                    throw new IOException(
                            "it has ended for an upgrade, and there is no other agent");
                }
                return code;
            } catch (IOException e) {
                if (isStopping()) {
                    return 0;
                }
                log.error("{} has failed: {}", agent.manifest().title(), e.getMessage());
                installed.fail(agent, ErrorText.of(e));
                failed.add(agent);
                return AGAIN;
            }
        }
    }

    private synchronized Process start(Unpacked agent) throws IOException {
        if (stops
                || !(agent.manifest().code()
                        instanceof PackageManifest.WholeAgent(List<String> words))) {
            throw new IOException("it was not started");
        }
        List<String> command = ProgramSandbox.command(agent.folder(), words);
        command.addAll(List.of("--config", config.toString()));
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .directory(agent.folder().toFile())
                        .redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put(PACKAGE, agent.sha256());
        builder.environment().put(VERSION, agent.manifest().version().toString());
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
    private int watch(Process agent) throws IOException, InterruptedException {
        CompletableFuture<Boolean> ready = new CompletableFuture<>();
        Thread.ofPlatform().daemon().name("pushed-agent").start(() -> relay(agent, ready));
        if (!ready.completeOnTimeout(false, TO_START.toSeconds(), TimeUnit.SECONDS).join()) {
            boolean ended = agent.waitFor(Duration.ofSeconds(2));
            kill(agent);
            throw new IOException(
                    ended
                            ? "it ended with exit code " + agent.exitValue() + " before it listened"
                            : "it did not listen within " + TO_START.toSeconds() + " s");
        }
        if (agent.waitFor(PROBATION) && !isOrderly(agent.exitValue())) {
            throw new IOException(
                    "it ended with exit code " + agent.exitValue() + " within a minute");
        }
        return agent.waitFor();
    }

    /** Whether the exit was a restart request, SIGTERM (a service manager signals all processes) or SIGINT from a terminal. */
    private static boolean isOrderly(int code) {
        return code == AGAIN || code == 128 + 15 || code == 128 + 2;
    }

    private void relay(Process agent, CompletableFuture<Boolean> ready) {
        try (BufferedReader lines = agent.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                out.println(line);
                out.flush();
                if (line.contains(READY)) {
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
        return stops;
    }

    private void stop() {
        Process agent;
        synchronized (this) {
            stops = true;
            agent = child;
        }
        try {
            if (agent != null && agent.toHandle().destroy() && !agent.waitFor(TO_STOP)) {
                kill(agent);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
