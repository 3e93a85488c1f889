package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.MemoryBucket;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.chunk.folder.VaultCopy;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.chunk.folder.VaultMedium;
import io.holdfast.chunk.folder.VaultWriter;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import io.holdfast.standard.VaultResource;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The commands and the standard's reader, with nothing but a vault and the passphrase. */
@Tag("slow")
class VaultRecoveryTest {
    @TempDir
    Path folder;

    private StoredCluster lost;
    private Path vault;
    private Path bare;
    private ClientKeys db;

    @BeforeEach
    void makeCluster() throws Exception {
        lost = new StoredCluster(folder);
        // A node adds the keys to its MBR when it first starts.
        Files.write(lost.node.mbr(), Files.readAllBytes(lost.mbr));
        vault = Files.createDirectory(folder.resolve("vault"));
        bare = folder.resolve("bare");
        db = lost.client("db");
    }

    @AfterEach
    void closeCluster() throws IOException {
        lost.close();
    }

    private PieceHeader backup(ClientKeys client, int files) throws IOException {
        PieceHeader piece = lost.commit(lost.open(client), client, files);
        lost.end(piece);
        return piece;
    }

    private static UUID id(PieceHeader piece) {
        return piece.record().piece();
    }

    private static List<StateCommand.Expiring> expiring(PieceHeader piece) {
        return List.of(new StateCommand.Expiring(
                id(piece), piece.id(), piece.record().client(), Optional.of(piece.job()), "old"));
    }

    /** The cluster state forgets an expiry once the data has left both sites. */
    private void expire(PieceHeader piece) {
        lost.apply(new StateCommand.Expire(expiring(piece), "ada"));
        lost.apply(new StateCommand.ExpirySettled(List.of(id(piece))));
    }

    /** Writes these backups in this order, each with a pack of chunks and one for its header. */
    private void feed(VaultMedium medium, PieceHeader... pieces) throws IOException {
        VaultMarker marker =
                medium.prepare(MbrNodeBootstrap.readUnverified(lost.mbr).cluster());
        Instant until = Instant.now().plus(Duration.ofDays(9));
        try (StoreReader store = new StoreReader(lost.store);
                VaultWriter writer = new VaultWriter(
                        medium,
                        marker,
                        (ids, sink) -> {
                            for (ChunkId id : ids) {
                                sink.accept(store.read(id));
                            }
                        },
                        new VaultWriter.Options(
                                folder.resolve("mirrors"),
                                new Epoch(1, Site.LOCAL),
                                Duration.ofDays(1),
                                1 << 20,
                                _ -> "",
                                _ -> {},
                                InstantSource.system()))) {
            for (PieceHeader piece : pieces) {
                VaultBackup backup =
                        VaultBackup.of(piece.id(), piece.record(), "").withUntil(until);
                writer.commit(Map.of(until, List.of(writer.send(backup).orElseThrow())), () -> {});
            }
        }
        for (VaultMedium.ClusterFile file : VaultMedium.ClusterFile.values()) {
            medium.write(file, Files.readAllBytes(lost.store.resolve(file.name())), Optional.empty());
        }
    }

    private void saveStateAndFeed(PieceHeader... pieces) throws IOException {
        lost.copier().close();
        feed(VaultMedium.of(vault), pieces);
    }

    private StoredCluster.Said withVault(Object... args) {
        return StoredCluster.holdfast(
                Stream.concat(Stream.of(args), Stream.of("--passphrase-file", lost.passphrase, "--store", vault))
                        .toArray());
    }

    private void addVault(String name, Path location, String keep, String... groups) {
        lost.apply(new StateCommand.PutResource(
                new VaultResource(
                                name,
                                location.toString(),
                                Retention.parse(keep),
                                List.of(groups),
                                false,
                                Optional.empty(),
                                VaultResource.Access.NONE)
                        .toResource(UUID.randomUUID()),
                StateCommand.MUST_NOT_EXIST));
    }

