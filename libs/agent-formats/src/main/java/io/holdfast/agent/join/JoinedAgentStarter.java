package io.holdfast.agent.join;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.holdfast.agent.config.AgentConfig;
import io.holdfast.common.Retry;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Starts a newly joined agent: as a systemd service if possible, otherwise as a detached process. */
final class JoinedAgentStarter {
    /** The parent of the folders of agents that systemd runs. */
    static final Path SYSTEMD_AGENTS_DIR = Path.of("/var/lib/holdfast-agent");

    private static final Duration START_STOP_TIMEOUT = Duration.ofSeconds(90);
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(GrpcTls.HANDSHAKE_TIMEOUT_SECONDS);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private final Path agentDir;
    private final Path configFile;
    private final TlsMaterial tls;

    JoinedAgentStarter(Path agentDir, TlsMaterial tls) {
        this.agentDir = agentDir;
        this.configFile = agentDir.resolve("agent.json");
        this.tls = tls;
    }

    /** Returns the command that starts the agent: the installed launcher script, or else the current Java runtime. */
    private List<String> command() {
        Path installed = Path.of(System.getProperty("holdfast.home", "/opt/holdfast-agent"));
        List<String> command = new ArrayList<>(Stream.of(
                        List.of(installed.resolve("bin/holdfast-agent").toString()),
                        List.of(installed.resolve("bin/holdfast").toString(), "agent"),
                        List.of(installed.resolve("holdfast").toString(), "agent"))
                .filter(words -> Files.isExecutable(Path.of(words.getFirst())))
                .findFirst()
                .orElseGet(() -> List.of(
                        System.getProperty("java.home") + "/bin/java",
                        "-Xmx256m",
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path", ""),
                        "io.holdfast.agent.AgentMain")));
        command.addAll(List.of("--config", configFile.toString()));
        return command;
    }

    String manualStartCommand() {
        return String.join(" ", command());
    }

