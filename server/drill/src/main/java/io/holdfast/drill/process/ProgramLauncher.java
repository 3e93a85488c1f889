package io.holdfast.drill.process;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts a cluster's programs on this machine. */
public class ProgramLauncher {
    private final ClusterProcesses processes;
    private final ProgramCommandLines programs;

    /** @param clusterFolder the folder that {@code init} created */
    public ProgramLauncher(ClusterProcesses processes, Path cluster) {
        this.processes = processes;
        this.programs = new ProgramCommandLines(cluster);
    }

    /**
     * Starts a server.
     *
     * @return the command as a user would type it, without {@code extraArgs}
     */
    public String server(String node, String... more) throws IOException {
        List<String> command = new ArrayList<>(programs.server(node));
        command.addAll(List.of(more));
        processes.start(node, command, programs.cluster());
        return "holdfast server --config " + programs.serverConfig(node) + " &";
    }

    /**
     * Starts a media agent.
     *
     * @return the command as a person would type it
     */
    public String agent(String name) throws IOException {
        processes.start("agent-" + name, programs.agent(name), programs.cluster());
        return "holdfast agent --config " + programs.agentConfig(name) + " &";
    }

    /**
     * Starts a portal.
     *
     * @return the command as a user would type it
     */
    public String portal(String name, Path config, String options) throws IOException {
        processes.start(name, programs.portal(config, options), programs.cluster());
        return "holdfast portal --config " + config + " &";
    }

    public Path store(String node) {
        return programs.data(node).resolve("store");
    }

    public ProgramCommandLines programs() {
        return programs;
    }
}
