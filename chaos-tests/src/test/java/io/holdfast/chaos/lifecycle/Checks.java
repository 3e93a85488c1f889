package io.holdfast.chaos.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Compares the cluster with the model. */
final class Checks {
    /** Lists and a store's copy of the cluster state may lag by seconds. */
    private static final Duration LAG = Duration.ofSeconds(10);

    static final Set<String> RESTORABLE = Set.of("NORMAL", "RECOVERED_FROM_DIVERGENCE");

    private static final Pattern RESTORE_ADVICE = Pattern.compile("holdfast restore (.*?) --target");

    private record Choice(List<Backup> history, ClientModel.Expected lastClean) {}

    private final LifecycleRun run;
    private final Map<Client, Choice> checked = new ConcurrentHashMap<>();
    private final Set<Backup> followedAdvice = ConcurrentHashMap.newKeySet();
    private final Map<Client, SavedWrites> saved = new ConcurrentHashMap<>();
    private final Map<Client, Set<Backup>> vaulted = new EnumMap<>(Client.class);

    Checks(LifecycleRun run) {
        this.run = run;
    }

    /** Checks that backups, holds and marks are still listed. */
    void lists(List<LiveClient> clients) throws Exception {
        Map<String, String> holds = run.cluster.holds();
        Map<String, JsonNode> listed = new HashMap<>();
        for (JsonNode row :
                run.commands.eventually("backups", "--limit", 1000, "--json").json()) {
            listed.put(row.path("piece").asText(), row);
        }
        for (LiveClient live : clients) {
            Model model = live.client.model;
            for (Backup backup : live.client.kept()) {
                String id = live.idOf(backup);
                JsonNode row = listed.getOrDefault(id, MissingNode.getInstance());
                String state = row.path("state").asText("not listed");
                String subject = backup + ", " + id + ", ";
                run.check(live, "kept", _ -> Commands.require(RESTORABLE.contains(state), subject + "is " + state));
                if (model.knows(backup.hold)) {
                    run.check(
                            live, "held", _ -> Commands.require(holds.containsKey(id), subject + "has lost its hold"));
                }
                if (model.knows(backup.badMark)) {
                    run.check(
                            live,
                            "marked",
                            _ -> Commands.require(
                                    row.at("/optional/mark").asText().equals("bad"),
                                    subject + "is no longer marked bad"));
                }
            }
        }
    }

    /** Checks that each write is on its machine, or else in a backup. */
    void writes(LiveClient live, boolean everything) throws Exception {
        run.check(live, "machine", LiveClient::requireMachines);
        SavedWrites writes = saved.computeIfAbsent(live.client.id, _ -> new SavedWrites(live, run.commands));
        if (!run.hasViolated(live, "no-loss")) {
            run.check(live, "no-loss", _ -> writes.require(everything));
        }
    }

    /** Checks that what came back late is held, and that {@code status} names a command that gives it. */
    void lateBackups(LiveClient live) throws Exception {
        List<Backup> late = live.client.lateBackups();
        if (late.isEmpty() || run.hasViolated(live, "late")) {
            return;
        }
        run.check(live, "late", _ -> {
            Commands.retry(Commands.PATIENCE, () -> requireReportedAndHeld(live));
            if (followedAdvice.add(late.getLast())) {
                Commands.retry(Commands.PATIENCE, () -> followAdvice(live, late.getLast()));
            }
        });
    }

    private String requireReportedAndHeld(LiveClient live) throws Exception {
        String report = run.commands
                .json("status")
                .path("needs")
                .valueStream()
                .filter(need -> need.path("kind").asText().equals("late-backup"))
                .filter(need -> need.path("subject").asText().equals("client " + live.name()))
                .map(need -> need.path("what").asText())
                .collect(Collectors.joining());
        Commands.require(!report.isEmpty(), "'holdfast status' does not report " + live.client.lateBackups());
        Set<String> held = run.cluster.holds(false).keySet();
        for (Backup backup : live.client.kept()) {
            Commands.require(
                    !backup.late || held.contains(live.idOf(backup)), backup + " came back late, and is not held");
        }
        return report;
    }

    /** The report may change while the returned WAL is being listed. */
    private Path followAdvice(LiveClient live, Backup newest) throws Exception {
        Matcher command = RESTORE_ADVICE.matcher(requireReportedAndHeld(live));
        Commands.require(command.find(), "'holdfast status' names no restore of " + newest);
        Path target = live.emptyScratchFolder();
        run.commands.must(
                "restore", List.of(command.group(1).replace("'", "").split(" ")), "--target", live.target(target));
        live.requireData(target, Set.of(newest.data));
        return target;
    }

