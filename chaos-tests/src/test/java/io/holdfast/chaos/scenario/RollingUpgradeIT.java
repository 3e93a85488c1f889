package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.chaos.cluster.Commands;
import io.holdfast.chaos.cluster.Commands.Said;
import io.holdfast.chaos.compare.TreeDigest;
import io.holdfast.chaos.workload.TreeChanges;
import io.holdfast.node.api.JobView;
import io.holdfast.node.cli.ExitCode;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A cluster that the oldest release has made and filled comes to this one, a machine at a time. Each
 * version leads the other, and every backup is restored at every stage. Run it by {@code
 * ops/packaging/with-old-release}.
 */
@Tag("packaged")
class RollingUpgradeIT {
    private static final String OLD = Release.OLDEST_PEER.toString();
    private static final String NEW = Release.CURRENT.toString();

    /** A second client with the source of the first, so that it sends chunks which the store has. */
    private static final String TWIN = "twin";

    private static final int NEW_BYTES = 2_000_000;

    /** The shipper of 0.2 draws its allowance of filler at random: about one in 17 is below 1 MB. */
    private static final int TRIES_FOR_FILLER = 10;

    private final Path old = Path.of(oldRelease());
    private int twinBackups;

    private static String oldRelease() {
        String old = System.getenv("HOLDFAST_OLD");
        assertThat(old).as("HOLDFAST_OLD, as ops/packaging/with-old-release sets it").isNotNull();
        return old;
    }

    @Test
    void twoVersionsShareAClusterAndLoseNothing() throws Exception {
        try (Scene scene = Scene.startWith(old, "p2-small")) {
            Commands oldCommand = scene.commandsOf(old);
            addTwin(scene, oldCommand);
            assertCheck(scene, "d1", OLD, OLD);

            scene.backend.kill(List.of("d1"));
            Said refused =
                    scene.await("a refusal", () -> check(scene), s -> s.exit() == ExitCode.REFUSED);
            assertThat(refused.out()).contains("Node d1 does not answer");
            scene.backend.start(List.of("d1"));
            scene.allIsWell("local");
            assertCheck(scene, "l1", NEW, OLD);
            assertFillerArrivesAndIsDropped(scene);

            // Local is lost half way, and returns as old as it was.
            scene.backend.kill(List.of("l1"));
            scene.holdfast.failover();
            scene.backend.startInstead(
                    "l1", Scene.ofRelease(old, "server", scene.programs.serverConfig("l1")));
            scene.allIsWell("dr");
            // The new node ships to the old one, which restores that backup once it leads again.
            backUpNewData(scene);
            UUID shippedToOld = backUpTwin(scene);
            TreeDigest source = TreeDigest.of(scene.source);
            scene.goHome();
            scene.assertRestores(shippedToOld, source, TWIN);
            assertCheck(scene, "l1", NEW, OLD);

            addFilesPackageOfOldRelease(scene, oldCommand);
            for (String machine : List.of("l1", Scene.LOCAL_AGENT)) {
                scene.backend.kill(List.of(machine));
                scene.backend.start(List.of(machine));
                scene.awaitListening(Scene.LOCAL_AGENT);
                scene.allIsWell("local");
            }
            assertCheck(scene, "", NEW, NEW);
            assertNewestBackupIsBy(scene, "files 9.0");
            scene.holdfast.shown("method", "remove", "files", "--yes");
            scene.holdfast.shown("method", "push", Scene.CLIENT);
            scene.allIsWell("local");
            assertNewestBackupIsBy(scene, "files " + NEW);
            for (String node : scene.profile.servers()) {
                assertThat(scene.backend.endings(node)).as("crashes of %s", node).isEmpty();
            }
        }
    }

    private void addTwin(Scene scene, Commands oldCommand) throws Exception {
        oldCommand.addClient(
                TWIN,
                scene.source,
                "--address",
                "10.10.11.23:3456",
                "--dr-address",
                "10.50.4.23:3456");
        for (var agent : Map.of("twin-local", "10.10.11.23", "twin-dr", "10.50.4.23").entrySet()) {
            String name = agent.getKey();
            scene.agent(name, name, agent.getValue());
            scene.backend.startInstead(
                    name, Scene.ofRelease(old, "agent", scene.programs.agentConfig(name)));
            scene.awaitListening(name);
        }
    }

