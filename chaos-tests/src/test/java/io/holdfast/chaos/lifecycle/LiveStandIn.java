package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Warms a client's stand-in, and recovers either machine by a plan. */
record LiveStandIn(LiveClient live, LiveCluster cluster) {
    /** Leaves a warm copy that later steps make outdated. */
    void warm() throws Exception {
        Commands commands = cluster.commands;
        boolean isDatabase = live.client.id.shipsWal();
        live.stopAgent(Site.DR);
        if (isDatabase) {
            new Postgres(live.folderOf(Site.DR)).stop();
            live.startAgent(Site.DR);
        } else {
            startAgentOnOwnDisk();
        }
        commands.must("client", "set", live.name(), "--warm", "--yes");
        commands.eventually("client", "warm", live.name(), "--overwrite");
        commands.must("client", "set", live.name(), "--warm", "false", "--yes");
        Commands.retry(
                Commands.PATIENCE,
                () -> {
                    Commands.require(
                            commands
                                    .json("jobs", "--client", live.name())
                                    .findParents("level")
                                    .stream()
                                    .noneMatch(job ->
                                            job.path("level").asText().equals("warm")
                                                    && job.path("state").asText().equals("OPEN")),
                            "an update of the stand-in has not ended");
                    return null;
                });
        live.stopAgent(Site.DR);
        if (!isDatabase) {
            live.requireData(live.folderOf(Site.DR), Set.of(live.client.data()));
        }
    }

    /** Runs the stand-in's agent beside the original's, with its own folder at the source's path. */
    private void startAgentOnOwnDisk() throws IOException {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "unshare",
                                "--mount",
                                "sh",
                                "-c",
                                "mount --bind \"$0\" \"$1\" && shift && exec \"$@\"",
                                live.folderOf(Site.DR).toString(),
                                live.folder().toString()));
        live.installAgent(Site.DR);
        command.addAll(cluster.launch.programs().agent(live.agent(Site.DR)));
        cluster.processes.start("agent-" + live.agent(Site.DR), command, cluster.folder);
    }

    /** A run does not replace a machine that still answers, as a database's former one does. */
    private JsonNode runWithOtherMachineOff(String plan) throws Exception {
        Site other = live.client.machine().other();
        boolean wasOn = cluster.processes.aliveNames().contains("agent-" + live.agent(other));
        live.stopAgent(other);
        JsonNode run = cluster.commands.must("plan", "run", plan, "--yes", "--json").json();
        if (wasOn) {
            live.startAgent(other);
        }
        return run;
    }

    /** @param backup the one that the run starts at its end */
    void recoverByPlan(Backup backup) throws Exception {
        Commands commands = cluster.commands;
        String start = "";
        if (live.client.id.shipsWal()) {
            Postgres server = new Postgres(live.folder());
            server.stop();
            Path hook =
                    Files.createDirectories(
                                    live.agentFolder(live.client.machine()).resolve("data/hooks"))
                            .resolve("postgres");
            Files.setPosixFilePermissions(
                    Files.writeString(hook, server.startScript()),
                    PosixFilePermissions.fromString("rwx------"));
            start = ", \"start\": \"postgres\"";
        }
        String plan = "plan-of-" + live.name();
        commands.eventually(
                "plan",
                "add",
                plan,
                "--trusted",
                "--steps",
                "{\"name\": \"all\", \"restore\": [\"%s\"]%s}".formatted(live.name(), start));
        live.awaitNextSecond();
        JsonNode tasks = runWithOtherMachineOff(plan).path("tasks");
        commands.must("plan", "remove", plan, "--yes");
        String id = tasks.get(tasks.size() - 1).at("/progress/job").asText();
        live.record(
                backup,
                Commands.retry(
                        Commands.PATIENCE,
                        () -> {
                            JsonNode job = commands.json("jobs", id);
                            Commands.require(
                                    job.path("state").asText().startsWith("COMPLETE"),
                                    "the plan's backup is not complete: " + job);
                            return job;
                        }));
        if (live.client.id.shipsWal()) {
            String rows = new Postgres(live.folder()).sql(SourceKind.SELECT);
            Commands.require(
                    rows.equals(SourceKind.POSTGRES.contents(live.client.data())),
                    "expected " + live.client.data() + ", but got " + rows);
        } else {
            live.requireData(live.folder(), Set.of(live.client.data()));
        }
    }
}
