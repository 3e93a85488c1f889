package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class NamedSourcePlannerTest {
    private TestCluster cluster = TestCluster.create();
    private int jobs;

    private StateQueries.Client client() {
        return cluster.lookup().client("crit");
    }

    private JobRecord backup(String... sources) {
        cluster.pass(Duration.ofHours(1)).set(TestCluster.CRIT, Map.of("sourcePath", String.join("\n", sources)));
        UUID id = Uuid7.of(cluster.now() / 1000, 0, ++jobs);
        Job job = JobPlanner.backup(cluster.lookup(), client(), id, JobPlanner.pieceIdFor(id));
        return cluster.open(job, "backup", TestCluster.CRIT, "incremental");
    }

    private CatalogRecord piece(String... sources) {
        return cluster.complete(backup(sources)).row().orElseThrow();
    }

    private BackupOrder order(JobRecord job) {
        return JobOrderFactory.backupOrder(
                        cluster.lookup(), job, WireCodec.context(TestCluster.CLUSTER, job.epoch(), new UUID(5, 5)))
                .getBackup();
    }

    private JobRecord restore(CatalogRecord row, String target, String from, String... include) {
        Job job = JobPlanner.restore(
                row,
                client(),
                RestoreSpec.to(target).withPaths(Objects.toString(from, ""), List.of(include)),
                TestCluster.jobId(++jobs));
        return cluster.open(job, "restore", TestCluster.CRIT, "");
    }

    private static Identifier output(JobRecord job) {
        return job.job().pairs().getFirst().output();
    }

    @Test
    void theCatalogNamesADatabaseAsPeopleDo() {
        assertThat(piece("postgres://orders"))
                .extracting("dataPiece", "type")
                .containsExactly("postgres://orders", "postgres/full");
        assertThat(piece("/", "postgres://orders"))
                .extracting("dataPiece", "type")
                .containsExactly("/", "mixed/incremental");
    }

    @Test
    void noFolderIsMadeWhereADeviceOrAnImageIsMeant() {
        CatalogRecord disk = piece("disk:///srv/volume");
        for (String target : List.of("/dev/vg0/new", "/srv/copy.QCOW2", "/srv/volume")) {
            assertThatThrownBy(() -> restore(disk, target, "")).hasMessageContaining("would become a folder");
        }
        for (String folder : List.of("/srv/copy", "/dev/shm/copy", "/srv/copy.img/")) {
            assertThat(output(restore(disk, folder, "")).location()).isEqualTo(folder);
        }
        CatalogRecord both = piece("/etc", "libvirt://web");
        assertThatThrownBy(() -> restore(both, "/srv/web.img", "libvirt:/web"))
                .hasMessageContaining("would become a folder");
        assertThat(output(restore(both, "/srv/web.img", "etc")).location()).isEqualTo("/srv/web.img");
    }

    @Test
    void aBackupOfAllFilesIsNoneOfTheDatabase() {
        Identifier all = backup("/").job().pairs().getFirst().input();
        Identifier both =
                backup("/", "postgres://orders").job().pairs().getFirst().input();
        assertThat(JobPlanner.coversAllSources(both, client().view())).isTrue();
        assertThat(JobPlanner.coversAllSources(all, client().view())).isFalse();
    }

    @Test
    void atDrASourceKeepsItsNameAndDialsAnotherHost() {
        cluster = cluster.failover(new Epoch(2, Site.DR));
        String source = "postgres://a?IP:127.10.11.45";
        assertThat(order(backup("/etc", source)).getNamedList())
                .singleElement()
                .satisfies(named -> assertThat(named.getSource()).isEqualTo(source))
                .satisfies(named -> assertThat(named.getInput()).endsWith("?READ:postgres,IP:127.50.4.4?a"));
        Job unmapped = backup("/etc", "postgres://a?IP:10.9.9.9").job();
        assertThatThrownBy(() -> JobPlanner.requireRunnable(cluster.lookup(), client(), unmapped))
                .hasMessageContaining("10.9.9.9");
    }

    @Test
    void logsGoOnFromTheLastBackupThatHasTheDump() {
        JobRecord has = cluster.complete(backup("/etc", "mariadb://shop"));
        cluster.complete(backup("/etc", "mariadb://shop"), 1, Map.of("sourceFiles", "1\n-1"));
        cluster.complete(backup("mariadb://shop"), 1, Map.of("sourceFiles", "-1"));
        cluster.complete(backup("/etc"));
        assertThat(order(backup("mariadb://shop")).getBefore())
                .isEqualTo(WireCodec.bytes(has.pieceHeader().orElseThrow()));
    }

    @Test
    void aSuccessorReadsTheSameDatabase() {
        JobRecord stopped = backup("postgres://orders?server:b");
        assertThat(JobDrainPlanner.successor(cluster.lookup(), stopped, client())
                        .job()
                        .pairs()
                        .getFirst()
                        .input())
                .hasToString("127.10.11.22:3456?READ:postgres,server:b?orders");
    }

    @Test
    void aMethodGetsOnlyItsOwnDump() {
        CatalogRecord row = piece("/etc", "postgres://orders");
        assertThat(output(restore(row, "postgres://copy", "postgres:/orders")))
                .hasToString("127.10.11.22:3456?WRITE:postgres,from:postgres:/orders?copy");
        for (String from : List.of("", "etc")) {
            assertThatThrownBy(() -> restore(row, "postgres://copy", from))
                    .hasMessageContaining("not a backup of that method");
        }
        assertThatThrownBy(() -> restore(row, "sqlite:///a", "postgres:/orders"))
                .hasMessageContaining("not a backup of that method");
    }

    @Test
    void theNextStepAfterAWrongMethodLeadsToNoOtherSource() {
        CatalogRecord row = piece("/etc", "tar:///srv", "mariadb://shop", "postgres://orders");
        assertThatThrownBy(() -> restore(row, "postgres://copy", "mariadb:/shop"))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.next()).contains("begins with mariadb://"));
        assertThatThrownBy(() -> restore(row, "postgres://copy", ""))
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(e.next()).endsWith(":postgres://orders --target postgres://copy"));
    }

    @Test
    void aDumpHasNoOldPlaceAmongTheFiles() {
        CatalogRecord row = piece("/etc", "postgres://orders");
        JobRecord all = restore(row, "/", "");
        assertThat(RestoreSpec.of(output(all)).include()).containsExactly("etc");
        assertThat(NamedSourcePlanner.unrestoredDumpsNote(cluster.state(), all).orElseThrow())
                .contains("nothing of postgres://orders");
        assertThat(NamedSourcePlanner.unrestoredDumpsNote(cluster.state(), restore(row, "/new", ""))
                        .orElseThrow())
                .contains("only the dump's files");
        assertThat(NamedSourcePlanner.unrestoredDumpsNote(cluster.state(), restore(row, "/new", "etc")))
                .isEmpty();
        assertThatThrownBy(() -> restore(row, "/", "", "/postgres:/orders"))
                .hasMessageContaining("no original location");
        CatalogRecord alone = piece("postgres://orders");
        assertThatThrownBy(() -> restore(alone, alone.root(), "")).hasMessageContaining("no original location");
    }

    private boolean isElsewhere(CatalogRecord row, String target) {
        return order(row, restore(row, target, "")).getElsewhere();
    }

    private RestoreOrder order(CatalogRecord row, JobRecord job) {
        return JobOrderFactory.restoreOrder(
                        cluster.lookup(),
                        job,
                        row,
                        TestCluster.chunkId(1),
                        WireCodec.context(TestCluster.CLUSTER, job.epoch(), new UUID(5, 5)))
                .getRestore();
    }

    @Test
    void theRecordSaysWhichDatabasesOfAServerAreTheClientsOwn() {
        CatalogRecord row = piece("postgres://orders");
        piece("/etc", "postgres://sales", "postgres://old?server:far", "mariadb://shop");
        JobRecord home = restore(row, "postgres://copy", "");

        assertThat(order(row, home).getOwnSourceList()).containsExactly("sales");
        assertThat(order(row, restore(row, "postgres://copy?server:far", "")).getOwnSourceList())
                .containsExactly("old");
        assertThat(order(row, restore(row, "/new", "")).getOwnSourceList()).isEmpty();
    }

    @Test
    void aDumpIsAtHomeOnlyOnTheMachineThatMadeIt() {
        CatalogRecord local = piece("postgres://orders");
        CatalogRecord far = piece("postgres://orders?server:far");
        assertThat(isElsewhere(local, "postgres://copy?server:main")).isFalse();
        assertThat(isElsewhere(far, "postgres://copy?server:far")).isFalse();
        assertThat(isElsewhere(far, "postgres://copy")).isTrue();
        assertThat(isElsewhere(local, "postgres://copy?IP:127.10.11.45")).isTrue();

        assertThat(isElsewhere(piece("mariadb://shop"), "mysql://shop")).isTrue();

        cluster = cluster.failover(new Epoch(2, Site.DR));
        CatalogRecord ofStandIn = piece("postgres://orders");
        assertThat(isElsewhere(local, "postgres://orders")).isTrue();
        assertThat(isElsewhere(ofStandIn, "postgres://orders")).isFalse();

        cluster = cluster.failover(new Epoch(3, Site.LOCAL));
        assertThat(isElsewhere(ofStandIn, "postgres://orders")).isTrue();
        assertThat(isElsewhere(local, "postgres://orders")).isFalse();
    }

    @Test
    void aSurvivorIsTheSameMachineAtBothSites() {
        cluster.set(TestCluster.CRIT, Map.of("drAddress", ""));
        CatalogRecord before = piece("postgres://orders");
        cluster = cluster.failover(new Epoch(2, Site.DR));
        cluster.apply(cluster.lookup().withSurvivors(Set.of(TestCluster.CRIT)).suspensionCommand(Site.DR));
        CatalogRecord atDr = piece("postgres://orders");
        assertThat(isElsewhere(before, "postgres://orders")).isFalse();
        assertThat(isElsewhere(atDr, "postgres://orders")).isFalse();
        assertThat(order(backup("/etc", "postgres://a?IP:127.10.11.45")).getNamedList())
                .as("its database server has not moved either")
                .singleElement()
                .asString()
                .contains("127.10.11.45")
                .doesNotContain("127.50.");

        cluster.set(TestCluster.CRIT, Map.of("drAddress", "127.50.4.22:3456"));
        assertThat(isElsewhere(atDr, "postgres://orders"))
                .as("on a new stand-in")
                .isTrue();
        assertThat(order(backup("postgres://orders")).getBefore()).isEmpty();

        cluster = cluster.failover(new Epoch(3, Site.LOCAL));
        assertThat(isElsewhere(atDr, "postgres://orders")).isFalse();
    }

    @Test
    void noDumpOfTheOtherMachineLivesOnInAPiece() {
        piece("mariadb://shop");
        cluster = cluster.failover(new Epoch(2, Site.DR));

        assertThat(order(backup("mariadb://shop")).getBefore()).isEmpty();
    }

    @Test
    void noDumpFromBeforeARevocationIsCarriedIntoAPiece() {
        piece("mariadb://shop");
        String signed = Revocation.sign(
                        new TestPki(TestCluster.CLUSTER).of("operator", "ada"),
                        List.of("agent/" + TestCluster.CRIT),
                        InstantSource.fixed(Instant.ofEpochMilli(cluster.now() / 1000)))
                .text();
        cluster.put(new RevocationResource("crit", signed, "ada", "").toResource(new UUID(0x4e7, 1)));

        JobRecord first = backup("mariadb://shop");
        assertThat(order(first).getBefore()).isEmpty();

        JobRecord honest = cluster.complete(first);
        assertThat(order(backup("mariadb://shop")).getBefore())
                .isEqualTo(WireCodec.bytes(honest.pieceHeader().orElseThrow()));
    }

    @Test
    void theWordOfAFailoverDoesNotVouchForARevokedClient() {
        CatalogRecord row = piece("postgres://orders");
        JobRecord usual = restore(row, "postgres://copy?trusted", "");
        JobRecord knowing = restore(row, "postgres://other?trusted,though-revoked", "");
        assertThat(order(row, usual).getTrusted()).isTrue();

        cluster.apply(cluster.revocation(row.client()));

        assertThat(order(row, usual).getTrusted()).isFalse();
        assertThat(order(row, knowing).getTrusted()).isTrue();
    }
}
