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
    public ProgramLauncher(ClusterProcesses processes, Path clusterFolder) {
        this.processes = processes;
        this.programs = new ProgramCommandLines(clusterFolder);
    }

    /**
     * Starts a server.
     *
     * @return the command as a user would type it, without {@code extraArgs}
     */
    public String startServer(String node, String... extraArgs) throws IOException {
        List<String> command = new ArrayList<>(programs.server(node));
        command.addAll(List.of(extraArgs));
        processes.start(node, command, programs.clusterFolder());
        return "holdfast server --config " + programs.serverConfig(node) + " &";
    }

    /**
     * Starts a media agent.
     *
     * @return the command as a person would type it
     */
    public String startAgent(String name) throws IOException {
        processes.start("agent-" + name, programs.agent(name), programs.clusterFolder());
        return "holdfast agent --config " + programs.agentConfig(name) + " &";
    }

    /**
     * Starts a portal.
     *
     * @return the command as a user would type it
     */
    public String startPortal(String name, Path config, String jvmOptions) throws IOException {
        processes.start(name, programs.portal(config, jvmOptions), programs.clusterFolder());
        return "holdfast portal --config " + config + " &";
    }

    public Path storeFolder(String node) {
        return programs.dataFolder(node).resolve("store");
    }

    public ProgramCommandLines programs() {
        return programs;
    }
}
