package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.cluster.ClusterBackend;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Release;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster that an earlier release has made and filled comes to this one, a machine at a time. Each
 * version leads the other, and every backup is restored at every stage. Run it by {@code
 * ops/packaging/with-old-release}.
 */
@Tag("packaged")
class RollingUpgradeIT {
    private static final String NEW = Release.CURRENT.toString();

    /** A second client with the source of the first, so that it sends chunks which the store has. */
    private static final String TWIN = "twin";

    private static final int NEW_BYTES = 2_000_000;

    private final Path old = Path.of(oldRelease());
    private String oldVersion;
    private int twinBackups;

    @BeforeEach
    void askOldVersion() throws Exception {
        oldVersion = runOld("--version")
                .lines()
                .filter(line -> line.startsWith("holdfast "))
                .findFirst()
                .orElseThrow()
                .substring("holdfast ".length());
        assertThat(Release.parse(oldVersion).orElseThrow())
                .isGreaterThanOrEqualTo(Release.OLDEST_PEER)
                .isLessThan(Release.CURRENT);
    }

    private static String oldRelease() {
        String old = System.getenv("HOLDFAST_OLD");
        assertThat(old)
                .as("HOLDFAST_OLD, as ops/packaging/with-old-release sets it")
                .isNotNull();
        return old;
    }

    @Test
    void twoVersionsShareAClusterAndLoseNothing() throws Exception {
        try (ScenarioCluster fixture = ScenarioCluster.startWith(old, "p2-small")) {
            TestCliDriver oldCommand = fixture.commandsOf(old);
            addTwin(fixture, oldCommand);
            assertCheck(fixture, "d1", oldVersion, oldVersion);

            fixture.backend.kill(List.of("d1"));
            Result refused = fixture.await("a refusal", () -> check(fixture), s -> s.exit() == ExitCode.REFUSED);
            assertThat(refused.out()).contains("Node d1 does not answer");
            fixture.backend.start(List.of("d1"));
            fixture.allIsWell("local");
            assertCheck(fixture, "l1", NEW, oldVersion);

            // A node that has just started replicates before its API answers.
            fixture.await(
                    "the API of d1",
                    fixture.holdfast.restrictedTo("d1")::status,
                    status -> status.node().equals("d1"));

            // Local is lost half way, and returns as old as it was.
            fixture.backend.kill(List.of("l1"));
            fixture.holdfast.failover();
            fixture.backend.startInstead(
                    "l1", ScenarioCluster.ofRelease(old, "server", fixture.programs.serverConfig("l1")));
            fixture.allIsWell("dr");
            // The new node ships to the old one, which restores that backup once it leads again.
            backUpNewData(fixture);
            UUID shippedToOld = backUpTwin(fixture);
            TreeDigest source = TreeDigest.of(fixture.source);
            fixture.goHome();
            fixture.assertRestores(shippedToOld, source, TWIN);
            assertCheck(fixture, "l1", NEW, oldVersion);

            addFilesPackageOfOldRelease(fixture, oldCommand);
            for (String machine : List.of("l1", ScenarioCluster.LOCAL_AGENT)) {
                fixture.backend.kill(List.of(machine));
                fixture.backend.start(List.of(machine));
                fixture.awaitListening(ScenarioCluster.LOCAL_AGENT);
                fixture.allIsWell("local");
            }
            assertCheck(fixture, "", NEW, NEW);
            assertNewestBackupIsBy(fixture, "files 9.0");
            fixture.holdfast.runEchoed("method", "remove", "files", "--yes");
            fixture.holdfast.runEchoed("method", "push", ScenarioCluster.CLIENT);
            fixture.allIsWell("local");
            assertNewestBackupIsBy(fixture, "files " + NEW);
            for (String node : fixture.profile.servers()) {
                assertThat(fixture.backend.exits(node))
                        .as("crashes of %s", node)
                        .isEmpty();
            }
        }
    }

    /** Both releases share one grid at every step. */
    @Test
    void aPoolIsUpgradedOneMemberAtATime() throws Exception {
        try (ScenarioCluster fixture = ScenarioCluster.startWith(old, "p2-small")) {
            TestCliDriver oldCommand = fixture.commandsOf(old);
            for (int n = 4; n <= 5; n++) {
                String node = "l" + n;
                String host = "10.10.11." + (50 + n);
                fixture.awaitWell("local");
                oldCommand.addStorageNode(node, host, fixture.folder.resolve("passphrase"));
                fixture.backend.add(new ClusterBackend.Machine(
                        node, List.of(host), fixture.programs.dataFolder(node), fixture.programs.server(node)));
                fixture.backend.startInstead(
                        node, ScenarioCluster.ofRelease(old, "server", fixture.programs.serverConfig(node)));
            }
            setMembers(fixture, oldCommand, "l1", "l4", "l5");
            List<UUID> backups = new ArrayList<>(List.of(backUpToAllMembers(fixture, 0)));

            for (String node : List.of("d1", "l4", "l5", "l1")) {
                assertThat(plan(fixture).path("next").asText()).isEqualTo(node);
                fixture.backend.kill(List.of(node));
                fixture.backend.start(List.of(node));
                fixture.awaitStatus(
                        node + " to run " + NEW,
                        s -> s.members().stream().anyMatch(m -> m.node().equals(node) && NEW.equals(m.version())));
                awaitWholeGrid(fixture);
                assertPoolServes(fixture, backups);
            }
            assertThat(plan(fixture).path("next").asText()).isEmpty();

            setMembers(fixture, fixture.holdfast, "l1", "l4");
            assertPoolServes(fixture, backups);
            for (String node : List.of("d1", "l1", "l4", "l5")) {
                assertThat(fixture.backend.exits(node))
                        .as("crashes of %s", node)
                        .isEmpty();
            }
        }
    }