    /**
     * Starts the agent, replacing one started by an earlier join, and waits until it responds.
     *
     * @return a description of how the agent runs, for the user
     */
    String start() throws IOException {
        try {
            stopPreviousAgent();
            String unit = "holdfast-agent@" + agentDir.getFileName();
            Optional<String> obstacle = findSystemdObstacle(unit);
            return obstacle.isPresent() ? startDetached(obstacle.get()) : startWithSystemd(unit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while the agent was started", e);
        }
    }

    private Optional<String> findSystemdObstacle(String unit) throws IOException, InterruptedException {
        if (!Files.isDirectory(Path.of("/run/systemd/system"))) {
            return Optional.of("no systemd runs here");
        }
        if (!UnreadableFileExplainer.isRoot()) {
            return Optional.of("only root can install services");
        }
        if (!SYSTEMD_AGENTS_DIR.equals(agentDir.getParent())) {
            return Optional.of("services have their folders in " + SYSTEMD_AGENTS_DIR);
        }
        return systemctl("cat", unit) ? Optional.empty() : Optional.of("systemd has no unit " + unit);
    }

    private String startWithSystemd(String unit) throws IOException, InterruptedException {
        if (!systemctl("enable", unit)
                || !systemctl("restart", unit)
                || !awaitReady(() -> systemctl("is-active", unit))) {
            throw startFailure("journalctl -u " + unit);
        }
        return "It runs as service %s, also after a reboot. Its log: journalctl -u %s".formatted(unit, unit);
    }

    private static boolean systemctl(String verb, String unit) throws IOException, InterruptedException {
        return new ProcessBuilder("systemctl", "--quiet", verb, unit)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start()
                        .waitFor()
                == 0;
    }

    private String startDetached(String noSystemdReason) throws IOException, InterruptedException {
        Path log = agentDir.resolve("agent.log");
        List<String> command = command();
        // Detach the agent so that it outlives the terminal.
        command.addFirst(Stream.of("/usr/bin/setsid", "/bin/setsid")
                .filter(p -> Files.isExecutable(Path.of(p)))
                .findFirst()
                .orElse("nohup"));
        Process agent = new ProcessBuilder(command)
                .redirectInput(Path.of("/dev/null").toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Files.writeString(agentDir.resolve("agent.pid"), agent.pid() + "\n");
        if (!awaitReady(agent::isAlive)) {
            throw startFailure("tail " + log);
        }
        return "It runs as process %s%s and logs to %s.\nNothing starts it after a reboot, because %s. Run this at boot:\n  %s%s"
                .formatted(
                        agent.pid(),
                        UnreadableFileExplainer.isRoot() ? "" : ", reads only what this user may,",
                        log,
                        noSystemdReason,
                        manualStartCommand(),
                        UnreadableFileExplainer.isRoot()
                                ? ""
                                : "\nTo back up all files: stop it, ask for a new join command, and run that as root (sudo -i).");
    }

    private void stopPreviousAgent() throws IOException {
        Path file = agentDir.resolve("agent.pid");
        String pid = Files.exists(file) ? Files.readString(file).strip() : "";
        if (pid.matches("\\d{1,10}") && isThisAgent(pid)) {
            ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroy);
            var _ = Retry.upTo(START_STOP_TIMEOUT, POLL_INTERVAL).until(() -> !isThisAgent(pid));
        }
    }

    /** Checks the process's command line, since the pid may have been reused after a reboot. */
    private boolean isThisAgent(String pid) {
        try {
            return new String(Files.readAllBytes(Path.of("/proc", pid, "cmdline")), StandardCharsets.UTF_8)
                    .endsWith("--config\0" + configFile + "\0");
        } catch (IOException gone) {
            return false;
        }
    }

    private interface Life {
        boolean isAlive() throws IOException, InterruptedException;
    }

    /** Waits for a TLS handshake with the agent's new key; an open port alone could belong to any process. */
    private boolean awaitReady(Life process) throws IOException, InterruptedException {
        AgentConfig settings;
        try {
            settings = AgentConfig.load(configFile);
        } catch (AgentConfig.Invalid e) {
            throw new IOException(e.getMessage(), e);
        }
        Retry retry = Retry.upTo(START_STOP_TIMEOUT, POLL_INTERVAL);
        while (address(settings).filter(this::canConnect).isEmpty()) {
            if (!process.isAlive() || !retry.pause()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the agent's local address; empty until a roaming agent has written its port file. */
    private static Optional<Endpoint> address(AgentConfig settings) {
        Endpoint listen = settings.listen();
        if (settings.servers().isEmpty()) {
            return Optional.of(
                    listen.host().equals("0.0.0.0") ? Endpoint.of(AgentConfig.LOOPBACK, listen.requirePort()) : listen);
        }
        try {
            int port = Integer.parseInt(Files.readString(settings.portFile()).strip());
            return Optional.of(Endpoint.of(AgentConfig.LOOPBACK, port));
        } catch (IOException | NumberFormatException notYet) {
            return Optional.empty();
        }
    }

    private boolean canConnect(Endpoint address) {
        ManagedChannel channel =
                GrpcTls.channel(address, tls, tls.chain().getFirst().getPublicKey());
        try {
            Retry retry = Retry.upTo(HANDSHAKE_TIMEOUT, POLL_INTERVAL.dividedBy(10));
            ConnectivityState state = channel.getState(true);
            while (state != ConnectivityState.READY
                    && state != ConnectivityState.TRANSIENT_FAILURE
                    && retry.tryPause()) {
                state = channel.getState(true);
            }
            return state == ConnectivityState.READY;
        } finally {
            channel.shutdownNow();
        }
    }

    private IOException startFailure(String logCommand) {
        return new IOException(
                "The agent in %s is enrolled, and does not start. See why: %s\nThen run the same command here again."
                        .formatted(agentDir, logCommand));
    }
}
