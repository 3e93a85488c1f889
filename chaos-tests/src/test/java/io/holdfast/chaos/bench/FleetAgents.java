package io.holdfast.chaos.bench;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.service.AgentServer;
import io.holdfast.drill.process.ProgramCommandLines;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A process with the agents of many clients of a {@link ClientFleet}, until it is killed. */
public final class FleetAgents {
    /** Its line once all listen. */
    static final String READY = "All agents listen";

    /** Or their locks would be let go of. */
    private static final List<AgentServer.Agent> RUNNING = new ArrayList<>();

    private FleetAgents() {}

    /** @param args the cluster's folder, the site, the first client's number, and that after the last */
    public static void main(String[] args) throws Exception {
        ProgramCommandLines programs = new ProgramCommandLines(Path.of(args[0]));
        for (int n = Integer.parseInt(args[2]); n < Integer.parseInt(args[3]); n++) {
            RUNNING.add(AgentServer.start(AgentConfig.load(programs.agentConfig(ClientFleet.name(n) + "-" + args[1]))));
        }
        System.out.println(READY + ": " + RUNNING.size());
        Thread.currentThread().join();
    }
}