    private StoredCluster.Said extract(Object backup) {
        return withVault("extract", backup, "--target", folder.resolve("out-" + UUID.randomUUID()));
    }

    private StoredCluster.Said recover() {
        return withVault("recover", "--dir", bare, "--yes");
    }

    private Path ownStore() {
        return RecoveryStagingFolder.storePath(bare, "l1");
    }

    private List<UUID> recovered() throws Exception {
        return NodeRecoveryTest.listed(NodeConfig.load(bare.resolve("nodes/l1/node.yml")));
    }

    private Map<Path, Instant> vaultFiles() throws IOException {
        try (Stream<Path> files = Files.walk(vault)) {
            return files.collect(Collectors.toMap(
                    file -> file, file -> Instant.ofEpochMilli(file.toFile().lastModified())));
        }
    }

    @Test
    void theNodeGetsACopyInOrderOfTime() throws Exception {
        PieceHeader expired = backup(db, 10);
        PieceHeader old = backup(db, 10);
        ClientKeys other = lost.client("other", lost.group("others"));
        addVault("shelf", vault, "P35D", ClusterFolderCreator.DEFAULT_GROUP);
        addVault("everything", Path.of("/mnt/share"), "P35D");
        backup(other, 1);
        backup(other, 1);
        expire(expired);
        lost.copier().close();
        PieceHeader shrunk = backup(db, 2);
        feed(VaultMedium.of(vault), shrunk, old, expired);
        Map<Path, Instant> before = vaultFiles();
        String[] counts = {
            "2 backups of 12 files", "keeps 1 backup that has expired", "lacks 2 backups", "Clients: other."
        };

        assertThat(withVault("verify-mbr").out()).contains(counts).contains("(16 B)", "PASSED");
        StoredCluster.Said said = recover();

        assertThat(said.exit()).as("%s", said).isZero();
        assertThat(said.out()).contains(counts);
        assertThat(vaultFiles()).isEqualTo(before);
        assertThat(recovered()).contains(id(old), id(shrunk));
        assertThat(Files.isSymbolicLink(ownStore())).isFalse();
        assertThat(ownStore()).isDirectoryNotContaining("glob:**/VAULT*");
        assertThat(FolderChunkStore.findIncarnation(ownStore())).isNotEqualTo(FolderChunkStore.findIncarnation(vault));
        try (StoreReader store = new StoreReader(ownStore())) {
            assertThat(store.pieces()).containsExactly(old.id(), shrunk.id());
        }
        assertThat(StoredCluster.holdfast(
                                "extract",
                                "db",
                                "--target",
                                folder.resolve("out"),
                                "--store",
                                ownStore(),
                                "--passphrase-file",
                                lost.passphrase)
                        .exit())
                .isZero();
    }

    @Test
    void refusalsComeBeforeTheCopyAndARepeatedCopyGoesOn() throws Exception {
        PieceHeader piece = backup(db, 10);
        saveStateAndFeed(piece);
        assertThat(withVault("recover", "--dir", bare).err()).contains("--yes");
        assertThat(withVault("recover", "--dir", bare, "--as-of", "1d").err()).contains("needs a bucket");
        assertThat(withVault("recover", "--dir", vault, "--yes").err()).contains("would be in the vault");
        Path huge = vault.resolve("packs/0000000099.pack");
        try (RandomAccessFile sparse = new RandomAccessFile(huge.toFile(), "rw")) {
            sparse.setLength(2 * Files.getFileStore(folder).getUsableSpace());
        }
        assertThat(recover().err()).contains("Mount a larger disk");
        Files.delete(huge);
        assertThat(bare).doesNotExist();
        Path stranger = Files.createFile(Files.createDirectories(ownStore()).resolve("STORE"));
        assertThat(recover().err()).contains("is not empty");
        Files.delete(stranger);

        VaultCopy interrupted = new VaultCopy(vault, ownStore());
        var _ = interrupted.run(_ -> false, _ -> {});
        // Only a copy that goes on can do without these chunks.
        Files.write(vault.resolve("packs/0000000001.pack"), new byte[0]);

        assertThat(recover().exit()).isZero();
        assertThat(recovered()).containsExactly(id(piece));
    }

