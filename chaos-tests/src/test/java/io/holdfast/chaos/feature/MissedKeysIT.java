package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeDigest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Agents and nodes that miss a change of keys catch up, unless they are revoked. */
class MissedKeysIT {
    private SmallCluster cluster;
    private Path next;
    private int clients;

    @BeforeEach
    void start() throws Exception {
        cluster = new SmallCluster();
        next = Files.writeString(cluster.folder.resolve("next"), "another long passphrase\n");
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void agentsThatMissedARotationAreBackedUpAtTheFirstAttempt() throws Exception {
        add("online", "--roaming");
        add("asleep", "--roaming");
        add("abroad", "--roaming");
        add("off");
        add("survivor");
        startLaptop("online");
        rotate(0);

        startLaptop("asleep");
        cluster.launch.startAgent("off-local");
        for (String client : List.of("off", "asleep", "online")) {
            backup(0, client);
        }

        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();
        startLaptop("abroad");
        backup(0, "abroad");
        startSurvivor("survivor");
        backup(0, "survivor");
    }

    @Test
    void anAgentThatMissedARotationRestoresAtTheFirstAttempt() throws Exception {
        cluster.processes.kill(List.of("agent-crit-dr"));
        rotate(0, "--keep-ca");
        UUID backup = cluster.backup();
        cluster.awaitAllProtected();
        cluster.says(0, "switchover", "--to", "dr", "--yes");
        cluster.launch.startAgent("crit-dr");

        run(0, "restore", backup, "--target", cluster.folder.resolve("late"));
    }

    @Test
    void keysAreRotatedRightAfterTheWayHome() throws Exception {
        cluster.says(0, "switchover", "--to", "dr", "--yes");
        cluster.awaitStatus(s -> s.activeSite().equals("dr") && s.replication().equals("SYNC"));
        cluster.says(0, "switchover", "--to", "local", "--yes");

        rotate(0, "--keep-ca");
    }

    @Test
    void aRevokedAgentGetsNeitherACertificateNorAKey() throws Exception {
        add("before", "--roaming");
        add("after", "--roaming");
        add("fixed");
        add("laptop", "--roaming");
        add("survivor");
        cluster.says(0, "client", "revoke", "before", "--yes");
        rotate(0);
        cluster.says(0, "client", "revoke", "after", "--yes");
        cluster.says(0, "client", "revoke", "fixed", "--yes");
        String identities = "sha256sum cluster/agents/{before,after,fixed}-local/identity/*";
        String unchanged = cluster.sh(identities);

        for (String client : List.of("before", "after", "fixed")) {
            cluster.launch.startAgent(client + "-local");
        }
        startLaptop("laptop");
        for (String client : List.of("before", "after", "fixed")) {
            assertThat(backup(1, client)).contains("revoked").doesNotContain("away");
        }
        assertThat(cluster.says(0, "client", "list"))
                .contains("roaming, refused")
                .doesNotContain("away");

        cluster.loseLocalSiteAndFailOver();
        startSurvivor("survivor");
        assertThat(backup(3, "fixed")).contains("SUSPENDED");
        assertThat(backup(1, "after")).contains("revoked");
        assertThat(cluster.sh(identities)).isEqualTo(unchanged);
    }

    @Test
    void aReplacedLaptopIsShownAsRefusedUntilItsSuccessorConnects() throws Exception {
        add("ada", "--roaming");
        Path successor = cluster.folder.resolve("successor");
        run(
                0,
                "client",
                "enrol",
                "ada",
                "--folder",
                "--cluster-dir",
                successor,
                "--passphrase-file",
                cluster.passphrase);
        cluster.launch.startAgent("ada-local");

        cluster.awaitStatus(s -> s.needs().toString().contains("client ada is refused"));
        assertThat(cluster.says(0, "client", "show", "ada")).contains("roaming, refused");
        assertThat(backup(1, "ada")).contains("client enrol ada").doesNotContain("away");

        cluster.processes.kill(List.of("agent-ada-local"));
        cluster.launch.in(successor).startAgent("ada-local");
        awaitConnected("ada");
        backup(0, "ada");
    }

    @Test
    void keysChangeWithoutDrOnlyIfTheRiskIsAccepted() throws Exception {
        add("off");
        run(0, privateKey("off"));
        cluster.processes.kill(List.of("d1"));
        cluster.awaitStatus(s -> s.replication().equals("ASYNC"));
        String keys = cluster.says(0, "key", "list");

        assertThat(rotate(3, "--keep-ca")).contains("--accept-unprotected-key");
        assertThat(run(3, privateKey("crit"))).contains("--accept-unprotected-key");
        assertThat(cluster.says(0, "key", "list")).isEqualTo(keys);
        // DR got this client's key before it was lost.
        cluster.launch.startAgent("off-local");
        backup(0, "off");

        rotate(6, "--keep-ca", "--accept-unprotected-key");
        backup(0, "crit");
    }

    @Test
    void keysChangeRightAfterTheWayHome() throws Exception {
        for (String site : List.of("dr", "local")) {
            cluster.awaitStatus(s -> s.replication().equals("SYNC"));
            cluster.holdfast.switchover(site);
        }

        rotate(0, "--keep-ca");
        backup(0, "crit");
    }

    @Test
    void aKeyThatDrHasMissedWaitsForDrOrAnAdministrator() throws Exception {
        add("hr");
        cluster.launch.startAgent("hr-local");
        cluster.processes.kill(List.of("d1"));
        assertThat(run(6, privateKey("hr"))).contains("holdfast key release");
        cluster.awaitStatus(s -> s.needs().toString().contains("key-waits"));
        assertThat(backup(1, "hr")).contains("until DR has its new key");
        cluster.launch.startServer("d1");
        cluster.await(
                () -> Files.exists(cluster.folder.resolve("cluster/agents/hr-local/identity/domain-move")),
                moved -> moved);
        backup(0, "hr");

        cluster.awaitStatus(s -> s.replication().equals("SYNC"));
        cluster.processes.kill(List.of("d1"));
        run(6, privateKey("crit"));
        cluster.says(0, "key", "release", "--yes");
        backup(0, "crit");
    }

    @Test
    void drBacksUpASurvivorWhoseNewKeyItHasMissed() throws Exception {
        add("hr");
        cluster.launch.startAgent("hr-local");
        cluster.processes.kill(List.of("d1"));
        run(6, privateKey("hr"));
        backup(1, "hr");

        cluster.processes.kill(List.of("l1"));
        cluster.launch.startServer("d1");
        cluster.awaitStatus(s -> s.role().equals("STANDBY"));
        cluster.says(0, "failover", "--force", "--yes", "--reason", "test");
        awaitSurvivor("hr");
        backup(0, "hr");
    }

    @Test
    void anOutdatedMbrIsRefusedWithAdviceThatRecoversTheCluster() throws Exception {
        add("laptop", "--roaming");
        Path home = cluster.folder.resolve("cluster");
        Path safe = Files.copy(home.resolve("mbr.json"), cluster.folder.resolve("safe.json"));
        rotate(0);
        UUID backup = cluster.backup();
        Object[] outdated = {"--mbr", safe, "--passphrase-file", cluster.passphrase};
        cluster.processes.kill(List.of("l1"));
        Path store = Files.move(cluster.launch.storeFolder("l1"), cluster.folder.resolve("store"));
        for (String lost : List.of("operator", "ca", "root", "nodes/l1")) {
            SmallCluster.deleteTree(home.resolve(lost));
        }
        Object[] recover = {"recover", "--dir", home, "--node", "l1", "--store", store, "--yes"};

        assertThat(RecoverIT.bare(1, join(outdated, recover))).contains("that node's mbr.json");
        cluster.processes.kill(List.of("d1"));
        assertThat(RecoverIT.bare(1, join(outdated, recover))).contains("rotated", "without --mbr");
        assertThat(RecoverIT.bare(1, join(outdated, "verify-mbr", "--store", store)))
                .contains("rotated");

        RecoverIT.bare(0, join(new Object[] {"--passphrase-file", next}, recover));
        cluster.launch.startServer("l1");
        cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
        cluster.restoresTo(backup, TreeDigest.of(cluster.source), "recovered");
        startLaptop("laptop");
        backup(0, "laptop");
    }

    private Object[] privateKey(String client) {
        return new Object[] {"client", "set", client, "--private", "--yes", "--passphrase-file", cluster.passphrase};
    }

    private void add(String client, String... options) {
        run(
                0,
                join(
                        options,
                        "client",
                        "add",
                        client,
                        "--source",
                        cluster.source.resolve("d1"),
                        "--address",
                        cluster.local(100 + clients++) + ":3456"));
    }

    private void startLaptop(String client) throws Exception {
        cluster.launch.startAgent(client + "-local");
        awaitConnected(client);
    }

    private void awaitConnected(String client) throws Exception {
        cluster.await(() -> cluster.says(0, "client", "show", client), shown -> shown.contains("roaming, connected"));
    }

    private void startSurvivor(String client) throws Exception {
        cluster.launch.startAgent(client + "-local");
        awaitSurvivor(client);
    }

    private void awaitSurvivor(String client) throws Exception {
        cluster.awaitStatus(s -> s.clients().stream()
                .anyMatch(c -> c.name().equals(client) && c.state().equals("ACTIVE")));
    }

    private String backup(int exit, String client) {
        return run(exit, "backup", client, "--wait-for", "local");
    }

    private String rotate(int exit, String... options) {
        return run(
                exit,
                join(
                        options,
                        "key",
                        "rotate",
                        "--yes",
                        "--passphrase-file",
                        cluster.passphrase,
                        "--new-passphrase-file",
                        next));
    }

    private static Object[] join(Object[] options, Object... command) {
        return Stream.concat(Stream.of(command), Stream.of(options)).toArray();
    }

    private String run(int exit, Object... args) {
        CliDriver.Result said =
                cluster.holdfast.execute(Stream.of(args).map(String::valueOf).toArray(String[]::new));
        assertThat(said.exit()).as(said.out() + said.err()).isEqualTo(exit);
        return said.out() + said.err();
    }
}
