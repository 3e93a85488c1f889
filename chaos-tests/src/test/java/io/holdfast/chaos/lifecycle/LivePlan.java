package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;

/** Tests a plan, recovers a machine, or moves clients home, by a plan that is written for the purpose. */
record LivePlan(LifecycleRun run) {
    private static final String PLAN = "lifecycle";

    /**
     * A client's part in the way home.
     *
     * @param stops whether the run must first stop for a late backup
     * @param last the stand-in's backup before the switchover
     * @param first the original's backup at the end of the run
     */
    record Move(ClientModel client, boolean stops, Backup last, Backup first) {}

    /** Writes a client's plan, and requires that its test passes and changes nothing on the stand-in. */
    void test(LiveClient live) throws Exception {
        run.awaitStored();
        live.stopAgent(Site.DR);
        if (live.client.id.shipsWal()) {
            new Postgres(live.folderOf(Site.DR)).stop();
        }
        installHooks(live);
        new LiveStandIn(live, run.cluster).startIdleAgent(Site.DR);
        String before = standInFiles(live);
        addPlan(testedPlan(live), List.of(live));
        requireComplete(run.commands.attempt("plan", "test", testedPlan(live), "--json"), "the test has not passed");
        live.stopAgent(Site.DR);
        Commands.require(standInFiles(live).equals(before), "the test has changed the stand-in's files");
    }

    private static String testedPlan(LiveClient live) {
        return PLAN + "-tested-" + live.client.id;
    }

    /** MariaDB runs meanwhile, so only the rule {@code machine} can compare its data. */
    private static String standInFiles(LiveClient live) throws IOException {
        return live.client.id.kind == SourceKind.MARIADB
                ? ""
                : Commands.system(
                        "sh", "-c", "find \"$0\" -type f -printf '%p %s %T@\\n' | sort", live.diskOf(Site.DR));
    }

    /** Warnings are allowed, as for a cold stand-in, but no task may be left out. */
    private static JsonNode requireComplete(Commands.Result result, String otherwise) throws IOException {
        Commands.require(result.succeeded(), otherwise + ": " + result);
        JsonNode report = result.json();
        Commands.require(report.path("state").asText().startsWith("COMPLETE"), otherwise + ": " + result);
        for (JsonNode task : report.path("tasks")) {
            Commands.require(!task.at("/progress/state").asText().matches("FAILED|SKIPPED"), otherwise + ": " + task);
        }
        return report;
    }

    /**
     * @param isTested whether to run the plan that has passed its test, and to prepare nothing on the stand-in
     * @param first the backup that the run starts at its end
     */
    void recover(LiveClient live, boolean stops, boolean isTested, Backup first) throws Exception {
        if (live.client.id.shipsWal() && !isTested) {
            new Postgres(live.folder()).stop();
        }
        // A run does not replace a machine that still answers, as a database's former one does.
        Site other = live.client.machine().other();
        boolean wasOn = run.cluster.processes.aliveNames().contains("agent-" + live.agent(other));
        live.stopAgent(other);
        JsonNode report = isTested ? runTestedPlan(live) : runPlan(List.of(live), stops ? List.of(live) : List.of());
        if (wasOn) {
            live.startAgent(other);
        }
        live.noteUndoable(report);
        record(live, report, "BACKUP", first);
        live.requireMachines();
    }

    void moveHome(List<Move> all) throws Exception {
        List<Move> moves =
                all.stream().filter(move -> !run.isLeftOut(move.client())).toList();
        List<LiveClient> moving =
                moves.stream().map(move -> run.live(move.client())).toList();
        run.awaitStored();
        run.forEachWithStandIn(live -> {
            if (!moving.contains(live)) {
                live.switchMachine();
            }
        });
        if (moves.isEmpty()) {
            run.cluster.failBack();
            return;
        }
        run.forEach(moves.stream().map(Move::client).toList(), "home", live -> {
            live.write(Site.DR);
            new LiveStandIn(live, run.cluster).startIdleAgent(Site.LOCAL);
        });
        JsonNode report = runPlan(
                moving,
                moves.stream()
                        .filter(Move::stops)
                        .map(move -> run.live(move.client()))
                        .toList(),
                "--to",
                Site.LOCAL);
        run.cluster.awaitProtected();
        for (Move move : moves) {
            LiveClient live = run.live(move.client());
            if (live.client.id.shipsWal()) {
                new Postgres(live.folderOf(Site.DR)).start();
            } else {
                record(live, report, "LAST_BACKUP", move.last());
            }
            record(live, report, "BACKUP", move.first());
            live.switchMachine();
        }
    }

