package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.Copies;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Protection;
import io.holdfast.objectstore.S3Server;
import io.holdfast.standard.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Vaults in MinIO and on removable disks, through the loss of both sites. */
class VaultIT {
    private static final String LOCATION = "s3://backups/vault";

    @TempDir
    Path temp;

    private final Map<UUID, TreeDigest> trees = new LinkedHashMap<>();

    private UUID backUp(SmallCluster cluster) throws Exception {
        TreeMutator.writeRandom(cluster.source.resolve("new " + trees.size()), 3_000_000, trees.size());
        TreeDigest tree = TreeDigest.of(cluster.source);
        JobView job = cluster.holdfast.backup(SmallCluster.CLIENT, false);
        assertThat(job.state().succeeded()).as(job.message()).isTrue();
        trees.put(job.piece(), tree);
        return job.piece();
    }

    private static Set<UUID> shownIn(SmallCluster cluster, String vault) {
        return Json.parse(cluster.says(0, "backups", "--json")).view().list().stream()
                .filter(row ->
                        List.of(row.get("optional").string("copies").split(",")).contains(vault))
                .map(row -> row.uuid("piece"))
                .collect(Collectors.toSet());
    }

    private void assertExtracted(SmallCluster cluster, UUID backup, Object... store) throws Exception {
        Path target = temp.resolve("extracted-" + UUID.randomUUID());
        RecoverIT.bare(
                0,
                Stream.concat(
                                Stream.of(
                                        "extract",
                                        backup,
                                        "--target",
                                        target,
                                        "--passphrase-file",
                                        cluster.passphrase,
                                        "--store"),
                                Stream.of(store))
                        .toArray());
        assertThat(new TreeComparer(0, 0)
                        .compare(trees.get(backup), TreeDigest.of(target))
                        .differences())
                .isEmpty();
    }

    private static void awaitVault(SmallCluster cluster, String name) {
        cluster.says(0, "vault", "wait", name, "--timeout", "2m");
    }

    @Test
    void bothSitesAreLostAndAThiefHasTheKey() throws Exception {
        try (S3Server minio = S3Server.minio(Files.createDirectory(temp.resolve("minio")));
                SmallCluster cluster = new SmallCluster()) {
            String endpoint = minio.endpoint();
            Object[] store = {LOCATION, "--endpoint", endpoint, "--credentials", minio.keyFile()};
            UUID expired = backUp(cluster);
            cluster.says(
                    0,
                    "vault",
                    "add",
                    "offsite",
                    LOCATION,
                    "--endpoint",
                    endpoint,
                    "--credentials",
                    minio.keyFile().toString(),
                    "--keep",
                    "P2D");
            var _ = backUp(cluster);
            awaitVault(cluster, "offsite");
            assertThat(cluster.holdfast.execute("status").out()).contains("local, dr, offsite\n");
            cluster.awaitAllProtected();
            cluster.says(0, "expire", expired.toString(), "--yes");

            cluster.loseLocalSiteAndFailOver();
            cluster.says(0, "client", "confirm", SmallCluster.CLIENT, "--no-backup");
            UUID atDr = backUp(cluster);
            awaitVault(cluster, "offsite");
            assertThat(shownIn(cluster, "offsite")).isEqualTo(trees.keySet());

            cluster.processes.kill(List.of("d1"));
            Path home = cluster.folder.resolve("cluster");
            for (String lost :
                    List.of("nodes/l1", "nodes/d1", "operator", "ca", "root", "resources.json", "mbr.json")) {
                SmallCluster.deleteTree(home.resolve(lost));
            }
            assertThat(minio.deleteAllThatItsKeyCan()).isPositive();
            for (UUID backup : trees.keySet()) {
                assertExtracted(cluster, backup, store);
            }

            RecoverIT.bare(
                    0,
                    Stream.concat(
                                    Stream.of(
                                            "recover",
                                            "--dir",
                                            home,
                                            "--node",
                                            "d1",
                                            "--yes",
                                            "--passphrase-file",
                                            cluster.passphrase,
                                            "--store"),
                                    Stream.of(store))
                            .toArray());
            cluster.launch.startServer("d1");
            cluster.awaitStatus(status -> status.role().equals("ACTIVE") && status.leader() != null);
            cluster.restoresTo(atDr, trees.get(atDr), "recovered");
        }
    }