    @Test
    void damageCostsOnlyTheBackupsThatNeedIt() throws Exception {
        PieceHeader withoutChunk = backup(db, 10);
        PieceHeader withoutHeader = backup(db, 10);
        PieceHeader whole = backup(db, 10);
        saveStateAndFeed(withoutChunk, withoutHeader, whole);
        NodeRecoveryTest.flip(vault.resolve("packs/0000000001.pack"), -1);
        NodeRecoveryTest.flip(vault.resolve("packs/0000000007.pack"), -1);

        StoredCluster.Said said = recover();

        assertThat(said.exit()).as("%s", said).isEqualTo(ExitCode.INCOMPLETE);
        assertThat(said.out())
                .contains("! Backup " + id(withoutChunk), "! Backup " + id(withoutHeader))
                .doesNotContain("The vault lacks");
        assertThat(recovered()).containsExactly(id(whole));
    }

    enum Loss {
        PACK_AND_INDEX,
        PACK,
        INDEX_AND_END_OF_PACK,
        END_OF_PACK,
        ONE_BIT
    }

    /** The cluster state is older than the lost backup, so only the vault can tell. */
    @ParameterizedTest
    @EnumSource
    void aLostHeaderIsNeverPassedOverForAnOlderBackup(Loss loss) throws Exception {
        PieceHeader old = backup(db, 3);
        lost.copier().close();
        feed(VaultMedium.of(vault), old, backup(db, 3));
        Path pack = vault.resolve("packs/0000000007.pack");
        switch (loss) {
            case PACK_AND_INDEX, PACK -> Files.delete(pack);
            case INDEX_AND_END_OF_PACK, END_OF_PACK -> Files.write(pack, Arrays.copyOf(Files.readAllBytes(pack), 150));
            case ONE_BIT -> NodeRecoveryTest.flip(pack, -1);
        }
        if (loss == Loss.PACK_AND_INDEX || loss == Loss.INDEX_AND_END_OF_PACK) {
            Files.delete(vault.resolve("packs/0000000007.idx"));
        }

        StoredCluster.Said byClient = extract("db");

        assertThat(List.of(
                        byClient.exit(),
                        withVault("ls", "db").exit(),
                        withVault("backups").exit(),
                        withVault("verify-mbr").exit(),
                        recover().exit(),
                        extract(id(old)).exit(),
                        reader("list", vault).exit(),
                        reader("restore", vault, lost.passphrase, id(old), folder.resolve("python"))
                                .exit()))
                .containsExactly(
                        ExitCode.REFUSED,
                        ExitCode.REFUSED,
                        ExitCode.INCOMPLETE,
                        ExitCode.FAILED,
                        ExitCode.INCOMPLETE,
                        ExitCode.DONE,
                        1,
                        0);
        assertThat(byClient.err()).contains("name its id: " + id(old));
        assertThat(recovered()).containsExactly(id(old));
    }

    @Test
    void lostChunksHideNoBackup() throws Exception {
        PieceHeader old = backup(db, 3);
        PieceHeader newest = backup(db, 3);
        saveStateAndFeed(old, newest);
        Files.delete(vault.resolve("packs/0000000001.pack"));

        StoredCluster.Said said = extract("db");

        assertThat(said.exit()).as("%s", said).isZero();
        assertThat(said.err()).contains("id " + id(newest));
    }

