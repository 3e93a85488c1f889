package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.MemoryBucket;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A vault in a folder and in a bucket, as its writers and the standard's readers see it. */
class VaultTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final Epoch LOCAL = new Epoch(1, Site.LOCAL);
    private static final Epoch DR = new Epoch(2, Site.DR);
    private static final Duration GRACE = Duration.ofDays(1);

    enum Place {
        FOLDER,
        BUCKET,
        LOCKED_BUCKET
    }

    /** The tests make thousands of small files durable. */
    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            Path memory = Path.of("/dev/shm");
            return Files.isWritable(memory)
                    ? Files.createTempDirectory(memory, "vault")
                    : Files.createTempDirectory("vault");
        }
    }

    @TempDir(factory = InMemory.class)
    Path temp;

    private Instant now = Instant.now();
    private final MemoryBucket bucket = new MemoryBucket(() -> now, false);
    private final Map<ChunkId, byte[]> site = new HashMap<>();
    private final Map<ChunkId, List<ChunkId>> framesOf = new HashMap<>();
    private final AtomicLong sent = new AtomicLong();
    private final ChunkSealer sealer = Samples.sealer();
    private VaultWriter.Throttle interference = _ -> {};
    private Place place = Place.FOLDER;
    private int backups;
    private int readers;

    private Path folder() {
        return temp.resolve("vault");
    }

    private VaultMedium medium() {
        return place == Place.FOLDER
                ? VaultMedium.of(folder())
                : VaultMedium.of(bucket, MemoryBucket.SETTINGS.location());
    }

    private void prepare(Place where) throws IOException {
        place = where;
        bucket.locks = where == Place.LOCKED_BUCKET;
        Files.createDirectories(folder());
        var _ = medium().prepare(CLUSTER);
    }

    private VaultWriter writer(Epoch epoch) throws IOException {
        return writer(epoch, medium());
    }

    private VaultWriter writer(Epoch epoch, VaultMedium medium) throws IOException {
        return new VaultWriter(
                medium,
                medium.marker(CLUSTER).orElseThrow(),
                (ids, sink) -> {
                    for (ChunkId id : ids) {
                        if (site.containsKey(id)) {
                            sink.accept(site.get(id));
                        }
                    }
                },
                new VaultWriter.Options(
                        temp.resolve(epoch.site().word()),
                        epoch,
                        GRACE,
                        5_000,
                        _ -> "series",
                        bytes -> {
                            interference.beforeSending(bytes);
                            sent.addAndGet(bytes);
                        },
                        () -> now));
    }

    private ChunkId store(byte[] frame) {
        site.put(Frame.id(frame), frame);
        return Frame.id(frame);
    }

    /** A backup with one folder for each three chunks. Chunks and folders with equal numbers are shared. */
    private VaultBackup backup(int days, int fromChunk, int toChunk) {
        List<ChunkId> all = new ArrayList<>();
        List<ChunkId> folders = new ArrayList<>();
        for (int first = fromChunk; first < toChunk; first += 3) {
            List<ChunkId> chunks = IntStream.range(first, Math.min(toChunk, first + 3))
                    .mapToObj(n -> store(Samples.dataFrame(sealer, n, 1_000)))
                    .toList();
            folders.add(store(sealer.node(Samples.bytes(first, 20), chunks).frame()));
            all.addAll(chunks);
        }
        ChunkSealer.Sealed root = sealer.node(Samples.bytes(- ++backups, 20), folders);
        PieceHeader sample = Samples.piece(root.reference());
        PieceHeader header = Samples.like(sample, sample.record().withPiece(new UUID(9, backups)), false);
        all.addAll(folders);
        all.addAll(List.of(store(root.frame()), store(header.frame())));
        framesOf.put(header.id(), all);
        return VaultBackup.of(header.id(), header.record(), "series")
                .withUntil(now.plus(Duration.ofDays(days)).truncatedTo(ChronoUnit.SECONDS));
    }

    private static void commit(VaultWriter writer, VaultBackup backup) throws IOException {
        writer.commit(Map.of(backup.until(), List.of(writer.send(backup).orElseThrow())), () -> {});
    }

    private VaultBackup copy(Epoch epoch, VaultBackup backup) throws IOException {
        try (VaultWriter writer = writer(epoch)) {
            commit(writer, backup);
        }
        return backup;
    }

    private VaultCheck.Result check(Epoch epoch) throws IOException {
        try (VaultWriter writer = writer(epoch)) {
            return new VaultCheck(writer, now).run(new SplittableRandom(1), true, Set.of());
        }
    }

    private VaultContents contents(Epoch epoch) throws IOException {
        try (VaultWriter writer = writer(epoch)) {
            return writer.contents();
        }
    }

    private void pass(int days) {
        now = now.plus(Duration.ofDays(days)).plusSeconds(60);
    }

    /** What a reader finds that has only the vault. */
    private List<ChunkId> inventory() throws Exception {
        Path store = folder();
        if (place != Place.FOLDER) {
            store = temp.resolve("fetched" + readers++);
            assertThat(BucketRecovery.fetchInto(store, MemoryBucket.SETTINGS, Instant.MAX, _ -> bucket)
                            .problems())
                    .isEmpty();
        }
        return FolderChunkStore.readInventory(store).stream()
                .map(ChunkStore.TailEntry::id)
                .toList();
    }

    private void assertWhole(VaultBackup... kept) throws Exception {
        List<ChunkId> needed = Stream.of(kept)
                .flatMap(backup -> framesOf.get(backup.header()).stream())
                .distinct()
                .toList();
        assertThat(inventory()).containsAll(needed);
        List<ChunkId> read = new ArrayList<>();
        VaultMedium medium = medium();
        try (VaultReader reader =
                new VaultReader(medium, medium.marker(CLUSTER).orElseThrow(), temp.resolve("read" + readers++))) {
            reader.read(needed, frame -> read.add(Frame.id(frame)));
        }
        assertThat(read).containsExactlyInAnyOrderElementsOf(needed);
    }

    @ParameterizedTest
    @EnumSource
    void theOtherSiteGoesOnWithoutSendingAChunkAgain(Place where) throws Exception {
        prepare(where);
        VaultBackup first = copy(LOCAL, backup(5, 0, 30));
        VaultBackup second = backup(5, 0, 90);
        long limit = sent.get() + 30_000;
        interference = _ -> {
            if (sent.get() > limit) {
                throw new IOException("the site is lost");
            }
        };
        assertThatThrownBy(() -> copy(LOCAL, second)).hasMessage("the site is lost");
        interference = _ -> {};
        assertThat(contents(DR).backups()).containsOnlyKeys(first.id());

        var _ = copy(DR, second);

        assertWhole(first, second);
        assertThat(inventory()).doesNotHaveDuplicates();
        assertThat(VaultContents.readAll(temp.resolve("dr")).getFirst().backups())
                .isEqualTo(Map.of(first.id(), first.until(), second.id(), second.until()));
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderOfAnEarlierEpochCommitsNothing(Place where) throws Exception {
        prepare(where);
        try (VaultWriter old = writer(LOCAL)) {
            VaultBackup atDr = copy(DR, backup(5, 0, 20));
            assertThatThrownBy(() -> commit(old, backup(5, 10, 40))).isInstanceOf(VaultWriter.Outdated.class);
            assertWhole(atDr);
            assertThat(contents(DR).backups()).containsOnlyKeys(atDr.id());
        }
        assertThatThrownBy(() -> writer(LOCAL)).hasMessageContaining("later epoch");
    }

    @Test
    void theKeyOfTheBucketDeletesNothingThatAKeptBackupSharesWithAnOlderOne() throws Exception {
        prepare(Place.LOCKED_BUCKET);
        VaultBackup old = copy(LOCAL, backup(1, 0, 30));
        VaultBackup kept = copy(DR, backup(100, 0, 33));
        medium().write(VaultMedium.ClusterFile.KEYS, new byte[] {1}, Optional.of(kept.until()));
        pass(99);

        for (Bucket.Item item : bucket.items("")) {
            var _ = bucket.delete(item.key(), item.version());
        }

        assertWhole(kept);
        assertThat(inventory()).doesNotContain(old.header());
        assertThat(medium().read(VaultMedium.ClusterFile.KEYS)).isPresent();
    }

    @ParameterizedTest
    @EnumSource
    void spaceIsFreedAfterTheDateAlsoWhenTheClusterHasNothingAnyMore(Place where) throws Exception {
        prepare(where);
        VaultBackup gone = copy(LOCAL, backup(3, 0, 90));
        VaultBackup kept = copy(LOCAL, backup(300, 3, 4));
        site.clear();
        pass(2);
        assertThat(check(LOCAL).freedBytes()).isZero();
        assertWhole(gone, kept);

        for (int day = 0; day < 3; day++) {
            pass(where == Place.LOCKED_BUCKET ? 10 : 2);
            var _ = check(LOCAL);
            assertWhole(kept);
        }

        // A pack stays locked for the backup that has used it, also after its one chunk was moved.
        assertThat(contents(LOCAL).bytes()).isLessThan(where == Place.LOCKED_BUCKET ? 9_000 : 4_000);
        assertThat(contents(LOCAL).backups()).containsOnlyKeys(kept.id());
    }

    @ParameterizedTest
    @EnumSource
    void aBackupDoesNotRelyOnAPackThatIsAboutToBeDeleted(Place where) throws Exception {
        prepare(where);
        var _ = copy(LOCAL, backup(1, 0, 30));
        var _ = copy(LOCAL, backup(300, 100, 101));
        pass(10);
        VaultBackup revived = backup(300, 0, 30);
        try (VaultWriter slow = writer(LOCAL)) {
            PieceHeader header = slow.send(revived).orElseThrow();
            Files.move(temp.resolve("local"), temp.resolve("aside"));
            for (int day = 0; day < 2; day++) {
                var _ = check(LOCAL);
                pass(2);
            }
            Files.move(temp.resolve("local"), temp.resolve("other leader"));
            Files.move(temp.resolve("aside"), temp.resolve("local"));
            assertThatThrownBy(() -> slow.commit(Map.of(revived.until(), List.of(header)), () -> {}))
                    .isInstanceOf(IOException.class);
        }
        assertWhole(copy(LOCAL, revived));
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> all = Files.list(folder().resolve("packs"))) {
            return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"flipped", "cut", "deleted", "index deleted", "index damaged"})
    void damageToAnyPackIsRepaired(String damage) throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 6));
        for (Path pack : files(".pack")) {
            Path index = Path.of(pack.toString().replace(".pack", ".idx"));
            byte[] bytes = Files.readAllBytes(pack);
            switch (damage) {
                case "flipped" -> flip(pack);
                case "cut" -> Files.write(pack, Arrays.copyOf(bytes, bytes.length - 5));
                case "deleted" -> delete(pack);
                case "index deleted" -> Files.delete(index);
                default -> Files.write(index, new byte[80]);
            }

            var _ = check(LOCAL);

            assertWhole(backup);
            assertThat(contents(LOCAL).backups()).containsOnlyKeys(backup.id());
        }
    }

    @Test
    void aNewLeaderRebuildsALostIndexFromItsPack() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 20));
        site.clear();
        for (Path index : files(".idx")) {
            Files.delete(index);
        }
        assertThat(contents(DR).backups()).containsOnlyKeys(backup.id());
        assertThat(files(".idx")).hasSameSizeAs(files(".pack"));
        assertWhole(backup);
    }

    @Test
    void aBackupThatCannotBeRepairedIsNotShownAndNothingIsFreed() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 20));
        site.clear();
        delete(files(".pack").getFirst());
        List<Path> rest = files(".pack");
        for (int day = 0; day < 3; day++) {
            pass(2);
            var _ = check(LOCAL);
        }
        assertThat(contents(LOCAL).backups()).isEmpty();
        assertThat(contents(LOCAL).incomplete()).containsExactly(backup.id());
        assertThat(files(".pack")).containsAll(rest);
    }

    private void delete(Path pack) throws IOException {
        Files.delete(pack);
        Files.delete(Path.of(pack.toString().replace(".pack", ".idx")));
    }

    private static void flip(Path pack) throws IOException {
        byte[] bytes = Files.readAllBytes(pack);
        bytes[bytes.length - 5] ^= 1;
        Files.write(pack, bytes);
    }

    @Test
    void aBackupThatHasLostItsHeaderAndChunksStaysKnownAsIncomplete() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 20));
        site.clear();
        delete(files(".pack").getFirst());
        delete(files(".pack").getLast());
        for (int day = 0; day < 3; day++) {
            var _ = check(LOCAL);
            assertThat(contents(LOCAL).incomplete()).containsExactly(backup.id());
            pass(2);
        }
        assertThat(inventory()).containsOnlyOnce(backup.header());
    }

    @Test
    void aNewLeaderKeepsAnUnreadableHeaderAndItsChunksUntilTheSiteGivesIt() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 20));
        var _ = copy(LOCAL, backup(20, 30, 31));
        flip(files(".pack").get(files(".pack").size() - 3));
        byte[] header = site.remove(backup.header());
        List<Path> packs = files(".pack");
        for (int day = 0; day < 3; day++) {
            pass(2);
            var _ = check(DR);
            assertThat(contents(DR).unreadablePacks()).isOne();
            assertThat(contents(DR).isIntact()).isFalse();
        }
        assertThat(files(".pack")).isEqualTo(packs);

        site.put(backup.header(), header);
        var _ = check(DR);
        assertThat(contents(DR).isIntact()).isTrue();
        assertThat(contents(DR).backups()).containsEntry(backup.id(), backup.until());
        assertWhole(backup);
    }

    @Test
    void aRepairOfAHeaderThatBrokeOffIsFinishedByTheNextCheck() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup backup = copy(LOCAL, backup(30, 0, 6));
        flip(files(".pack").getLast());
        interference = _ -> {
            throw new IOException("the link is cut");
        };
        assertThatThrownBy(() -> check(LOCAL)).hasMessage("the link is cut");
        interference = _ -> {};

        var _ = check(LOCAL);

        assertWhole(backup);
    }

    @Test
    void aNewLeaderTellsOnceOfBackupsThatHaveVanished() throws Exception {
        prepare(Place.FOLDER);
        var _ = copy(LOCAL, backup(30, 0, 6));
        delete(files(".pack").getLast());

        var _ = check(DR);
        assertThat(contents(DR).vanishedPacks()).isOne();
        assertThat(contents(DR).isIntact()).isFalse();
        var _ = check(DR);
        assertThat(contents(DR).isIntact()).isTrue();
    }

    @Test
    void aCheckAsksForNoLockThatItsLeaderHasSet() throws Exception {
        prepare(Place.LOCKED_BUCKET);
        VaultMedium medium = medium();
        try (VaultWriter writer = writer(LOCAL, medium)) {
            commit(writer, backup(30, 0, 30));
        }
        bucket.fails = request -> request.startsWith("lock");
        try (VaultWriter writer = writer(LOCAL, medium)) {
            assertThat(new VaultCheck(writer, now)
                            .run(new SplittableRandom(1), true, Set.of())
                            .damagedPacks())
                    .isZero();
        }
        assertThatThrownBy(() -> check(DR)).as("a new leader asks").hasMessage("The bucket is away");
    }

    @Test
    void aPulledDiskKeepsWhatItHadAndItsMountPointStaysEmpty() throws Exception {
        prepare(Place.FOLDER);
        VaultBackup first = copy(LOCAL, backup(30, 0, 20));
        VaultBackup second = backup(30, 20, 80);
        AtomicInteger packs = new AtomicInteger();
        interference = _ -> {
            if (packs.incrementAndGet() == 3) {
                Files.move(folder(), temp.resolve("pulled"));
                Files.createDirectory(folder());
            }
        };
        assertThatThrownBy(() -> copy(LOCAL, second)).isInstanceOf(IOException.class);
        assertThat(folder()).isEmptyDirectory();
        assertThat(medium().marker(CLUSTER)).isEmpty();

        Files.move(temp.resolve("pulled"), folder(), StandardCopyOption.REPLACE_EXISTING);
        assertWhole(first);
        try (StoreReader reader = new StoreReader(folder())) {
            assertThat(reader.damageMessages()).isEmpty();
            assertThat(reader.pieces()).containsExactly(first.header());
        }
        assertWhole(first, copy(LOCAL, second));
    }

    @Test
    void aWriterDoesNotGoOnAtAnotherDisk() throws Exception {
        prepare(Place.FOLDER);
        try (VaultWriter writer = writer(LOCAL)) {
            Files.move(folder(), temp.resolve("pulled"));
            prepare(Place.FOLDER);
            assertThatThrownBy(() -> commit(writer, backup(5, 0, 20))).hasMessageContaining("was pulled");
        }
        assertThat(folder().resolve("packs")).isEmptyDirectory();
    }

    @ParameterizedTest
    @EnumSource(names = {"FOLDER", "BUCKET"})
    void onlyAnEmptyPlaceBecomesAVaultAndNoNodeTakesItOver(Place where) throws Exception {
        prepare(where);
        var _ = copy(LOCAL, backup(5, 0, 3));
        assertThat(medium().prepare(CLUSTER)).isEqualTo(medium().marker(CLUSTER).orElseThrow());
        assertThatThrownBy(() -> medium().prepare(new UUID(2, 2))).hasMessageContaining("another cluster");
        var _ = inventory();
        Path store = where == Place.FOLDER ? folder() : temp.resolve("fetched0");
        assertThatThrownBy(() -> FolderChunkStore.open(store, FolderChunkStore.Options.DEFAULT))
                .hasMessageContaining("it is a vault");

        Files.deleteIfExists(folder().resolve("VAULT"));
        var _ = bucket.delete("VAULT", Bucket.LATEST_VERSION);
        assertThatThrownBy(() -> medium().prepare(CLUSTER)).hasMessageContaining("neither empty nor a vault");
    }

    /** Copies, checks and failovers, of which any request may fail or lose its answer. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void everyBackupThatWasShownIsWholeUntilItsDate(long seed) throws Exception {
        prepare(seed % 2 == 0 ? Place.LOCKED_BUCKET : Place.BUCKET);
        SplittableRandom random = new SplittableRandom(seed);
        Epoch epoch = LOCAL;
        List<VaultBackup> shown = new ArrayList<>();
        for (int step = 0; step < 30; step++) {
            AtomicInteger requests = new AtomicInteger(random.nextBoolean() ? random.nextInt(1, 40) : -1);
            bucket.fails = step % 2 == 0 ? _ -> requests.decrementAndGet() == 0 : _ -> false;
            bucket.losesAnswer = step % 2 == 1 ? _ -> requests.decrementAndGet() == 0 : _ -> false;
            site.clear();
            int from = random.nextInt(30);
            VaultBackup backup = backup(random.nextInt(1, 20), from, from + random.nextInt(1, 15));
            try {
                shown.add(copy(epoch, backup));
                var _ = check(epoch);
            } catch (IOException e) {
                assertThat(e).hasMessageMatching("The bucket is away|The answer is lost");
            }
            bucket.fails = _ -> false;
            bucket.losesAnswer = _ -> false;
            pass(random.nextInt(4));
            epoch = random.nextInt(4) == 0
                    ? new Epoch(epoch.n() + 1, epoch.site().peer())
                    : epoch;
            shown.removeIf(old -> old.until().isBefore(now));
            if (!shown.isEmpty() && step % 3 == 2) {
                assertWhole(shown.toArray(VaultBackup[]::new));
            }
        }
        assertThat(contents(epoch).backups())
                .containsKeys(shown.stream().map(VaultBackup::id).toArray(UUID[]::new));
    }
}
