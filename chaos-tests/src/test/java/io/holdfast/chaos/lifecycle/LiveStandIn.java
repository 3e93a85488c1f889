package io.holdfast.chaos.lifecycle;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Runs a client's idle machine beside the working one, and warms the stand-in. */
record LiveStandIn(LiveClient live, LiveCluster cluster) {
    /** Leaves a warm copy that later steps make outdated. */
    void warm() throws Exception {
        Commands commands = cluster.commands;
        live.stopAgent(Site.DR);
        if (live.client.id.shipsWal()) {
            new Postgres(live.folderOf(Site.DR)).stop();
        }
        startIdleAgent(Site.DR);
        commands.must("client", "set", live.name(), "--warm", "--yes");
        commands.eventually("client", "warm", live.name(), "--overwrite");
        commands.must("client", "set", live.name(), "--warm", "false", "--yes");
        Commands.retry(Commands.PATIENCE, () -> {
            Commands.require(
                    commands.json("jobs", "--client", live.name()).findParents("level").stream()
                            .noneMatch(job -> job.path("level").asText().equals("warm")
                                    && job.path("state").asText().equals("OPEN")),
                    "an update of the stand-in has not ended");
            return null;
        });
        live.stopAgent(Site.DR);
        live.requireMachines();
    }

    /** An agent whose source is a path becomes a process, which sees its own disk there. */
    void startIdleAgent(Site machine) throws IOException {
        if (!live.takesTurns()) {
            live.startAgent(machine);
            return;
        }
        List<String> command = new ArrayList<>(List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount --bind \"$0\" \"$1\" && shift && exec \"$@\"",
                live.diskOf(machine).toString(),
                live.diskOf(machine.other()).toString()));
        String process = "agent-" + live.agent(machine);
        live.installAgent(machine);
        command.addAll(cluster.launch.programs().agent(live.agent(machine)));
        cluster.processes.start(process, command, cluster.folder);
        cluster.launch.awaitListening(process);
    }
}