    @Test
    void aDamagedStoreDoesNotPassOverTheNewestBackupEither() throws Exception {
        PieceHeader old = backup(db, 3);
        backup(db, 3);
        Path pack = lost.store.resolve("packs/0000000001.pack");
        int endOfHeader = (int) Files.size(pack);
        backup(lost.client("whole"), 3);
        lost.copier().close();
        NodeRecoveryTest.flip(pack, endOfHeader - 1);
        Function<Object, StoredCluster.Said> extract = backup -> StoredCluster.holdfast(
                "extract",
                backup,
                "--target",
                folder.resolve("out-" + backup),
                "--store",
                lost.store,
                "--passphrase-file",
                lost.passphrase);

        assertThat(extract.apply("db").exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(extract.apply(id(old)).exit()).isZero();
        assertThat(extract.apply("whole").exit()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "P35D, 0, 1", // it is behind
        "P35D, 1, 0", // its first copy, which begins with the newest, was interrupted
        "forever, 1, 0",
        "last 1, 0, 1"
    })
    void aBackupThatTheVaultShouldHaveIsAProblem(String keep, int copied, int absent) throws Exception {
        addVault("shelf", Path.of("/mnt/elsewhere"), keep);
        List<PieceHeader> pieces = List.of(backup(db, 1), backup(db, 1));
        saveStateAndFeed(pieces.get(copied));

        StoredCluster.Said tried = withVault("verify-mbr");
        StoredCluster.Said said = recover();

        assertThat(List.of(tried.exit(), said.exit())).containsExactly(ExitCode.FAILED, ExitCode.INCOMPLETE);
        assertThat(said.out()).contains("! Backup " + id(pieces.get(absent)), "is recovered");
        assertThat(recovered()).containsExactly(id(pieces.get(copied)));
    }

    @Test
    void aBackupPastTheVaultsRetentionIsNoProblem() throws Exception {
        addVault("shelf", vault, "last 1");
        backup(db, 1);
        saveStateAndFeed(backup(db, 1));

        assertThat(withVault("verify-mbr").out()).contains("lacks 1 backup", "PASSED");
        assertThat(recover().exit()).isZero();
    }

    @Test
    void aVaultDoesNotReviveWhatEndsInAStoreBesideIt() throws Exception {
        PieceHeader kept = backup(db, 1);
        PieceHeader ending = backup(db, 1);
        lost.apply(new StateCommand.EndLater(expiring(ending), Optional.empty(), Long.MAX_VALUE, "ada", "hacked"));
        saveStateAndFeed(kept);

        assertThat(withVault("extract", "db", "--target", folder.resolve("a"), "--store", lost.store)
                        .err())
                .contains("id " + id(kept));
    }

    /** A failover has lost the keyring under which the backup's key is sealed. */
    @Test
    void keysThatWereSetAsideOpenTheirBackups() throws Exception {
        PieceHeader piece = backup(db, 3);
        saveStateAndFeed(piece);
        StoreKeysFile before = StoreKeysFile.read(vault, _ -> {}).orElseThrow();
        SecureRandom random = new SecureRandom();
        char[] passphrase = Files.readString(lost.passphrase).toCharArray();
        Supplier<Keyring.Unlocked> newKeyring = () -> Keyring.create(
                before.cluster(),
                passphrase,
                _ -> new byte[1],
                new Keyring.Author("ada", Instant.now(), new Epoch(1, Site.LOCAL)),
                random);
        Keyring.Unlocked lostKeyring = newKeyring.get();
        StoreKeysFile aside = before.withDomainKeys(List.of(lost.keyUnder(lostKeyring)), new Epoch(1, Site.LOCAL));
        Function<Keyring.Unlocked, byte[]> with = ring -> new StoreKeysFile(
                        before.cluster(), before.mbr(), aside.recoveryKeys(), Optional.of(ring.keyring()))
                .bytes();
        VaultMedium medium = VaultMedium.of(vault);
        feed(medium);
        medium.write(VaultMedium.ClusterFile.KEYS, with.apply(newKeyring.get()), Optional.empty());
        assertThat(extract(id(piece)).exit()).isNotZero();

        medium.setKeysAside("damaged".getBytes(StandardCharsets.UTF_8));
        medium.setKeysAside(with.apply(lostKeyring));

        assertThat(List.of(
                        extract(id(piece)).exit(),
                        reader("restore", vault, lost.passphrase, id(piece), folder.resolve("python"))
                                .exit()))
                .containsOnly(0);
    }

    @Test
    void theNodeGetsTheKeysThatWereSetAside() throws Exception {
        saveStateAndFeed(backup(db, 1));
        Path aside = Files.copy(vault.resolve("KEYS"), vault.resolve("KEYS.unread-0123456789abcdef"));

        assertThat(recover().exit()).isZero();

        assertThat(ownStore().resolve(aside.getFileName())).hasSameBinaryContentAs(aside);
    }

    @Test
    void backupsThatEndInTheClusterAreStillChosenUnlessTheyAreBad() throws Exception {
        PieceHeader expired = backup(db, 1);
        Thread.sleep(1_100);
        PieceHeader ending = backup(db, 1);
        ClientKeys hit = lost.client("hit");
        PieceHeader bad = backup(hit, 1);
        expire(expired);
        lost.apply(new StateCommand.EndLater(expiring(ending), Optional.empty(), Long.MAX_VALUE, "ada", "old"));
        lost.apply(new BackupMarks(
                        hit.client(),
                        List.of(new BackupMarks.MarkedBackup(
                                id(bad), bad.record().backupTimeMicros(), BackupMark.BAD, "")),
                        StateCommand.MUST_NOT_EXIST)
                .toCommand());
        saveStateAndFeed(bad, ending, expired);

        assertThat(withVault("backups").out())
                .doesNotContainIgnoringCase("ending")
                .hasLineCount(4);
        assertThat(withVault("extract", "db", "--target", folder.resolve("a")).err())
                .contains("id " + id(ending));
        assertThat(withVault(
                                "extract",
                                "db",
                                "--target",
                                folder.resolve("b"),
                                "--at",
                                Micros.toInstant(expired.record().backupTimeMicros() + 1_000))
                        .err())
                .contains("id " + id(expired));
        assertThat(withVault("extract", "hit", "--target", folder.resolve("c")).exit())
                .isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void theStandardsReaderReadsAFolderAndACopyOfABucket() throws Exception {
        PieceHeader first = backup(db, 3);
        PieceHeader second = backup(db, 3);
        saveStateAndFeed(second, first);
        MemoryBucket bucket = new MemoryBucket(InstantSource.system(), false);
        feed(VaultMedium.of(bucket, MemoryBucket.SETTINGS.location()), second, first);
        Path download = folder.resolve("download");
        List<Bucket.Item> items = new ArrayList<>();
        bucket.list("", items::add);
        for (Bucket.Item item : items) {
            Path file = download.resolve(item.key());
            Files.createDirectories(file.getParent());
            Files.write(file, bucket.read(item.key(), item.version(), 0, (int) item.bytes()));
        }

        for (Path store : List.of(vault, download)) {
            Path target = Path.of(store + "-restored");
            StoredCluster.Said listed = reader("list", store);
            assertThat(listed.exit()).as("%s", listed).isZero();
            assertThat(listed.out())
                    .hasLineCount(2)
                    .contains(id(first).toString(), id(second).toString());
            StoredCluster.Said restored = reader("restore", store, lost.passphrase, id(first), target);
            assertThat(restored.exit()).as("%s", restored).isZero();
            assertThat(target.resolve("10000000000/10000000002")).hasBinaryContent(new byte[] {0, 0, 0, 0, 0, 0, 0, 3});
        }

        for (Bucket.Item item : bucket.items("packs/0000000007-")) {
            Files.delete(download.resolve(item.key()));
        }
        assertThat(reader("list", download).exit()).isOne();
    }

    private static StoredCluster.Said reader(Object... args) throws Exception {
        Process process = new ProcessBuilder(Stream.concat(
                                Stream.of("/usr/bin/python3", "../standard/reader.py"),
                                Stream.of(args).map(String::valueOf))
                        .toList())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new StoredCluster.Said(process.waitFor(), said, "");
    }
}
