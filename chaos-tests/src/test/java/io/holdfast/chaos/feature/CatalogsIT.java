package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.chaos.kit.EmbeddedLauncher;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.InProcessCli;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two catalogs at local, one of them on MariaDB, and one at DR: through silence, a move, a disaster and the way home. */
@Tag("gate")
class CatalogsIT {
    private static final String SE_HOST = "127.61.1.46";
    private static final List<String> LOCAL = List.of("l1", "l2", "l3");

    @TempDir
    Path folder;

    private ClusterProcesses processes;
    private ProgramLauncher launch;
    private TestCliDriver holdfast;
    private Path passphrase;

    @Test
    void clientsOfSeveralCatalogsAreOneCluster() throws Exception {

        try (ClusterProcesses started = new ClusterProcesses(folder.resolve("logs"), () -> {})) {
            processes = started;
            begin();
            UUID ofWeb = backup("web");
            UUID ofDb = backup("db");
            assertThat(origins()).containsOnly(Map.entry(ofWeb, "main"), Map.entry(ofDb, "se"));
            awaitListed(1, 1, 2);

            whileOneIsSilent(ofDb);
            onMariaDb();

            assertThat(says(0, "client", "set", "web", "--catalog", "se")).contains("stay in their catalog");
            UUID moved = backup("web");
            assertThat(origins()).containsEntry(ofWeb, "main").containsEntry(moved, "se");
            awaitListed(2, 2, 4);
            says(3, "catalog", "remove", "se", "--yes");

            throughDr();
            assertThat(says(0, "catalog", "list")).containsPattern("se +l2 +" + SE_HOST + ":9873 +2 +4 +answers");
            restores("db", "web", "at-home");
        }
    }

    /** Three nodes at local and a quorum of DR; a catalog is added while they run. */
    private void begin() throws Exception {
        Path cluster = folder.resolve("cluster");
        passphrase = Files.writeString(folder.resolve("passphrase"), "correct horse battery staple\n");
        launch = new EmbeddedLauncher(processes, cluster);
        holdfast = new TestCliDriver(new InProcessCli(), _ -> {}, cluster);
        holdfast.init(
                "p2",
                passphrase,
                "--local",
                "127.61.1.44," + SE_HOST + ",127.61.1.47",
                "--device",
                "127.61.1.45",
                "--dr",
                "127.61.2.4,127.61.2.5,127.61.2.6");
        for (String node : List.of("l1", "l2", "l3", "d1", "d2", "d3")) {
            // On a busy machine they would elect again and again.
            Files.writeString(
                    new ProgramCommandLines(cluster).serverConfig(node),
                    "raft:\n  electionMinMillis: 4000\n  electionMaxMillis: 6000\n",
                    StandardOpenOption.APPEND);
        }
        for (String node : List.of("l1", "l2", "l3", "d1", "d2")) {
            launch.startServer(node);
        }
        await(() -> holdfast.status().replication().equals("SYNC"));

        assertThat(holdfast.execute("catalog", "add", "nw", "--node", "l1").err())
                .contains("catalog 'main' is served at");
        says(2, "catalog", "add", "nw", "--node", "d1");
        says(0, "catalog", "add", "se", "--node", "l2");

        holdfast.addClient("web", source("web"), "--address", "127.61.1.22:3456");
        holdfast.addClient(
                "db",
                source("db"),
                "--address",
                "127.61.1.23:3456",
                "--dr-address",
                "127.61.2.23:3456",
                "--catalog",
                "se");
        for (String agent : List.of("web-local", "db-local", "db-dr")) {
            launch.startAgent(agent);
        }
    }

    private void whileOneIsSilent(UUID ofDb) throws Exception {
        processes.kill(List.of("l2"));
        await(() -> holdfast.status().members().stream().anyMatch(m -> m.leader() && m.reachable()));
        CliDriver.Result listed = holdfast.execute("backups");
        assertThat(listed.exit()).as(listed.err()).isEqualTo(6);
        assertThat(listed.out()).contains(ofDb.toString());
        assertThat(listed.err()).contains("Catalog se at " + SE_HOST, "site dr");
        assertThat(says(0, "catalog", "list")).containsPattern("se .*NO ANSWER");
        var _ = backup("web");
        restores("db", "web", "while-silent");
        var _ = holdfast.runGc();
        assertThat(holdfast.pieces()).hasSize(3).allMatch(piece -> piece.state().equals("NORMAL"));
    }