    @Test
    void aRecoveredClusterClaimsNoSecondSiteUntilItIsRebuilt() throws Exception {
        try (S3Server minio = S3Server.minio(Files.createDirectory(temp.resolve("minio")));
                SmallCluster cluster = new SmallCluster()) {
            String key = minio.keyFile().toString();
            var _ = backUp(cluster);
            UUID kept = backUp(cluster);
            cluster.awaitAllProtected();
            cluster.says(
                    0,
                    "vault",
                    "add",
                    "offsite",
                    LOCATION,
                    "--endpoint",
                    minio.endpoint(),
                    "--credentials",
                    key,
                    "--keep",
                    "last 1");
            awaitVault(cluster, "offsite");
            cluster.processes.kill(List.of("l1", "d1"));
            Path home = cluster.folder.resolve("cluster");
            for (String lost : List.of("nodes/l1", "nodes/d1", "operator")) {
                SmallCluster.deleteTree(home.resolve(lost));
            }

            assertThat(RecoverIT.bare(
                            0,
                            "recover",
                            "--dir",
                            home,
                            "--node",
                            "l1",
                            "--yes",
                            "--passphrase-file",
                            cluster.passphrase,
                            "--store",
                            LOCATION,
                            "--endpoint",
                            minio.endpoint(),
                            "--credentials",
                            key))
                    .contains("lacks 1 backup", "storage failover");
            cluster.launch.startServer("l1");
            cluster.awaitStatus(status -> status.role().equals("ACTIVE") && status.leader() != null);
            awaitVault(cluster, "offsite");
            assertThat(cluster.holdfast.pieces()).singleElement().satisfies(alone -> {
                assertThat(alone.protection()).isEqualTo(Protection.UNPROTECTED);
                assertThat(Copies.of(alone).orElseThrow().words()).isEqualTo("local, offsite");
            });

            RecoverIT.bare(
                    0,
                    "recover",
                    "--dir",
                    home,
                    "--node",
                    "d1",
                    "--yes",
                    "--passphrase-file",
                    cluster.passphrase,
                    "--mbr",
                    home.resolve("nodes/l1/mbr.json"));
            cluster.launch.startServer("d1");
            cluster.await(
                    () -> cluster.holdfast.execute("status").out(), status -> status.contains("Link to dr: caught up"));
            cluster.says(0, "storage", "failover", "backup-media", "--force", "--yes");
            cluster.says(0, "storage", "failback", "backup-media", "--wait", "60");
            cluster.await(cluster.holdfast::pieces, all -> all.getFirst().protection() == Protection.DR_PROTECTED);
            assertThat(cluster.says(0, "verify")).contains("No errors found.");
            cluster.restoresTo(kept, trees.get(kept), "recovered");
        }
    }

    @Test
    void aBackupThatOnlyTheLostSiteAndTheVaultHadIsNamed() throws Exception {
        try (S3Server minio = S3Server.minio(Files.createDirectory(temp.resolve("minio")));
                SmallCluster cluster = new SmallCluster()) {
            Path wrongKey = Files.writeString(
                    temp.resolve("key"), Files.readString(minio.keyFile()).replace("keys-secret", "other"));
            assertThat(cluster.holdfast
                            .execute(
                                    "vault",
                                    "add",
                                    "offsite",
                                    LOCATION,
                                    "--endpoint",
                                    minio.endpoint(),
                                    "--credentials",
                                    wrongKey.toString())
                            .err())
                    .contains("the file given with --credentials");
            cluster.says(
                    0,
                    "vault",
                    "add",
                    "offsite",
                    LOCATION,
                    "--endpoint",
                    minio.endpoint(),
                    "--credentials",
                    minio.keyFile().toString());
            UUID both = backUp(cluster);
            cluster.awaitAllProtected();
            cluster.stopDrSite();
            UUID lost = backUp(cluster);
            awaitVault(cluster, "offsite");
            assertThat(cluster.holdfast.execute("status").out()).doesNotContain("this site lacks");

            cluster.failOverToStoppedDrSite();
            awaitVault(cluster, "offsite");
            assertThat(shownIn(cluster, "offsite")).containsExactly(both);
            assertThat(cluster.holdfast.execute("status").out())
                    .contains("has 1 backup that this site lacks", "holdfast extract " + lost);
            assertThat(cluster.says(0, "loss-ledger"))
                    .contains("Vault offsite has 1 backup", "holdfast extract " + lost);

            cluster.launch.startServer("l1");
            cluster.await(
                    () -> cluster.holdfast.execute("status").out(), status -> !status.contains("this site lacks"));
            assertThat(shownIn(cluster, "offsite")).containsExactlyInAnyOrder(both, lost);
        }
    }

    @Test
    void disksTakeTurnsAndGiveWhatNeitherSiteHas() throws Exception {
        try (SmallCluster cluster = SmallCluster.oneSite()) {
            Path shelf = Files.createDirectory(cluster.folder.resolve("usb"));
            UUID first = backUp(cluster);
            cluster.says(3, "vault", "add", "shelf", shelf.toString(), "--removable");
            try {
                cluster.sh("mkdir a b && mount -t tmpfs none a && mount -t tmpfs none b && mount --bind a usb");
                cluster.says(0, "vault", "add", "shelf", shelf.toString(), "--removable");
                awaitVault(cluster, "shelf");
                cluster.sh("umount usb");

                UUID second = backUp(cluster);
                cluster.await(
                        () -> cluster.holdfast.execute("status").out(),
                        status -> status.contains("shelf last written"));
                assertThat(shownIn(cluster, "shelf")).containsExactly(first);
                assertThat(shelf).isEmptyDirectory();

                cluster.sh("mount --bind b usb");
                cluster.says(0, "vault", "prepare", "shelf");
                cluster.await(() -> shownIn(cluster, "shelf"), shown -> shown.contains(second));
                cluster.says(0, "vault", "check", "shelf");
                assertThat(Json.parse(cluster.says(0, "vault", "show", "shelf", "--json"))
                                .view()
                                .get("disks")
                                .list())
                        .hasSize(2);
                assertExtracted(cluster, first, cluster.folder.resolve("a"));
                assertExtracted(cluster, second, shelf);

                cluster.sh(
                        "dd if=/dev/zero of=cluster/nodes/l1/data/store/packs/0000000001.pack bs=1M seek=2 count=1 conv=notrunc,fsync");
                cluster.restoresTo(second, trees.get(second), "repaired");
                cluster.await(
                        () -> cluster.holdfast.execute("status").out(), status -> status.contains("from vault shelf"));
            } finally {
                cluster.sh("umount -l usb a b || true");
            }
        }
    }
}