    /** Release 0.2 ships filler in the place of chunks that both sites have. Only the network shows it. */
    private void assertFillerArrivesAndIsDropped(Scene scene) throws Exception {
        for (int tries = 0; tries < TRIES_FOR_FILLER; tries++) {
            backUpNewData(scene);
            long received = bytesReceived(scene, "d1");
            long stored = bytesStoredAtDr(scene);
            UUID piece = backUpTwin(scene);
            if (bytesReceived(scene, "d1") - received > NEW_BYTES / 2) {
                assertThat(bytesStoredAtDr(scene) - stored).isLessThan(NEW_BYTES / 10);
                scene.assertRestores(piece, TreeDigest.of(scene.source), TWIN);
                return;
            }
        }
        throw new AssertionError("the old node has shipped no filler");
    }

    private void backUpNewData(Scene scene) throws Exception {
        TreeChanges.writeRandom(scene.source.resolve("for-both"), NEW_BYTES, 5000 + twinBackups);
        scene.protect(scene.backUp());
    }

    private UUID backUpTwin(Scene scene) throws Exception {
        twinBackups++;
        JobView job = scene.ended(scene.holdfast.startBackup(TWIN).id());
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        return scene.protect(job.piece());
    }

    private static long bytesStoredAtDr(Scene scene) throws IOException {
        long bytes = 0;
        Path packs = scene.programs.data("d1").resolve("store/packs");
        try (DirectoryStream<Path> all = Files.newDirectoryStream(packs, "*.pack")) {
            for (Path pack : all) {
                bytes += Files.size(pack);
            }
        }
        return bytes;
    }

    /** Of the machine's network interfaces but the loopback. */
    private static long bytesReceived(Scene scene, String machine) throws IOException {
        Process cat = scene.backend.beside(machine, List.of("cat", "/proc/net/dev"));
        return new String(cat.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.strip().split("[: ]+", -1))
                .filter(fields -> fields[1].matches("[0-9]+") && !fields[0].equals("lo"))
                .mapToLong(fields -> Long.parseLong(fields[1]))
                .sum();
    }

    /** A vendor's package {@code files}, compiled against the old agent and signed by the old command. */
    private void addFilesPackageOfOldRelease(Scene scene, Commands oldCommand) throws Exception {
        Path folder = Files.createDirectory(scene.folder.resolve("files"));
        try (DirectoryStream<Path> jars =
                Files.newDirectoryStream(
                        old.resolve("cluster-node/target/dist/lib"), "media-agent-*.jar")) {
            Files.copy(jars.iterator().next(), folder.resolve("files.jar"));
        }
        Files.writeString(
                folder.resolve("method.json"),
                """
                {"name": "files", "version": "9.0", "vendor": "acme", "platforms": ["linux-x64", "linux-arm64"],
                 "class": "io.holdfast.agent.files.VolumeMethod", "agent": "%s"}
                """
                        .formatted(OLD));
        String key = scene.folder.resolve("acme").toString();
        String zip = folder + ".zip";
        runOld("method", "keygen", "acme", "--dir", scene.folder.toString());
        runOld("method", "sign", folder.toString(), "--key", key + ".key", "--out", zip);
        oldCommand.shown("method", "trust", key + ".pem");
        oldCommand.shown("method", "add", zip);
        oldCommand.shown("method", "push", Scene.CLIENT);
    }

    /** For commands of the old release that take no context. */
    private void runOld(String... args) throws Exception {
        ProcessBuilder command = new ProcessBuilder(old.resolve("holdfast").toString());
        command.command().addAll(List.of(args));
        command.environment().put("HOLDFAST_NO_BUILD", "1");
        Process process = command.redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
    }

    private static void assertNewestBackupIsBy(Scene scene, String method) throws Exception {
        assertThat(scene.holdfast.pieces().getFirst().optional())
                .containsEntry("agent", NEW)
                .containsEntry("methods", method);
    }

    private static Said check(Scene scene) {
        return scene.holdfast.say("upgrade", "--check", "--json");
    }

    private static void assertCheck(Scene scene, String next, String atDr, String atLocal)
            throws Exception {
        Said said =
                scene.await("leave to go on", () -> check(scene), s -> s.exit() == ExitCode.DONE);
        JsonNode plan = new ObjectMapper().readTree(said.out());
        assertThat(plan.findValuesAsText("version")).containsExactly(atDr, atLocal);
        assertThat(plan.path("next").asText()).isEqualTo(next);
    }
}