    /** Node l2 is down: its catalog moves into MariaDB, as the page about that says. */
    private void onMariaDb() throws Exception {
        String url = CatalogMariaDb.start(processes, folder, SE_HOST, "secret");
        Path password = Files.writeString(folder.resolve("password"), "secret\n");
        Files.setPosixFilePermissions(password, PosixFilePermissions.fromString("rw-------"));
        Path config = new ProgramCommandLines(folder.resolve("cluster")).serverConfig("l2");
        StringWriter said = new StringWriter();
        PrintWriter both = new PrintWriter(said, true);
        int exit = new InProcessCli()
                .run(
                        both,
                        both,
                        "catalog",
                        "move",
                        "--config",
                        config.toString(),
                        "--to",
                        url,
                        "--password-file",
                        password.toString());
        assertThat(exit).as("%s", said).isZero();
        assertThat(config).content().contains("database: mariadb");
        launch.startServer("l2");
        awaitListed(2, 1, 3);
    }

    /** DR has all in one; what it backs up meanwhile goes home into the catalog of its client alone. */
    private void throughDr() throws Exception {
        await(() -> holdfast.status().unprotectedPieces() == 0
                && holdfast.status().replication().equals("SYNC"));
        processes.kill(LOCAL);
        var _ = holdfast.failover();
        launch.startServer("d3"); // a switchover needs every node of the site that it leaves
        assertThat(holdfast.pieces()).hasSize(4);
        restores("web", "db", "at-dr");
        UUID atDr = backup("db");
        for (String node : LOCAL) {
            launch.startServer(node);
        }
        // The client's original machine has survived, and was backed up too.
        awaitListed(2, 4, 6);
        await(() -> holdfast.reconcileReport().state().equals("DONE"));
        await(() -> holdfast.status().members().stream().allMatch(m -> m.reachable() && m.appliedIndex() > 0));
        var _ = holdfast.switchover("local");
        await(() -> holdfast.status().site().equals("local")
                && holdfast.execute("backups").exit() == 0);
        assertThat(origins()).hasSize(6).containsEntry(atDr, "se");
    }

    private Path source(String client) throws Exception {
        Path source = Files.createDirectories(folder.resolve(client));
        Files.writeString(source.resolve("whose"), client);
        return source;
    }

    private UUID backup(String client) throws Exception {
        JobView job = holdfast.backup(client, false);
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        return job.piece();
    }

    /** The newest backup of one client, onto another. */
    private void restores(String of, String onto, String name) throws Exception {
        Path target = folder.resolve(name);
        says(0, "restore", of, "--to", onto, "--target", target.toString(), "--passphrase-file", passphrase.toString());
        assertThat(target.resolve("whose")).hasContent(of);
    }

    private Map<UUID, String> origins() throws Exception {
        return holdfast.pieces().stream().collect(Collectors.toMap(PieceView::piece, PieceView::originCatalog));
    }

    private void awaitListed(long inMain, long inSe, long atDr) throws Exception {
        Set<String> wanted = Set.of("main local " + inMain, "se local " + inSe, "main dr " + atDr, "se dr " + atDr);
        await(() -> holdfast.status().catalogs().stream()
                .map(c -> c.name() + " " + c.site() + " " + c.pieces())
                .collect(Collectors.toSet())
                .equals(wanted));
    }

    private String says(int exit, String... args) {
        CliDriver.Result said = holdfast.execute(args);
        assertThat(said.exit()).as(String.join(" ", args) + ": " + said.err()).isEqualTo(exit);
        return said.out();
    }

    private void await(Callable<Boolean> wish) {
        ClusterWaits.until(
                Duration.ofMinutes(6),
                wish,
                met -> met,
                () -> holdfast.execute("status")
                        + processes.names().stream()
                                .map(name -> "\n-- " + name + "\n" + String.join("\n", processes.logTail(name, 15)))
                                .collect(Collectors.joining()));
    }
}