    private static void awaitWholeGrid(ScenarioCluster fixture) throws Exception {
        fixture.awaitStatus(
                "all members in the grid",
                s -> s.stores().stream()
                                .filter(store -> Boolean.TRUE.equals(store.inGrid()))
                                .count()
                        == 3);
    }

    private static void setMembers(ScenarioCluster fixture, TestCliDriver command, String... nodes) throws Exception {
        command.setStorages(List.of(nodes));
        fixture.await(
                "a steady pool",
                fixture.holdfast::pools,
                pools -> pools.stream().anyMatch(pool -> pool.isSteadyWith(Set.of(nodes))));
    }

    /** Of so many new chunks that each member gets some. */
    private static UUID backUpToAllMembers(ScenarioCluster fixture, int seed) throws Exception {
        for (int i = 0; i < 30; i++) {
            TreeMutator.writeRandom(fixture.source.resolve("spread-" + i), 300_000, 7000 + 100 * seed + i);
        }
        return fixture.protect(fixture.backUp());
    }

    /** Makes a backup, restores it and the one from before the upgrade, and verifies every store. */
    private static void assertPoolServes(ScenarioCluster fixture, List<UUID> backups) throws Exception {
        fixture.awaitWell("local");
        backups.add(backUpToAllMembers(fixture, backups.size()));
        // First, because a restore would repair what it finds missing.
        Result verified = fixture.holdfast.execute("verify");
        assertThat(verified.exit()).as(verified.out() + verified.err()).isEqualTo(ExitCode.DONE);
        fixture.assertRestores(backups.getFirst());
        fixture.assertRestores(backups.getLast());
    }

    private void addTwin(ScenarioCluster fixture, TestCliDriver oldCommand) throws Exception {
        oldCommand.addClient(TWIN, fixture.source, "--address", "10.10.11.23:3456", "--dr-address", "10.50.4.23:3456");
        for (var agent :
                Map.of("twin-local", "10.10.11.23", "twin-dr", "10.50.4.23").entrySet()) {
            String name = agent.getKey();
            fixture.agent(name, name, agent.getValue());
            fixture.backend.startInstead(
                    name, ScenarioCluster.ofRelease(old, "agent", fixture.programs.agentConfig(name)));
            fixture.awaitListening(name);
        }
    }

    private void backUpNewData(ScenarioCluster fixture) throws Exception {
        TreeMutator.writeRandom(fixture.source.resolve("for-both"), NEW_BYTES, 5000 + twinBackups);
        fixture.protect(fixture.backUp());
    }

    private UUID backUpTwin(ScenarioCluster fixture) throws Exception {
        twinBackups++;
        JobView job = fixture.ended(fixture.holdfast.startBackup(TWIN).id());
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        return fixture.protect(job.piece());
    }

    /** A vendor's package {@code files}, compiled against the old agent and signed by the old command. */
    private void addFilesPackageOfOldRelease(ScenarioCluster fixture, TestCliDriver oldCommand) throws Exception {
        Path folder = Files.createDirectory(fixture.folder.resolve("files"));
        try (DirectoryStream<Path> jars =
                Files.newDirectoryStream(old.resolve("cluster-node/target/dist/lib"), "methods-*.jar")) {
            Files.copy(jars.iterator().next(), folder.resolve("files.jar"));
        }
        Files.writeString(folder.resolve("method.json"), """
                {"name": "files", "version": "9.0", "vendor": "acme", "platforms": ["linux-x64", "linux-arm64"],
                 "class": "io.holdfast.agent.files.VolumeMethod", "agent": "%s"}
                """.formatted(oldVersion));
        String key = fixture.folder.resolve("acme").toString();
        String zip = folder + ".zip";
        runOld("method", "keygen", "acme", "--dir", fixture.folder.toString());
        runOld("method", "sign", folder.toString(), "--key", key + ".key", "--out", zip);
        oldCommand.runEchoed("method", "trust", key + ".pem");
        oldCommand.runEchoed("method", "add", zip, "--percent", "100");
        oldCommand.runEchoed("method", "push", ScenarioCluster.CLIENT);
    }

    /** For commands of the old release that take no context. */
    private String runOld(String... args) throws Exception {
        ProcessBuilder command = new ProcessBuilder(old.resolve("holdfast").toString());
        command.command().addAll(List.of(args));
        command.environment().put("HOLDFAST_NO_BUILD", "1");
        Process process = command.redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        return said;
    }

    private static void assertNewestBackupIsBy(ScenarioCluster fixture, String method) throws Exception {
        assertThat(fixture.holdfast.pieces().getFirst().optional())
                .containsEntry("agent", NEW)
                .containsEntry("methods", method);
    }

    private static Result check(ScenarioCluster fixture) {
        return fixture.holdfast.execute("upgrade", "--check", "--json");
    }

    private static JsonNode plan(ScenarioCluster fixture) throws Exception {
        Result said = fixture.await("leave to go on", () -> check(fixture), s -> s.exit() == ExitCode.DONE);
        return new ObjectMapper().readTree(said.out());
    }

    private static void assertCheck(ScenarioCluster fixture, String next, String atDr, String atLocal)
            throws Exception {
        JsonNode plan = plan(fixture);
        assertThat(plan.findValuesAsText("version")).containsExactly(atDr, atLocal);
        assertThat(plan.path("next").asText()).isEqualTo(next);
    }
}
