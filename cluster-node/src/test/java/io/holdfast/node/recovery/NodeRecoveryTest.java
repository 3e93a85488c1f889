package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.site.LogTailFile;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.node.stores.StateBackupWriter;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.MbrFormat;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.epoch.EpochGuard;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands, on the files of a cluster of which no server runs. {@code RecoverIT} starts what they write. */
@Tag("slow")
class NodeRecoveryTest {
    @TempDir
    Path folder;

    private static StoredCluster.Said withMbr(StoredCluster lost, Object... args) {
        return StoredCluster.holdfast(Stream.concat(
                        Stream.of(args),
                        Stream.of("--mbr", lost.mbr, "--passphrase-file", lost.passphrase, "--store", lost.store))
                .toArray());
    }

    static List<UUID> listed(NodeConfig node) throws Exception {
        try (CatalogDatabase catalog = CatalogDatabase.open(CatalogLocation.databaseConfig(node))) {
            return catalog.list(CatalogFilter.all(), Optional.empty(), 100).pieces().stream()
                    .map(p -> p.row().piece())
                    .toList();
        }
    }

    static void flip(Path file, int at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[Math.floorMod(at, bytes.length)] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void whatTheStoreHasBeyondItsRecordIsKept() throws Exception {
        StoredCluster lost = new StoredCluster(folder);
        Files.writeString(
                lost.node.file(), "collection:\n# two weeks\n  undeleteSeconds: 1209600\n", StandardOpenOption.APPEND);
        ClientKeys db = lost.client("db");
        JobRecord job = lost.open(db);
        PieceHeader unreported = lost.commit(job, db, 1);
        PieceHeader known = lost.commit(job, db, 10);
        lost.end(known);
        PieceHeader running = lost.commit(lost.open(db), db, 10);
        lost.copier().close();
        PieceHeader shrunk = lost.commit(lost.open(db), db, 2);
        ClientKeys late = lost.client("late");
        PieceHeader ofLate = lost.commit(lost.open(late), late, 3);
        Path bare = folder.resolve("bare");
        assertThat(withMbr(lost, "recover", "--dir", bare, "--yes").err()).contains("open already");
        lost.close();
        assertThat(withMbr(lost, "recover", "--dir", bare).err()).contains("--yes");
        assertThat(bare).doesNotExist();

        StoredCluster.Said said = withMbr(lost, "recover", "--dir", bare, "--yes");

        assertThat(said.exit()).as("%s", said).isEqualTo(ExitCode.INCOMPLETE);
        assertThat(said.out())
                .contains("4 backups of 25 files", "Skipped: 1", "Client late is not in the saved cluster state");
        NodeConfig node = NodeConfig.load(bare.resolve("nodes/l1/node.yml"));
        assertThat(node.listen()).isEqualTo(lost.node.listen());
        assertThat(node.collection().undelete()).hasDays(14);
        List<PieceHeader> backups = List.of(known, running, shrunk, ofLate);
        assertThat(listed(node))
                .containsExactlyInAnyOrderElementsOf(
                        backups.stream().map(p -> p.record().piece()).toList());
        ClusterState state = LogTailFile.read(
                        node.data().resolve("site/tail-" + lost.tail().lineage()))
                .materialize();
        EndedJobPieces ended = StoreGcClients.endedJobPieces(state, Long.MAX_VALUE);
        assertThat(backups).allSatisfy(p -> assertThat(ended.pieces()).containsEntry(p.job(), Optional.of(p.id())));
        assertThat(ended.isOrphaned(job.id(), unreported.id())).isTrue();
        assertThat(state.job(running.job()).orElseThrow().isGoodBackup()).isTrue();
        assertThat(state.job(shrunk.job()).orElseThrow().isGoodBackup()).isFalse();
        assertThat(state.holdOn(ofLate.record().piece(), late.client())).isPresent();
        assertThat(JobPlanner.domainKeyOf(StateQueries.of(state), ofLate.record())
                        .domain())
                .isEqualTo(ofLate.domain());

        assertThat(withMbr(lost, "recover", "--dir", bare, "--yes").err()).contains("overwrites nothing");
        withMbr(lost, "recover", "--dir", folder.resolve("again"), "--yes");
        assertThat(EpochGuard.open(folder.resolve("again/nodes/l1/data/promise"))
                        .max()
                        .n())
                .isGreaterThanOrEqualTo(
                        EpochGuard.open(node.data().resolve("promise")).max().n() + RecoveryPlan.MIN_EPOCH_LEAP);
    }

    @Test
    void theProofFailsWhereARecoveryWouldNotBeWhole() throws Exception {
        try (StoredCluster lost = new StoredCluster(folder)) {
            ClientKeys db = lost.client("db");
            lost.copier().close();
            lost.end(lost.commit(lost.open(db), db, 10));
            lost.copier().close();
            StoredCluster.Said good = withMbr(lost, "verify-mbr");
            assertThat(good.exit()).as("%s", good).isZero();
            assertThat(good.out()).contains("(80 B)", "PASSED");

            flip(lost.store.resolve("RECORD"), 100);
            flip(lost.store.resolve("packs/0000000001.pack"), 150);
            StoredCluster.Said bad = withMbr(lost, "verify-mbr");
            assertThat(bad.exit()).isEqualTo(ExitCode.FAILED);
            assertThat(bad.out()).contains("RECORD cannot be read", "lacks chunks", "0 were read", "FAILED");

            String text = Files.readString(lost.mbr);
            Files.writeString(
                    lost.mbr,
                    MbrFormat.print(
                                    MbrNodeBootstrap.readUnverified(lost.mbr),
                                    CertificateAuthority.generateKeyPair(new SecureRandom())
                                            .getPrivate())
                            + MbrFormat.keysLine(MbrFormat.keys(text).orElseThrow()));
            assertThat(withMbr(lost, "verify-mbr").err()).contains("do not match");
            Files.writeString(lost.mbr, text);
            flip(lost.passphrase, 0);
            assertThat(withMbr(lost, "verify-mbr").err()).contains("The passphrase does not open");
            flip(lost.mbr, -100);
            assertThat(withMbr(lost, "verify-mbr").err()).contains("is not usable");
        }
    }

    @Test
    void aDamagedCatalogIsRebuiltAndAMoveThatFailsChangesNothing() throws Exception {
        try (StoredCluster cluster = new StoredCluster(folder)) {
            ClientKeys db = cluster.client("db");
            PieceHeader piece = cluster.commit(cluster.open(db), db, 10);
            cluster.end(piece);
            cluster.commit(cluster.open(db), db, 10);
            cluster.copier().close();
            Path config = cluster.node.file();
            Files.writeString(
                    Files.createDirectories(CatalogLocation.folder(cluster.node))
                            .resolve("catalog.db"),
                    "rot".repeat(999));

            assertThat(StoredCluster.holdfast("catalog", "rebuild", "--config", config)
                            .err())
                    .contains("--anew");
            assertThat(StoredCluster.holdfast("catalog", "rebuild", "--config", config, "--anew")
                            .out())
                    .contains("set aside", "got 1 rows", "Skipped: 1");
            assertThat(StoredCluster.holdfast("catalog", "rebuild", "--config", config)
                            .out())
                    .contains("got 0 rows");

            assertThat(StoredCluster.holdfast(
                                    "catalog",
                                    "move",
                                    "--config",
                                    config,
                                    "--to",
                                    "jdbc:mariadb://127.0.0.1:1/none",
                                    "--password-file",
                                    cluster.passphrase)
                            .err())
                    .contains("127.0.0.1:1");
            assertThat(listed(NodeConfig.load(config)))
                    .containsExactly(piece.record().piece());
        }
    }

    @Test
    void noCopyIsLostToAnOlderRecordOrToAnotherCluster() throws Exception {
        try (StoredCluster cluster = new StoredCluster(folder)) {
            PrivateKey key = ClusterFolderLayout.readClusterKey(cluster.node.identity());
            LogTail older = cluster.tail();
            cluster.client("payroll");
            Files.writeString(cluster.store.resolve("RECORD"), "of another cluster");
            cluster.copier().close();
            new StateBackupWriter(cluster.node, () -> older, older.materialize()::epoch, InstantSource.system())
                    .close();

            assertThat(StateBackupFile.read(cluster.store, key, _ -> {})
                            .orElseThrow()
                            .tail())
                    .isEqualTo(cluster.tail());
            assertThat(cluster.store).isDirectoryContaining("glob:**RECORD.unread-*");
            assertThat(Files.readString(cluster.store.resolve("RECORD"), StandardCharsets.ISO_8859_1))
                    .doesNotContain("payroll");

            cluster.client("more");
            Files.createDirectories(cluster.store.resolve("RECORD.next/in the way"));
            StateBackupWriter failing = cluster.copier();
            failing.close();
            assertThat(failing.facts()).hasSize(1);
            assertThat(StateBackupFile.read(cluster.store, key, _ -> {})).isPresent();
        }
    }

    @Test
    void aStoreGainsItsKeysAndMendsACopyOfThem() throws Exception {
        try (StoredCluster cluster = new StoredCluster(folder)) {
            List<Path> copies = StoreKeysFile.copyPaths(cluster.store);
            cluster.copier().close();
            String whole = Files.readString(copies.getFirst());
            assertThat(StoreKeysFile.read(cluster.store, _ -> {}).orElseThrow().recoveryKeys())
                    .hasSize(1);

            Files.writeString(copies.getFirst(), whole.replace("acme", "acne"));
            List<String> unread = new ArrayList<>();
            assertThat(StoreKeysFile.read(cluster.store, unread::add)
                            .orElseThrow()
                            .mbr())
                    .isEqualTo(Files.readString(cluster.node.mbr()));
            assertThat(unread).singleElement().asString().contains("it is damaged");

            // The cluster state in the store is up to date, as in a store of release 0.2.
            Files.delete(copies.getLast());
            cluster.copier().close();
            assertThat(copies).allSatisfy(copy -> assertThat(copy).hasContent(whole));
        }
    }

    /** A kilobyte of a stolen client can stand for terabytes. */
    @Test
    void theProofOpensAChunkOnceHoweverOftenItIsNamed() throws Exception {
        try (StoredCluster lost = new StoredCluster(folder)) {
            ClientKeys thief = lost.client("thief");
            lost.end(lost.commit(lost.open(thief), thief, 2, 10_000));
            lost.copier().close();
            assertThat(withMbr(lost, "verify-mbr").out()).contains("(16 B)", "PASSED");
        }
    }
}
