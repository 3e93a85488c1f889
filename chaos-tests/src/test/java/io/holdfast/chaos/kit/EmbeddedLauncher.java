package io.holdfast.chaos.kit;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.push.PushedAgentLauncher;
import io.holdfast.agent.service.AgentServer;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.server.NodeServer;
import io.holdfast.node.state.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/** Starts a cluster's servers and agents in this JVM, whose code is compiled already. */
public final class EmbeddedLauncher extends ProgramLauncher {
    private static final Timing TIMING = Timing.REAL
            .with(Timing.Wait.MAX_LOOP_PAUSE, Duration.ofSeconds(1))
            .with(Timing.Wait.AGENT_LOST, Duration.ofSeconds(20))
            .with(Timing.Wait.AGENT_PROBE, Duration.ofSeconds(3))
            .with(Timing.Wait.CATALOG_SWEEP, Duration.ofSeconds(3))
            .with(Timing.Wait.NO_LEADER_ALERT, Duration.ofSeconds(8))
            .with(Timing.Wait.ALERT_RETRY, Duration.ofSeconds(1));

    static {
        DerivedKeyCache.install();
    }

    private final ClusterProcesses processes;
    private final Set<String> real;
    private final MovableClock clock;

    /** @param real the programs that stay processes, since the test pauses them, or kills them at work: {@code l1}, {@code agent-crit-local} */
    public EmbeddedLauncher(ClusterProcesses processes, Path cluster, String... real) {
        this(processes, cluster, Set.of(real), new MovableClock());
    }

    private EmbeddedLauncher(ClusterProcesses processes, Path cluster, Set<String> real, MovableClock clock) {
        super(processes, cluster);
        this.processes = processes;
        this.real = real;
        this.clock = clock;
    }

    /** For programs of the same cluster that have joined into another folder. They share the clock. */
    public EmbeddedLauncher in(Path folder) {
        return new EmbeddedLauncher(processes, folder, real, clock);
    }

    /** The wall clock of the embedded programs. Commands and real processes keep the machine's. */
    public MovableClock clock() {
        return clock;
    }

    /** {@inheritDoc} With further words it is a process, since only the command reads those. */
    @Override
    public String startServer(String node, String... more) throws IOException {
        if (real.contains(node) || more.length > 0) {
            return super.startServer(node, more);
        }
        return embed(node, fatal -> {
            NodeConfig config = NodeConfig.load(programs().serverConfig(node));
            SourceAddresses.register(config.identity(), config.listen().host());
            return NodeServer.start(config, TIMING.withClock(clock), fatal);
        });
    }

    @Override
    public String startAgent(String name) throws IOException {
        if (real.contains("agent-" + name)) {
            String command = super.startAgent(name);
            awaitListening("agent-" + name);
            return command;
        }
        return embed("agent-" + name, _ -> {
            AgentConfig config = AgentConfig.load(programs().agentConfig(name));
            SourceAddresses.register(config.identityDir(), config.listen().host());
            return AgentServer.start(config, clock);
        });
    }

    /** For an agent that is a process: on a busy machine its JVM can take longer to start than {@code AGENT_LOST} allows a job to wait. */
    public void awaitListening(String process) {
        ClusterWaits.until(
                Duration.ofMinutes(2),
                () -> String.join("\n", processes.logTail(process, Integer.MAX_VALUE)),
                log -> log.contains(PushedAgentLauncher.READY_MARKER),
                () -> process + " does not listen");
    }

    private String embed(String name, EmbeddedProgram.Startup startup) throws IOException {
        return processes
                .start(name, log -> new EmbeddedProgram(name, log, startup))
                .name();
    }
}