    /** Checks which backup a restore chooses. Unless {@code everything} is asked for, its options are tried only after a change. */
    void choices(LiveClient live, boolean everything) throws Exception {
        ClientModel client = live.client;
        if (client.id.shipsWal()) {
            live.awaitShipped();
            restore(live, "default", client.latest(), live.latest());
            return;
        }
        restore(live, "default", client.latest(), live.latest());
        List<Backup> history = client.history();
        Choice choice = new Choice(history, client.lastClean());
        if (choice.equals(checked.put(client.id, choice)) && !everything) {
            return;
        }
        if (client.wasAttacked() || history.getLast().unchecked || !client.isConfirmed()) {
            restore(live, "last-clean", client.lastClean(), live.latest(), "--last-clean");
        }
        List<Backup> moments = history.stream()
                .filter(live::hasMoment)
                .filter(backup -> client.at(backup).required()
                        && (!backup.confirmed || !client.at(backup).equals(client.latest())))
                .toList();
        if (!moments.isEmpty()) {
            Backup moment = moments.get(run.step() % moments.size());
            restore(live, "at", client.at(moment), live.latest(), live.momentOf(moment));
        }
    }

    /** Restores each backup that must still exist. */
    void keptBackups(LiveClient live) throws Exception {
        for (Backup backup : live.client.kept()) {
            restore(
                    live,
                    "by-id",
                    new ClientModel.Expected(Set.of(backup.data), true),
                    live.idOf(backup) + ":" + live.source(),
                    backup.nameless ? List.of("--to", live.name(), run.cluster.passphrase()) : List.of());
        }
    }

    /** Repeats a restore that fails, since its agent may be reconnecting, but never one that gives wrong data. */
    private void restore(LiveClient live, String rule, ClientModel.Expected expected, Object... selection)
            throws Exception {
        if (run.hasViolated(live, rule)) {
            return;
        }
        Optional<Path> restored = Commands.retry(Commands.PATIENCE, () -> {
            Path target = live.emptyScratchFolder();
            Commands.Result result =
                    run.commands.attempt("restore", List.of(selection), "--target", live.target(target));
            if (expected.required()) {
                result.orFail();
            }
            return result.succeeded() ? Optional.of(target) : Optional.empty();
        });
        if (restored.isPresent()) {
            run.check(live, rule, _ -> live.requireData(restored.get(), expected.anyOf()));
        }
    }

    /** Checks that the vault gets every backup, and that in the end it alone gives those of files, expired ones too. */
    void vault(List<LiveClient> clients, boolean last) throws Exception {
        for (LiveClient live : clients) {
            List<Backup> due = live.client.kept().stream()
                    .filter(backup -> !backup.imported && !backup.nameless)
                    .toList();
            boolean isThere = run.hasViolated(live, "vault")
                    || run.check(
                            live,
                            "vault",
                            _ -> Commands.retry(Commands.PATIENCE, () -> {
                                Set<String> shown = run.commands
                                        .json("backups", "--client", live.name(), "--limit", 1000)
                                        .valueStream()
                                        .filter(row -> row.at("/optional/copies")
                                                .asText()
                                                .contains(LiveCluster.VAULT))
                                        .map(row -> row.path("piece").asText())
                                        .collect(Collectors.toSet());
                                for (Backup backup : due) {
                                    Commands.require(
                                            shown.contains(live.idOf(backup)),
                                            backup + " is not in the vault: "
                                                    + run.commands
                                                            .must("vault", "list")
                                                            .out());
                                }
                                return shown;
                            }));
            if (isThere && live.client.id.hasFiles()) {
                vaulted.computeIfAbsent(live.client.id, _ -> new LinkedHashSet<>())
                        .addAll(due);
            }
            for (Backup backup : last ? vaulted.getOrDefault(live.client.id, Set.of()) : Set.<Backup>of()) {
                run.check(live, "vault-alone", _ -> {
                    Path target = live.emptyScratchFolder();
                    run.commands
                            .withoutContext(
                                    "extract",
                                    live.idOf(backup) + ":" + live.source(),
                                    "--store",
                                    run.cluster.vault,
                                    "--target",
                                    target,
                                    run.cluster.passphrase())
                            .orFail();
                    live.requireData(target, Set.of(backup.data));
                });
            }
        }
    }

    /** Checks that DR's store alone gives the default backup by the present name, and refuses a bad one. */
    void bareStore(LiveClient live) throws Exception {
        run.cluster.awaitProtected();
        ClientModel client = live.client;
        run.check(
                live,
                "bare-store",
                _ -> Commands.retry(LAG, () -> {
                    Path target = live.emptyScratchFolder();
                    Commands.Result result = run.commands.withoutContext(
                            "extract",
                            live.latest(),
                            "--store",
                            run.cluster.launch.storeFolder(Site.DR.node),
                            "--target",
                            target,
                            run.cluster.passphrase());
                    if (client.isRestorable() || result.succeeded()) {
                        result.orFail();
                        live.requireData(target, client.latest().anyOf());
                    }
                    return null;
                }));
    }
}
