package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A single store becomes a pool, loses a member, goes through a disaster and comes home; every backup is restored byte for byte. */
class PoolIT {
    private static final long BIG = 12_000_000;

    private static void impatient(ProgramLauncher launch, String node) throws IOException {
        Files.writeString(
                launch.storeFolder(node).resolve("../../node.yml").normalize(), """
                collection:
                  graceSeconds: 3
                  everySeconds: 2
                  undeleteSeconds: 0
                  sessionSeconds: 10
                """, StandardOpenOption.APPEND);
    }

    private static void add(SmallCluster c, String node, String site, String host) throws Exception {
        c.await(
                () -> c.holdfast.execute(
                        "node",
                        "add",
                        node,
                        "--role",
                        "storage",
                        "--site",
                        site,
                        "--host",
                        host,
                        "--folder",
                        "--passphrase-file",
                        c.passphrase.toString()),
                said -> said.exit() == 0);
        impatient(c.launch, node);
        c.launch.startServer(node);
    }

    private static void members(SmallCluster c, String nodes) {
        c.says(0, "device", "set", "pool", "--storages", nodes);
        c.says(0, "storage", "pool", "--wait", "300");
    }

    private static long bytes(StatusView status, String host) {
        return status.stores().stream()
                .filter(store -> store.endpoint().startsWith(host + ":"))
                .mapToLong(StatusView.Store::packBytes)
                .sum();
    }

    /** Waits until exactly these hosts are in their pools' grids. */
    private static void awaitGrid(SmallCluster c, String... hosts) throws Exception {
        c.awaitStatus(s -> s.stores().stream()
                .filter(store -> Boolean.TRUE.equals(store.inGrid()))
                .map(store -> Endpoint.parse(store.endpoint()).host())
                .collect(Collectors.toSet())
                .equals(Set.of(hosts)));
    }

    private record Backup(UUID piece, TreeDigest tree) {}

    private static Backup backup(SmallCluster c, int seed) throws Exception {
        TreeMutator.writeRandom(c.source.resolve("big"), BIG, 1000 + seed);
        return new Backup(c.backup(), TreeDigest.of(c.source));
    }

    private static void awaitProtected(SmallCluster c) throws Exception {
        c.awaitStatus(s -> s.unprotectedPieces() == 0
                && s.needs().stream().noneMatch(need -> need.kind().equals("damage")));
    }

    private static void restores(SmallCluster c, String name, Backup... backups) throws Exception {
        for (Backup backup : backups) {
            c.restoresTo(backup.piece(), backup.tree(), name + "-" + backup.piece());
        }
    }

    @Test
    void aFileCannotNameAMemberThatDoesNotExist() throws Exception {
        try (SmallCluster c = SmallCluster.oneSite()) {
            String settings = c.says(0, "export");
            Path file = c.folder.resolve("pool.yaml");
            Files.writeString(file, settings.replace("  backup-media:\n", "  backup-media:\n    storages: l1,l9\n"));

            var said = c.holdfast.execute("apply", "-f", file.toString(), "--yes");

            assertThat(said.exit()).as(said.out()).isEqualTo(3);
            assertThat(said.err()).contains("there is no node l9");
            assertThat(c.says(0, "export")).isEqualTo(settings);
        }
    }

    @Test
    void aStoreBecomesAPoolThatLosesAMemberAndItsSite() throws Exception {
        try (SmallCluster c = new SmallCluster(
                launch -> {
                    impatient(launch, "l1");
                    impatient(launch, "d1");
                },
                "l5")) {
            add(c, "l4", "local", c.local(48));
            add(c, "l5", "local", c.local(49));
            Backup alone = backup(c, 1);
            long before = bytes(c.holdfast.status(), c.local(44));

            // Its shares move, and go from where they were.
            assertThat(c.holdfast
                            .execute("device", "set", "backup-media", "--storages", "l1,l9")
                            .err())
                    .contains("there is no node l9");
            c.says(0, "device", "add", "pool", "--storages", "l1,l4,l5");
            assertThat(c.says(0, "storage", "pool", "--wait", "300")).contains("steady", "l4", "l5");
            c.awaitStatus(s -> bytes(s, c.local(44)) < before * 8 / 10 && bytes(s, c.local(48)) > before / 20);
            awaitGrid(c, c.local(44), c.local(48), c.local(49));
            assertThat(c.says(0, "storage", "pool", "--json")).contains("\"inGrid\"", "\"tasks\"");
            Backup pooled = backup(c, 2);
            awaitProtected(c);
            restores(c, "pool", alone, pooled);
            ClusterShell.run(
                    c,
                    0,
                    "holdfast extract crit --target bare --passphrase-file passphrase --store=cluster/nodes/{l1,l4,l5}/data/store; diff -r source bare");
            assertThat(c.says(0, "ls", pooled.piece().toString(), "-r")).contains("big");
            assertThat(c.says(0, "find", "big")).contains("big");
            c.says(0, "verify");
            c.says(0, "gc", "--dry-run");

            // One member is lost: backups and restores go on, and the others take its share.
            c.processes.kill(List.of("l5"));
            Backup without = backup(c, 3);
            restores(c, "without", pooled, without);
            awaitGrid(c, c.local(44), c.local(48));
            new Runbook("lost-member.md", new HashMap<>(Map.of("86400", "300")), new RunbookMachines(c)).follow();
            add(c, "d4", "dr", c.dr(8));
            members(c, "l1,l4,d1,d4");
            awaitGrid(c, c.local(44), c.local(48), c.dr(4), c.dr(8));
            Backup both = backup(c, 4);
            awaitProtected(c);
            c.says(0, "verify");
            assertThat(c.holdfast.rehearse().problems()).isEmpty();

            // What expires goes from every member.
            long held = c.holdfast.status().stores().stream()
                    .mapToLong(StatusView.Store::packBytes)
                    .sum();
            c.holdfast.expire(pooled.piece());
            c.await(c.holdfast::gcStatus, gc -> gc.expired() == 0);
            c.awaitStatus(s ->
                    s.stores().stream().mapToLong(StatusView.Store::packBytes).sum() < held - 2 * BIG * 9 / 10);

            // The pool of the other site serves, and gives back what was made there.
            c.processes.kill(List.of("l1", "l4"));
            c.await(c.holdfast::failover, _ -> true);
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.activeSite().equals("dr"));
            restores(c, "at-dr", alone, without, both);
            Backup atDr = backup(c, 5);
            c.launch.startServer("l1");
            c.launch.startServer("l4");
            c.await(() -> c.holdfast.execute("switchover", "--to", "local", "--yes"), said -> said.exit() == 0);
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.activeSite().equals("local"));

            // The storage that gave the pool its address leaves it.
            members(c, "l4");
            awaitGrid(c, c.dr(4), c.dr(8));
            c.processes.kill(List.of("d1", "d4"));
            restores(c, "home", alone, atDr, backup(c, 6));
        }
    }
}