    private JsonNode runTestedPlan(LiveClient live) throws Exception {
        live.awaitNextSecond();
        JsonNode report = requireComplete(
                run.commands.attempt("plan", "run", testedPlan(live), "--yes", "--json"),
                "the plan has passed its test, and its run has not completed");
        run.commands.eventually("plan", "remove", testedPlan(live), "--yes");
        return report;
    }

    private void addPlan(String name, List<LiveClient> clients) throws Exception {
        run.commands.eventually(
                "plan",
                "add",
                name,
                "--trusted",
                "--no-auto-test", // the model must know of every test
                clients.stream().map(live -> List.of("--steps", step(live))).toList());
    }

    /**
     * Runs a plan of these clients. If it is refused for late backups, the operator releases them.
     *
     * @param late the clients for which it must be refused
     */
    private JsonNode runPlan(List<LiveClient> clients, List<LiveClient> late, Object... options) throws Exception {
        Commands commands = run.commands;
        for (LiveClient live : clients) {
            installHooks(live);
            live.awaitNextSecond();
        }
        String plan = PLAN + "-" + run.step();
        addPlan(plan, clients);
        List<Object> words = List.of("plan", "run", plan, List.of(options), "--yes", "--json");
        Commands.Result result = commands.attempt(words);
        String answer = result.exit() == Commands.REFUSED ? result.err() + result.out() : "";
        for (LiveClient live : late) {
            run.check(
                    live,
                    "late",
                    _ -> Commands.require(
                            answer.contains(live.name()), "the plan has not stopped for what came back late"));
        }
        // A continuous backup without a change may count as late too, which the model cannot know.
        if (answer.contains("holdfast reconcile release")) {
            for (LiveClient live : clients) {
                if (late.contains(live) || live.client.id.isContinuous()) {
                    commands.must("reconcile", "release", live.name(), "--yes");
                }
            }
            result = commands.attempt(words);
        }
        for (JsonNode task : result.json().path("tasks")) {
            Commands.require(!task.at("/progress/state").asText().equals("FAILED"), "the run has stopped at " + task);
        }
        JsonNode report = result.orFail().json();
        commands.eventually("plan", "remove", plan, "--yes");
        return report;
    }

    private static String step(LiveClient live) {
        return "{\"name\": \"%s\", \"restore\": [\"%1$s\"]%s}"
                .formatted(
                        live.name(),
                        live.client.id.shipsWal()
                                ? ", \"start\": \"start\", \"check\": \"check\", \"shutdown\": \"shutdown\""
                                : "");
    }

    private static void installHooks(LiveClient live) throws IOException {
        for (Site machine : live.client.id.shipsWal() ? live.machines() : List.<Site>of()) {
            Postgres server = new Postgres(live.folderOf(machine));
            Path hooks = Files.createDirectories(live.agentFolder(machine).resolve("data/hooks"));
            writeProgram(hooks.resolve("start"), server.startScript());
            writeProgram(hooks.resolve("check"), server.checkScript());
            writeProgram(hooks.resolve("shutdown"), server.shutdownScript());
        }
    }

    private static void writeProgram(Path file, String script) throws IOException {
        Files.setPosixFilePermissions(Files.writeString(file, script), PosixFilePermissions.fromString("rwx------"));
    }

    /** Waits for the backup of one of the run's tasks. */
    private void record(LiveClient live, JsonNode report, String kind, Backup backup) throws Exception {
        String id = report.path("tasks")
                .valueStream()
                .filter(task -> task.path("kind").asText().equals(kind)
                        && task.path("clientName").asText().equals(live.name()))
                .filter(task -> task.path("machine").asText().equals(backup.machine.toString()))
                .map(task -> task.at("/progress/job").asText())
                .collect(Collectors.joining());
        live.record(backup, Commands.retry(Commands.PATIENCE, () -> {
            JsonNode job = run.commands.json("jobs", id);
            Commands.require(
                    job.path("state").asText().startsWith("COMPLETE"), "the plan's backup is not complete: " + job);
            return job;
        }));
    }
}
