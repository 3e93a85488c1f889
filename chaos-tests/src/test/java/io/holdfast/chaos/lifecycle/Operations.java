package io.holdfast.chaos.lifecycle;

import static io.holdfast.chaos.lifecycle.Operation.disaster;
import static io.holdfast.chaos.lifecycle.Operation.onClient;
import static io.holdfast.chaos.lifecycle.Operation.onCluster;

import io.holdfast.chaos.lifecycle.Model.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Every operation: when it is possible, its effect on the model, and its commands. */
final class Operations {
    static final List<Operation> ALL = Stream.of(data(), restores(), protection(), clients(), keys(), sites())
            .flatMap(List::stream)
            .toList();

    /** The model does not say how other changes of two active sites are merged. */
    private static final Set<String> WHILE_BOTH_CLAIM_SERVICE =
            Set.of("write", "backup", "backup-all", "hold", "restore", "plan", "confirm", "retake", "return-dr");

    private Operations() {}

    static boolean isAllowed(Operation operation, Model model) {
        return !(model.is(Phase.CUT_OFF) || model.is(Phase.RETAKEN))
                || WHILE_BOTH_CLAIM_SERVICE.contains(operation.name());
    }

    static Operation named(String name) {
        return ALL.stream()
                .filter(operation -> operation.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'"
                        + name
                        + "' is no operation; choose from "
                        + ALL.stream().map(Operation::name).toList()));
    }

    private static List<Operation> data() {
        return List.of(
                onClient("write", 12, "add a file, row or block", ClientModel::isUp, client -> {
                    client.write();
                    return run -> run.live(client).write();
                }),
                onClient("backup", 12, "write, and back up", ClientModel::isUp, client -> {
                    client.write();
                    Backup backup = client.backUp();
                    return run -> run.live(client).writeAndBackUp(backup);
                }),
                onCluster("backup-all", 6, "back up every client that runs", _ -> true, model -> {
                    // Whether an unchanged dump confirms its machine depends on its bytes.
                    model.clients().stream()
                            .filter(client -> client.id.isDump() && !client.isConfirmed())
                            .forEach(ClientModel::write);
                    Map<ClientModel, Backup> backups = model.clients().stream()
                            .filter(ClientModel::isUp)
                            .collect(Collectors.toMap(client -> client, ClientModel::backUp));
                    return run -> run.forEach(backups.keySet(), "backup", live -> {
                        if (!live.client.isConfirmed()) {
                            live.write();
                        }
                        live.backUp(backups.get(live.client));
                    });
                }),
                onClient(
                        "encrypt",
                        4,
                        "encrypt the documents as ransomware does, and back up",
                        client -> client.isUp()
                                && client.id.hasFiles()
                                && !client.data().encrypted(),
                        client -> {
                            client.rewriteDocuments(true);
                            Backup backup = client.backUp();
                            return run -> run.live(client).writeAndBackUp(backup);
                        }),
                onClient(
                        "clean-up",
                        3,
                        "replace encrypted documents, back up, and mark that good",
                        client -> client.isUp()
                                && client.isConfirmed()
                                && client.data().encrypted(),
                        client -> {
                            client.rewriteDocuments(false);
                            Backup backup = client.backUp();
                            backup.goodMark = client.model.newFact();
                            return run -> {
                                run.live(client).writeAndBackUp(backup);
                                run.commands.must("mark", run.live(client).idOf(backup), "good", "--reason", "cleaned");
                            };
                        }),
                onClient(
                        "import",
                        2,
                        "import an old tar archive",
                        client -> client.exists() && client.id.hasFiles(),
                        client -> {
                            Backup backup = client.importArchive();
                            return run -> run.live(client).importArchive(backup);
                        }),
                onClient(
                        "extract",
                        4,
                        "read the newest backup from DR's bare store",
                        client -> client.exists() && client.id.hasFiles() && client.model.inSync(),
                        client -> run -> run.checks.bareStore(run.live(client))));
    }

    private static List<Operation> restores() {
        return List.of(
                onClient(
                        "roll-back",
                        9,
                        "write, and restore the newest backup exactly over that",
                        Operations::canRollBack,
                        client -> rollBack(client, true)),
                onClient(
                        "give-up",
                        1,
                        "the same with --no-undo",
                        Operations::canRollBack,
                        client -> rollBack(client, false)),
                onClient(
                        "undo",
                        8,
                        "take back the client's last restore, plan or undo",
                        ClientModel::canUndo,
                        client -> {
                            client.undo();
                            return run -> run.live(client).undo();
                        }));
    }

    private static Operation.Action rollBack(ClientModel client, boolean withUndo) {
        Backup before = client.newest().orElseThrow();
        client.write();
        Data written = client.data();
        client.rollBack(before, withUndo);
        return run -> run.live(client).rollBack(written, before, withUndo);
    }

    private static boolean canRollBack(ClientModel client) {
        return client.isUp() && client.id.rollsBack() && client.isConfirmed() && client.isRestorable();
    }

    private static List<Operation> protection() {
        return List.of(
                onBackup(
                        "mark-bad",
                        3,
                        "mark the newest backup bad",
                        (client, backup) -> client.newest().equals(Optional.of(backup))
                                && backup.badMark == null
                                && backup.goodMark == null,
                        (client, backup) -> {
                            backup.badMark = client.model.newFact();
                            return run ->
                                    run.commands.must("mark", run.live(client).idOf(backup), "bad");
                        }),
                onBackup(
                        "hold",
                        5,
                        "place a legal hold on the newest backup without one",
                        (_, backup) -> backup.hold == null,
                        (client, backup) -> {
                            backup.hold = client.model.newFact();
                            return run -> run.commands.must(
                                    "hold",
                                    "add",
                                    "--piece",
                                    run.live(client).idOf(backup),
                                    "--reason",
                                    LiveCluster.HOLD_REASON);
                        }),
                onBackup(
                        "release",
                        1,
                        "release a hold",
                        (client, backup) -> client.model.inSync() && backup.hold != null,
                        (client, backup) -> {
                            backup.hold = null;
                            return run -> run.commands.must(
                                    "hold",
                                    "release",
                                    run.cluster.holds().get(run.live(client).idOf(backup)),
                                    "--yes");
                        }),
                onBackup(
                        "expire",
                        2,
                        "expire a backup other than the newest",
                        (client, backup) -> client.model.inSync()
                                && !client.wasAttacked()
                                && !client.newest().equals(Optional.of(backup))
                                && backup.hold == null
                                && !backup.late
                                && !client.mayBeLeftBehind(backup)
                                && client.model.lock == null,
                        (client, backup) -> {
                            backup.expired = true;
                            return run ->
                                    run.commands.must("expire", run.live(client).idOf(backup), "--yes");
                        }),
                onCluster("lock", 1, "lock all later backups", model -> model.lock == null, model -> {
                    model.lock = model.newFact();
                    return run -> run.commands.must("policy", "set", LiveCluster.POLICY, "--lock", "P30D", "--yes");
                }),
                onCluster("collect", 2, "collect garbage", Model::inSync, _ -> run -> run.commands.eventually("gc")));
    }

    private static List<Operation> clients() {
        return List.of(
                onClient(
                        "add",
                        4,
                        "add a client that the active site does not know, and back it up",
                        client -> !client.exists() && (client.model.is(Phase.NORMAL) || client.id == Client.SHOP),
                        client -> {
                            client.add();
                            Backup backup = client.backUp();
                            return run -> {
                                run.live(client).add();
                                run.live(client).writeAndBackUp(backup);
                            };
                        }),
                onClient(
                        "rename",
                        2,
                        "rename the client",
                        client -> client.exists()
                                && !client.id.isContinuous()
                                && !client.hasTestedPlan()
                                && !client.model.is(Phase.SPLIT),
                        client -> {
                            String name = client.id + "-" + client.model.nextNumber();
                            return run -> run.live(client).rename(name);
                        }),
                onClient(
                        "exclude",
                        3,
                        "change a setting that affects no data",
                        client -> client.exists() && client.id.hasFiles(),
                        client -> {
                            String pattern = "*.tmp" + client.model.nextNumber();
                            return run -> run.commands.must(
                                    "client", "set", run.live(client).name(), "--exclude", pattern, "--yes");
                        }),
                onClient("off", 2, "stop the agent", client -> client.isUp() && !client.id.hasStandIn(), client -> {
                    client.running = false;
                    return run -> run.live(client).stopAgent(Site.LOCAL);
                }),
                onClient("on", 6, "start the agent again", client -> client.exists() && !client.running, client -> {
                    client.running = true;
                    return run -> run.live(client).startAgent(Site.LOCAL);
                }),
                onClient(
                        "restore",
                        14,
                        "restore in place on a machine that has taken over, and back up",
                        client -> awaitsConfirmation(client) && client.isRestorable(),
                        client -> {
                            client.restoreInPlace();
                            Backup backup = client.backUp();
                            return run -> {
                                run.live(client).restoreInPlace();
                                run.live(client).backUp(backup);
                            };
                        }),
                onClient(
                        "warm",
                        5,
                        "write, back up, and let the stand-in follow that far",
                        client -> client.isUp()
                                && client.id.hasStandIn()
                                && !client.id.isDump()
                                && client.isConfirmed()
                                && !client.wasAttacked()
                                && client.model.is(Phase.NORMAL),
                        client -> {
                            client.write();
                            // The second backup is checked for ransomware even after a change of
                            // keys.
                            List<Backup> backups = List.of(client.backUp(), client.backUp());
                            client.warmStandIn();
                            return run -> {
                                run.live(client).write();
                                for (Backup backup : backups) {
                                    run.live(client).backUp(backup);
                                }
                                run.awaitStored();
                                new LiveStandIn(run.live(client), run.cluster).warm();
                            };
                        }),
                // Never drawn: Sequences puts it where a run follows.
                onClient("test", 0, "test the plan that a later 'plan' runs", ClientModel::canTestPlan, client -> {
                    client.testPlan();
                    return run -> new LivePlan(run).test(run.live(client));
                }),
                onClient(
                        "plan",
                        13,
                        "recover a machine that has taken over by a plan",
                        client -> client.exists()
                                && !client.isConfirmed()
                                && client.isRestorable()
                                && !client.hasForeignWrites()
                                && !client.model.is(Phase.SPLIT),
                        client -> {
                            boolean stops = client.isStoppedByLateBackup(client.machine());
                            boolean isTested = client.isTested();
                            client.recoverByPlan();
                            Backup backup = client.backUp();
                            return run -> new LivePlan(run).recover(run.live(client), stops, isTested, backup);
                        }),
                onClient(
                        "confirm",
                        2,
                        "confirm a machine that has taken over, and back up",
                        Operations::awaitsConfirmation,
                        client -> {
                            client.confirm();
                            Backup backup = client.backUp();
                            return run -> {
                                run.commands.must(
                                        "client", "confirm", run.live(client).name(), "--no-backup");
                                run.live(client).backUp(backup);
                            };
                        }));
    }

    private static List<Operation> keys() {
        return List.of(
                onClient(
                        "enrol",
                        3,
                        "reinstall the machine, and enrol it again",
                        client -> client.isUp() && !client.id.hasStandIn() && !client.model.is(Phase.SPLIT),
                        client -> {
                            client.changeKeys();
                            return run -> run.live(client).reinstall();
                        }),
                onClient(
                        "private",
                        3,
                        "move the client to a dedup domain of its own",
                        client -> client.exists() && !client.privateDomain,
                        client -> {
                            client.privateDomain = true;
                            client.changeKeys();
                            return run -> run.cluster.changeKeys(
                                    "client", "set", run.live(client).name(), "--private", "--yes");
                        }),
                onCluster(
                        "passwd",
                        1,
                        "change the passphrase",
                        _ -> true,
                        _ -> run -> run.cluster.changePassphrase("key", "passwd")),
                onCluster("rotate", 4, "rotate the keys, with --keep-ca while a site is away", _ -> true, model -> {
                    model.clients().forEach(ClientModel::changeKeys);
                    // If only the lost site knows this client, it follows at the return.
                    model.client(Client.SHOP).changeKeys();
                    return run -> run.cluster.rotateKeys();
                }));
    }

    private static List<Operation> sites() {
        return List.of(
                // A laptop that is off while all nodes move must be given their addresses by hand.
                onCluster(
                        "move",
                        1,
                        "give the passive node another address",
                        model -> model.inSync()
                                && model.clients().stream().allMatch(client -> client.running || !client.id.roams()),
                        model -> {
                            model.nodeMoved = true;
                            return run -> run.cluster.move(model.active().other());
                        }),
                onCluster(
                        "split",
                        18,
                        "stop DR, so that only local learns of the next steps",
                        model -> model.is(Phase.NORMAL),
                        model -> split(model, Phase.SPLIT)),
                onCluster("heal", 2, "end a split without a failover", model -> model.is(Phase.SPLIT), model -> {
                    model.enter(Phase.NORMAL);
                    return run -> run.cluster.rejoin(Site.DR);
                }),
                disaster(
                        "failover",
                        10,
                        "lose local with the clients that have stand-ins, and fail over",
                        model -> model.is(Phase.NORMAL) || model.is(Phase.SPLIT),
                        Phase.FAILED_OVER,
                        run -> failOver(run, Site.DR)),
                disaster(
                        "return",
                        15,
                        "start local again, apply its changes, and sign the report",
                        model -> model.is(Phase.FAILED_OVER),
                        Phase.RETURNED,
                        run -> takeBack(run, Site.LOCAL)),
                onCluster(
                        "cut-off",
                        11,
                        "stop local while DR is active, so that only DR learns of the next steps",
                        model -> model.is(Phase.RETURNED),
                        model -> split(model, Phase.CUT_OFF)),
                disaster(
                        "retake",
                        14,
                        "lose DR, and force local, which was cut off, to be active as well",
                        model -> model.is(Phase.CUT_OFF),
                        Phase.RETAKEN,
                        run -> failOver(run, Site.LOCAL)),
                disaster(
                        "return-dr",
                        14,
                        "start DR again, apply its changes, and sign the report",
                        model -> model.is(Phase.RETAKEN),
                        Phase.NORMAL,
                        run -> takeBack(run, Site.DR)),
                new Operation(
                        "home",
                        36,
                        "move the clients that work at DR to local by a plan",
                        Operation.Scope.DISASTER,
                        (model, _) -> model.is(Phase.RETURNED)
                                && model.clients().stream().anyMatch(Operations::canMoveHome),
                        (model, _) -> moveHome(model)),
                disaster(
                        "failback",
                        12,
                        "switch over to local",
                        model -> model.is(Phase.RETURNED),
                        Phase.NORMAL,
                        run -> {
                            run.forEachWithStandIn(LiveClient::switchMachine);
                            run.cluster.failBack();
                        }),
                disaster(
                        "recover",
                        2,
                        "lose both nodes, and recover them from DR's store",
                        model -> model.is(Phase.NORMAL),
                        Phase.NORMAL,
                        run -> run.cluster.recover(false)),
                disaster(
                        "recover-old",
                        2,
                        "recover with the MBR and passphrase of the first day",
                        model -> model.is(Phase.NORMAL) && !model.nodeMoved,
                        Phase.NORMAL,
                        run -> run.cluster.recover(true)));
    }

    private static Operation.Action split(Model model, Phase phase) {
        model.enter(phase);
        return run -> {
            run.awaitStored();
            run.cluster.split(model.active().other());
        };
    }

    private static void failOver(LifecycleRun run, Site to) throws Exception {
        run.forEachWithStandIn(live -> live.stopAgent(to.other()));
        run.cluster.stop(to.other());
        run.forEachWithStandIn(LiveClient::switchMachine);
        run.cluster.failOver(to);
    }

    private static void takeBack(LifecycleRun run, Site lost) throws Exception {
        run.forEachWithStandIn(live -> live.returnMachine(lost));
        run.cluster.rejoin(lost);
        run.cluster.reconcile();
    }

    private static boolean canMoveHome(ClientModel client) {
        return client.id.hasStandIn()
                && client.isConfirmed()
                && client.isRestorable()
                && !client.data().encrypted();
    }

    /** Each stand-in first takes a write that only the move's last backup saves. */
    private static Operation.Action moveHome(Model model) {
        List<ClientModel> moving =
                model.clients().stream().filter(Operations::canMoveHome).toList();
        moving.forEach(ClientModel::write);
        Map<ClientModel, Backup> last =
                moving.stream().collect(Collectors.toMap(client -> client, ClientModel::backUp));
        model.enter(Phase.NORMAL);
        List<LivePlan.Move> moves = new ArrayList<>();
        for (ClientModel client : moving) {
            boolean stops = client.isStoppedByLateBackup(Site.LOCAL);
            client.recoverByPlan();
            client.forgetRestore();
            moves.add(new LivePlan.Move(client, stops, last.get(client), client.backUp()));
        }
        return run -> new LivePlan(run).moveHome(moves);
    }

    private static boolean awaitsConfirmation(ClientModel client) {
        return client.isUp() && !client.isConfirmed() && !client.model.is(Phase.SPLIT);
    }

    /** An operation on the newest of a client's kept backups that fits. */
    private static Operation onBackup(
            String name,
            int weight,
            String description,
            BiPredicate<ClientModel, Backup> fits,
            BiFunction<ClientModel, Backup, Operation.Action> effect) {
        Function<ClientModel, Optional<Backup>> target = client -> client.kept().reversed().stream()
                .filter(backup -> !backup.nameless && fits.test(client, backup))
                .findFirst();
        return onClient(
                name,
                weight,
                description,
                client -> target.apply(client).isPresent(),
                client -> effect.apply(client, target.apply(client).orElseThrow()));
    }
}
