package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.ReadPlanner;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.Bucket.Item;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.bucket.MemoryBucket;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.common.Waits;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store and its bucket: outages, sweeps, thieves, lost machines. The tests run the mover's rounds themselves. */
@Tag("slow")
class BucketSettingsFileTest {
    private static final GcEvent.SyncState CALM = GcEvent.SyncState.unfrozen("ACTIVE");
    private static final long DAY = 86_400_000_000L;

    @TempDir
    Path temp;

    private volatile Duration ahead = Duration.ZERO;
    private final InstantSource clock = () -> Instant.now().plus(ahead);
    private final MemoryBucket bucket = new MemoryBucket(clock, true);
    private final Bucket.Opener opener = _ -> bucket;
    private final List<byte[]> first = Samples.pieceFrames(1, 30);
    private final List<byte[]> second = Samples.pieceFrames(2, 30);
    private BucketSettings settings = MemoryBucket.SETTINGS;
    private int packBytes = 9000;
    private Path folder;
    private FolderChunkStore store;
    private long day;

    @BeforeEach
    void attach() throws IOException {
        folder = temp.resolve("store");
        BucketSettingsFile.attach(folder, settings, opener);
        store = open(folder);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private FolderChunkStore open(Path at) throws IOException {
        return FolderChunkStore.open(at, new FolderChunkStore.Options(packBytes), DiskIo.REAL, opener, clock);
    }

    private void reopen() throws IOException {
        store.abandon();
        BucketSettingsFile.write(folder, settings);
        store = open(folder);
    }

    private BucketUploader mover() {
        return store.bucketUploader().orElseThrow();
    }

    private void drain() {
        BucketPackBackendTest.drain(mover());
    }

    /** Also the tail. */
    private void flush() throws IOException {
        ahead = ahead.plus(settings.tail());
        drain();
        assertThat(mover().status().waitingBytes()).isZero();
    }

    private ChunkId put(List<byte[]> frames) throws IOException {
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        assertThat(store.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
        store.release(Samples.SESSION);
        return Samples.id(frames.getLast());
    }

    /** Both pieces, with their chunks mixed in every pack. @return the first */
    private ChunkId putBoth() throws IOException {
        for (int i = 0; i < 30; i++) {
            store.append(Samples.SESSION, first.get(i), 0, first.get(i).length);
            store.append(Samples.SESSION, second.get(i), 0, second.get(i).length);
        }
        put(second);
        return put(first);
    }

    private static List<byte[]> locked(List<byte[]> piece, String lock) throws IOException {
        List<byte[]> frames = new ArrayList<>(piece);
        PieceHeader header = PieceHeader.parse(frames.removeLast());
        CatalogRecord record = header.record();
        Map<String, String> fields = new TreeMap<>(record.optional());
        fields.put(PolicyResource.LOCK, lock);
        frames.add(Samples.like(header, record.with(record.sizeBytes(), fields), false)
                .frame());
        return frames;
    }

    private GcEvent.Order order() {
        return new GcEvent.Order(Epoch.parse("1.local"), day * DAY, day * DAY, 0);
    }

    private void sweep(ChunkId expired) throws IOException {
        for (int i = 0; i < 2; i++) {
            day += 2;
            store.runMarkPhase(order(), Set.of(expired), EndedJobPieces.NONE);
        }
        store.sweep(order(), CALM);
        assertThat(store.holds(expired)).isFalse();
    }

    private static void assertWhole(FolderChunkStore in, List<byte[]> frames) throws IOException {
        for (byte[] frame : frames) {
            assertThat(in.read(Samples.id(frame))).isEqualTo(frame);
        }
    }

    private FolderChunkStore fetched(Instant asOf) throws Exception {
        Path other = Files.createTempDirectory(temp, "fetched");
        BucketRecovery.fetchInto(other, settings, asOf, opener);
        return open(other);
    }

    private long storedBytes() {
        return bucket.items("packs/").stream()
                .filter(item -> item.key().endsWith(".pack"))
                .mapToLong(Item::bytes)
                .sum();
    }

    private long requests() {
        return bucket.traffic().requests();
    }

    @Test
    void theBucketAloneIsTheStore() throws Exception {
        Files.writeString(folder.resolve(FolderChunkStore.STATE_FILE_PREFIX), "the record");
        Files.writeString(folder.resolve(FolderChunkStore.KEYS_FILE_PREFIX), "the keys");
        put(first);
        drain();
        assertThat(mover().status().waitingBytes()).as("the tail").isPositive();
        flush();
        assertThat(mover().status().storedBytes()).isEqualTo(storedBytes());
        long before = requests();
        assertWhole(store, first);
        assertThat(requests()).as("chunks come from the bucket").isGreaterThan(before);
        Path other = temp.resolve("other");
        BucketRecovery.Result result = BucketRecovery.fetchInto(other, settings, Instant.MAX, opener);
        assertThat(result.problems()).isEmpty();
        assertThat(other.resolve(FolderChunkStore.STATE_FILE_PREFIX)).hasContent("the record");
        assertThat(other.resolve(FolderChunkStore.KEYS_FILE_PREFIX)).hasContent("the keys");
        try (FolderChunkStore again = open(other)) {
            assertThat(again.incarnation()).isEqualTo(store.incarnation());
            assertThat(again.inventory()).isEqualTo(store.inventory());
            assertWhole(again, first);
        }
    }

    /** A thief calls his junk manifests. */
    @Test
    void manifestsBeyondHalfOfTheDiskAreLeftToTheBucketTheHeaviestFirst() throws Exception {
        List<byte[]> junk = new ArrayList<>();
        put(first);
        flush();
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int i = 0; i < 4; i++) {
                junk.add(sealer.node(Samples.bytes(i, 500_000), List.of()).frame());
                store.append(Samples.SESSION, junk.getLast(), 0, junk.getLast().length);
                store.sync();
                flush();
            }
        }
        long before = requests();
        mover().freeDiskSpace(5_000_000, 5_000_000);
        assertWhole(store, junk);
        assertThat(requests()).as("while there is room").isEqualTo(before);

        mover().freeDiskSpace(1_000_000, 100_000_000);
        assertWhole(store, junk);
        assertThat(requests()).as("where other files have the rest").isGreaterThan(before);

        mover().freeDiskSpace(1_000_000, 1_000_000);
        reopen();

        before = requests();
        assertWhole(store, first.subList(30, first.size()));
        assertThat(requests()).as("for honest manifests").isEqualTo(before);
        assertWhole(store, junk);
        assertThat(requests()).isGreaterThanOrEqualTo(before + junk.size());
    }

    @Test
    void anIdleStoreAsksNothing() throws Exception {
        put(first);
        flush();
        long before = requests();
        drain();
        store.checkPacks();
        assertThat(requests()).isEqualTo(before);
    }

    @Test
    void aStoreOnDiskMovesIntoItsBucket() throws Exception {
        store.close();
        folder = temp.resolve("disk");
        store = open(folder);
        sweep(putBoth());
        bucket.delete(BucketPrefixClaim.OWNER_KEY, Bucket.LATEST_VERSION);
        BucketSettingsFile.attach(folder, settings, opener);
        reopen();
        flush();
        assertThat(storedBytes()).as("without holes").isLessThan(store.usage().frameBytes() * 5 / 4);
        assertWhole(store, second);
    }

    @Test
    void itTellsSinceWhenAPackWaitsThoughNothingFails() throws Exception {
        put(first);
        assertThat(mover().status().trouble()).isEmpty();
        assertThat(mover().status().waitingSince()).isPresent();
        flush();
        assertThat(mover().status().waitingSince()).isEmpty();
    }

    @Test
    void allButReadingChunksGoesOnWhileTheBucketIsAway() throws Exception {
        ChunkId old = put(first);
        flush();
        bucket.fails = _ -> true;
        reopen();
        put(locked(first, "P1D").subList(first.size() - 1, first.size()));
        put(second);
        sweep(old);
        store.explain(order(), CALM, (_, _) -> new GcPlan.Fate(true, "kept"));
        assertThatThrownBy(() -> mover().runRound()).hasMessage("The bucket is away");
        assertThat(mover().status().trouble()).isPresent();
        assertThat(mover().status().waitingBytes()).isGreaterThan(20_000);
        assertThatThrownBy(() -> store.read(Samples.id(first.getFirst()))).isInstanceOf(StoreException.Failed.class);
        assertThat(store.damagedFrames()).as("away is not lost").isZero();
        bucket.fails = _ -> false;
        flush();
        assertThat(mover().status().trouble()).isEmpty();
        assertWhole(store, first.subList(0, first.size() - 1));
        assertWhole(store, second);
    }

    @Test
    void aSweepGivesBytesBackMovesNothingAndCostsAboutWhatWasTold() throws Exception {
        ChunkId gone = putBoth();
        flush();
        long bytes = storedBytes();
        List<TailEntry> positions = new ArrayList<>(store.inventory());
        Bucket.Traffic before = bucket.traffic();
        GcPlan.Cost told = store.explain(order(), CALM, (_, id) -> new GcPlan.Fate(!id.equals(gone), "so"))
                .cost()
                .orElseThrow();
        assertThat(bucket.traffic()).as("a dry run is free").isEqualTo(before);
        sweep(gone);
        drain();
        assertThat(bytes - storedBytes()).isEqualTo(told.bytesFreed()).isGreaterThan(bytes * 2 / 5);
        assertThat(requests() - before.requests()).isBetween(told.requests() / 2, told.requests() * 3 / 2);
        assertThat(bucket.traffic().bytesWritten() - before.bytesWritten())
                .isBetween(told.bytesWritten() / 2, told.bytesWritten() * 3 / 2);
        positions.removeIf(frame -> !holds(frame.id()));
        reopen();
        assertThat(store.inventory()).isEqualTo(positions).hasSameSizeAs(second);
        assertWhole(store, second);
        try (FolderChunkStore again = fetched(Instant.MAX)) {
            assertThat(again.inventory()).isEqualTo(positions);
            assertWhole(again, second);
        }
    }

    private boolean holds(ChunkId id) {
        return store.holds(id);
    }

    /** Requests fail, answers are lost and the process dies, at random; the bucket is looked at in between. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void inAStormTheBucketNeverHasAPieceWithoutWhatItNeeds(int seed) throws Exception {
        Random random = new Random(seed);
        ChunkId gone = putBoth();
        for (int phase = 0; phase < 2; phase++) {
            for (int round = 0; round < 6; round++) {
                bucket.fails = _ -> random.nextInt(12) == 0;
                bucket.losesAnswer = _ -> random.nextInt(12) == 0;
                ahead = ahead.plus(settings.tail());
                try {
                    mover().runRound();
                } catch (IOException e) {
                    assertThat(mover().status().trouble()).isPresent();
                }
                bucket.fails = _ -> false;
                bucket.losesAnswer = _ -> false;
                if (random.nextBoolean()) {
                    reopen();
                }
                assertPiecesWholeInBucket();
            }
            flush();
            if (phase == 0) {
                sweep(gone);
            }
        }
        assertWhole(store, second);
        assertThat(storedBytes())
                .as("nothing left over")
                .isEqualTo(mover().status().storedBytes());
    }

    private void assertPiecesWholeInBucket() throws Exception {
        if (bucket.items("packs/").isEmpty()) {
            return;
        }
        try (FolderChunkStore again = fetched(Instant.MAX)) {
            for (List<byte[]> piece : List.of(first, second)) {
                if (again.holds(Samples.id(piece.getLast()))) {
                    assertWhole(again, piece);
                }
            }
        }
    }

    @Test
    void aPrefixHasOneWriter() throws Exception {
        assertThatThrownBy(() -> BucketSettingsFile.attach(temp.resolve("second"), settings, opener))
                .hasMessageContaining("belongs to another store");
        assertThat(temp.resolve("second")).doesNotExist();
        put(first);
        flush();
        FolderChunkStore old = store;
        try (FolderChunkStore late = fetched(Instant.MAX)) {
            store = fetched(Instant.MAX);
            put(second);
            flush();
            List<Item> objects = bucket.items("");
            for (FolderChunkStore other : List.of(old, late)) {
                assertThatThrownBy(() -> other.bucketUploader().orElseThrow().runRound())
                        .hasMessageContaining("Another store");
            }
            assertThat(bucket.items("")).isEqualTo(objects);
        } finally {
            old.close();
        }
    }

    @Test
    void anOldCopyOfTheFolderChangesNothing() throws Exception {
        put(first);
        drain();
        Path copy = temp.resolve("copy");
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(folder.relativize(file)));
            }
        }
        put(second);
        flush();
        try (FolderChunkStore stale = open(copy)) {
            assertThatThrownBy(() -> stale.bucketUploader().orElseThrow().runRound())
                    .hasMessageContaining("newer copy");
            for (Item owner : bucket.items(BucketPrefixClaim.OWNER_KEY)) {
                bucket.delete(owner.key(), owner.version());
            }
            assertThatThrownBy(() -> stale.bucketUploader().orElseThrow().runRound())
                    .as("nor when its administrator has deleted OWNER")
                    .hasMessageContaining("newer copy");
        }
    }

    @Test
    void aKeyThatAThiefHasGuessedCostsNoChunk() throws Exception {
        BucketPrefixClaim claim = BucketPrefixClaim.load(folder);
        String next = new BucketObjectKey(BucketObjectKey.Kind.PACK, 1, claim.round() + 1, claim.owner()).key();
        bucket.replace(next, new byte[packBytes]);
        put(first);
        assertThatThrownBy(() -> mover().runRound()).hasMessageContaining("Somebody else");
        flush();
        assertWhole(store, first);
    }

    @Test
    void aThiefWithTheKeyLeavesWhatALockedPieceNeeds() throws Exception {
        Files.writeString(folder.resolve(FolderChunkStore.STATE_FILE_PREFIX), "the record");
        put(first);
        flush();
        put(second);
        flush();
        List<byte[]> kept = locked(first, "P30D");
        put(kept);
        flush();
        ahead = ahead.plusDays(29);
        Instant beforeTheft = clock.instant();
        ahead = ahead.plusMinutes(1);
        for (Item item : bucket.items("")) {
            bucket.delete(item.key(), item.version());
            bucket.replace(item.key(), new byte[100]);
        }
        bucket.replace(new BucketObjectKey(BucketObjectKey.Kind.RECORD, 0, 999, "00000bad").key(), new byte[9]);
        Path other = temp.resolve("other");
        assertThat(BucketRecovery.fetchInto(other, settings, beforeTheft, opener)
                        .problems())
                .anyMatch(problem -> problem.contains("not in the bucket"))
                .anyMatch(problem -> problem.contains("recovered copies"));
        assertThat(other.resolve(FolderChunkStore.STATE_FILE_PREFIX)).hasContent("the record");
        try (FolderChunkStore again = open(other)) {
            assertWhole(again, kept);
            assertThat(again.holds(Samples.id(second.getLast())))
                    .as("not locked")
                    .isFalse();
        }
    }

    @Test
    void lockedWalOutlivesAThief() throws Exception {
        put(first);
        flush();
        List<byte[]> wal = Samples.asLockedWal(first, true, 3_100);
        put(wal);
        flush();
        ahead = ahead.plusDays(29);
        Instant beforeTheft = clock.instant();
        ahead = ahead.plusMinutes(1);
        for (Item item : bucket.items("")) {
            bucket.delete(item.key(), item.version());
        }

        Path other = temp.resolve("other");
        var _ = BucketRecovery.fetchInto(other, settings, beforeTheft, opener);
        try (FolderChunkStore again = open(other)) {
            assertWhole(again, wal);
        }
    }

    /** Twice what the cache holds, and each node far from its child. */
    @Test
    void aShuffledManifestCostsRequestsByItsBytesAndNotByItsNodes() throws Exception {
        packBytes = 16 << 20;
        reopen();
        put(first);
        Reference chain = Reference.of(PieceHeader.parse(first.getLast()).root(), new byte[32]);
        List<byte[]> frames = new ArrayList<>();
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int i = 0; i < 25_000; i++) {
                ChunkSealer.Sealed link = sealer.node(Samples.bytes(i, 4000), List.of(chain.id()));
                frames.add(link.frame());
                chain = link.reference();
            }
        }
        Collections.shuffle(frames, new Random(1));
        frames.add(Samples.piece(chain).frame());
        put(frames);
        flush();

        try (FolderChunkStore again = fetched(Instant.MAX)) {
            long before = requests();
            assertThat(again.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
            assertThat(requests() - before).isLessThan(2 * storedBytes() / BucketCache.BLOCK_BYTES);

            again.checkPacks();
            before = requests();
            assertWhole(again, frames.subList(0, 10));
            assertThat(requests()).as("while they are in use").isEqualTo(before);
            again.checkPacks();
            again.checkPacks();
            assertWhole(again, frames.subList(0, 10));
            assertThat(requests()).as("their room was given back").isGreaterThan(before);
        }
    }

    /** A thief can make maps large, and lead a walk through more of them than are remembered. */
    @Test
    void aWalkThroughNodesOnTheDiskReadsNoMap() throws Exception {
        put(first);
        flush();
        ChunkId root = PieceHeader.parse(first.getLast()).root();
        try (var maps = Files.newDirectoryStream(folder.resolve(FolderPackBackend.PACKS_FOLDER), "*.map")) {
            for (Path map : maps) {
                Files.setLastModifiedTime(Files.writeString(map, "unreadable"), FileTime.fromMillis(1000));
            }
        }

        assertThat(Samples.id(store.read(root))).isEqualTo(root);
        assertThatThrownBy(() -> store.read(Samples.id(first.getFirst()))).hasMessageContaining("checksum");
    }

    /** Each node takes a request. */
    @Test
    void aManifestThatHasLeftTheDiskHoldsUpNoPackAndIsLockedAllTheSame() throws Exception {
        put(first);
        Reference chain = Reference.of(PieceHeader.parse(first.getLast()).root(), new byte[32]);
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int i = 0; i < 200; i++) {
                ChunkSealer.Sealed link = sealer.node(Samples.bytes(i, 2000), List.of(chain.id()));
                store.append(Samples.SESSION, link.frame(), 0, link.frame().length);
                chain = link.reference();
            }
        }
        store.sync();
        flush();
        mover().freeDiskSpace(0, 0);
        put(locked(List.of(Samples.piece(chain).frame()), "P30D"));
        put(second);
        ahead = ahead.plus(settings.tail());

        while (mover().status().waitingBytes() > 0) {
            var _ = mover().runRound();
        }
        assertThat(folder.resolve(DeferredObjectLockQueue.FILE_NAME))
                .as("the walk goes on")
                .isNotEmptyFile();
        reopen();
        drain();

        assertThat(folder.resolve(DeferredObjectLockQueue.FILE_NAME)).isEmptyFile();
        assertThat(bucket.items("packs/0000000001")).isNotEmpty();
        for (Item item : bucket.items("packs/0000000001")) {
            assertThat(bucket.delete(item.key(), item.version())).isFalse();
        }
    }

    @Test
    void aLaterPieceExtendsLocksAndAnEndedLockLetsGo() throws Exception {
        ChunkId gone = putBoth();
        put(locked(second, "P1D"));
        flush();
        List<byte[]> later = locked(second, "P30D");
        put(later);
        flush();
        sweep(gone);
        drain();
        assertThat(storedBytes()).isGreaterThan(mover().status().storedBytes());
        ahead = ahead.plusDays(29);
        for (Item item : bucket.items("packs/0000000001")) {
            assertThat(bucket.delete(item.key(), item.version())).isFalse();
        }
        ahead = ahead.plusDays(5);
        drain();
        assertThat(storedBytes()).isEqualTo(mover().status().storedBytes());
        assertWhole(store, later);
    }

    @Test
    void aMonthlyBackupKeepsSharedPacksLockedAfterTheNightlyOnes() throws Exception {
        put(locked(second, "P365D"));
        flush();
        List<Item> monthly = bucket.items("packs/");
        put(locked(second, "P35D"));
        flush();
        ahead = ahead.plusDays(364);
        drain();
        assertThat(monthly).isNotEmpty();
        for (Item item : monthly) {
            assertThat(bucket.delete(item.key(), item.version())).as(item.key()).isFalse();
        }
    }

    @Test
    void anObjectThatIsListedWithoutItsVersionIdIsNotLost() throws Exception {
        put(first);
        flush();
        List<Item> sent = bucket.items("packs/");
        bucket.listsVersions = false;
        ahead = ahead.plusDays(1);

        drain();
        store.checkPacks();

        assertThat(store.damagedFrames()).isZero();
        assertThat(bucket.items("packs/")).isEqualTo(sent);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void objectLockThatIsSwitchedOnLaterCoversEarlierAndLaterBackups(boolean restart) throws Exception {
        bucket.locks = false;
        Files.writeString(folder.resolve(FolderChunkStore.STATE_FILE_PREFIX), "the record");
        put(locked(first, "P30D"));
        flush();
        bucket.locks = true;
        if (restart) {
            reopen();
        }

        flush();
        assertAllLocked("packs/");
        assertAllLocked(bucket.items("record/").getLast().key());

        put(locked(second, "P30D"));
        flush();
        assertAllLocked("packs/");
    }

    /** Reads them as a release that knew no such line has written them. */
    private static BucketSettings withoutAcceptance(BucketSettings accepting) {
        return BucketSettings.parse(accepting.text().replace("acceptsUnlocked yes\n", ""));
    }

    @Test
    void anAzureContainerIsAttachedOnlyIfItsLackOfLocksIsAccepted() throws Exception {
        Path other = temp.resolve("other");
        MemoryBucket plain = new MemoryBucket(clock, false);
        BucketSettings azure = BucketSettings.parse(settings.text().replace("s3://", "azure://acme/"));

        assertThatThrownBy(() -> BucketSettingsFile.attach(other, withoutAcceptance(azure), _ -> plain))
                .hasMessageContaining("--accept-unlocked");
        assertThat(other).doesNotExist();
        assertThat(plain.items("")).isEmpty();

        BucketSettingsFile.attach(other, azure, _ -> plain);
        assertThat(BucketSettingsFile.read(other).orElseThrow().acceptsUnlocked())
                .isTrue();
    }

    @Test
    void anAttachedBucketThatCannotLockKeepsWorkingAndIsReportedUnlessAccepted() throws Exception {
        bucket.locks = false;
        flush();
        assertThat(mover().status().lacksLock()).isFalse();

        settings = withoutAcceptance(settings);
        reopen();
        put(locked(first, "P30D"));
        flush();
        assertThat(bucket.items("packs/")).isNotEmpty();
        assertThat(mover().status().lacksLock()).isTrue();

        bucket.locks = true;
        flush();
        assertThat(mover().status().lacksLock()).isFalse();
    }

    private void assertAllLocked(String prefix) throws IOException {
        for (Item item : bucket.items(prefix)) {
            assertThat(bucket.delete(item.key(), item.version())).as(item.key()).isFalse();
        }
    }

    /** S3 dates a multipart upload by its beginning. */
    @ParameterizedTest
    @ValueSource(strings = {".pack", ".map"})
    void aForeignVersionWithAnEarlierDateHidesNothing(String suffix) throws Exception {
        put(first);
        flush();
        ahead = ahead.minusDays(1);
        for (Item item : bucket.items("packs/")) {
            if (item.key().endsWith(suffix)) {
                bucket.replace(item.key(), new byte[(int) item.bytes()]);
            }
        }

        try (FolderChunkStore again = fetched(Instant.MAX)) {
            assertWhole(again, first);
        }
    }

    @Test
    void aRecordThatWasWrittenTwiceIsNamed() throws Exception {
        Files.writeString(folder.resolve(FolderChunkStore.STATE_FILE_PREFIX), "the record");
        flush();
        ahead = ahead.minusDays(1);
        bucket.replace(bucket.items("record/").getLast().key(), new byte[3]);

        assertThat(BucketRecovery.fetchInto(temp.resolve("other"), settings, Instant.MAX, opener)
                        .problems())
                .singleElement()
                .asString()
                .contains("record/", "--as-of");
    }

    @Test
    void aLostObjectIsDamageUnlessTheDiskStillHasIt() throws Exception {
        put(first);
        flush();
        settings = MemoryBucket.settings(1 << 20, settings.tail());
        reopen();
        put(second);
        flush();
        for (Item item : bucket.items("")) {
            bucket.delete(item.key(), item.version());
        }
        ahead = ahead.plusDays(1);
        drain();
        store.checkPacks();
        assertThat(store.damagedFrames()).isEqualTo(first.size());
        put(first);
        flush();
        assertThat(store.damagedFrames()).isZero();
        try (FolderChunkStore again = fetched(Instant.MAX)) {
            assertWhole(again, first);
            assertWhole(again, second);
        }
    }

    @Test
    void aLostIndexIsMadeAgainFromTheBucket() throws Exception {
        put(first);
        flush();
        store.close();
        Files.delete(folder.resolve("packs/0000000001.idx"));
        Files.delete(folder.resolve("packs")
                .resolve(PackFormat.indexName(store.durableEnd().pack())));
        store = open(folder);
        put(second);
        flush();
        try (FolderChunkStore again = fetched(Instant.MAX)) {
            assertWhole(again, first);
            assertWhole(again, second);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"packs/0000000001.map", "BUCKET", "BUCKET.claim"})
    void holesNeverPassForBytes(String file) throws Exception {
        put(first);
        flush();
        store.close();
        Files.delete(folder.resolve(file));
        assertThatThrownBy(() -> open(folder))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining("holdfast storage");
    }

    /** Lets the running store make a change right after the next listing of a folder. */
    private void afterListing(String listed, Executable change) {
        AtomicBoolean isDue = new AtomicBoolean(true);
        bucket.afterListing = prefix -> {
            if (prefix.equals(listed) && isDue.getAndSet(false)) {
                assertDoesNotThrow(change);
            }
        };
    }

    private void replaceStateAfterEachListing() {
        afterListing("record/", () -> {
            upload(FolderChunkStore.STATE_FILE_PREFIX, "newer");
            replaceStateAfterEachListing();
        });
    }

    private void upload(String file, String content) throws IOException {
        ahead = ahead.plusSeconds(1);
        Files.writeString(folder.resolve(file), content);
        Files.setLastModifiedTime(folder.resolve(file), FileTime.from(clock.instant()));
        flush();
    }

    @ParameterizedTest
    @ValueSource(strings = {FolderChunkStore.STATE_FILE_PREFIX, FolderChunkStore.KEYS_FILE_PREFIX})
    void aFetchFollowsACopyThatTheRunningStoreReplaces(String file) throws Exception {
        put(first);
        upload(file, "older");
        afterListing(BucketObjectKey.Kind.valueOf(file).folder, () -> upload(file, "newer"));
        Path other = temp.resolve("other");

        assertThat(BucketRecovery.fetchInto(other, settings, Instant.MAX, opener)
                        .problems())
                .isEmpty();
        assertThat(other.resolve(file)).hasContent("newer");
    }

    @Test
    void aFetchFollowsThePacksThatTheRunningStoreRewrites() throws Exception {
        ChunkId expired = putBoth();
        flush();
        afterListing("packs/", () -> {
            sweep(expired);
            flush();
        });

        try (FolderChunkStore again = fetched(Instant.MAX)) {
            assertThat(again.holds(expired)).isFalse();
            assertWhole(again, second);
        }
    }

    /** The listing of a large store takes longer than a copy of the cluster state lasts. */
    @Test
    void aFetchReadsTheClusterStateBeforeItListsThePacks() throws Exception {
        upload(FolderChunkStore.STATE_FILE_PREFIX, "older");
        afterListing("packs/", () -> upload(FolderChunkStore.STATE_FILE_PREFIX, "newer"));
        Path other = temp.resolve("other");

        BucketRecovery.fetchInto(other, settings, Instant.MAX, opener);
        assertThat(other.resolve(FolderChunkStore.STATE_FILE_PREFIX)).hasContent("older");
    }

    @Test
    void aFetchThatNeverCatchesUpSaysWhatToDo() throws Exception {
        upload(FolderChunkStore.STATE_FILE_PREFIX, "older");
        replaceStateAfterEachListing();
        Path other = temp.resolve("other");

        assertThatThrownBy(() -> BucketRecovery.fetchInto(other, settings, Instant.MAX, opener))
                .hasMessageContainingAll("s3://backups/d1", "stop the node");
        assertThatThrownBy(() -> open(other)).hasMessageContaining("Run it again");
    }

    @Test
    void aFetchThatWasCutShortIsNoStoreAndIsRepeated() throws Exception {
        put(first);
        flush();
        Path other = temp.resolve("other");
        bucket.fails = request -> request.startsWith("get packs/0000000002");
        assertThatThrownBy(() -> BucketRecovery.fetchInto(other, settings, Instant.MAX, opener))
                .hasMessage("The bucket is away");
        assertThatThrownBy(() -> open(other)).hasMessageContaining("Run it again");
        bucket.fails = _ -> false;
        BucketRecovery.fetchInto(other, settings, Instant.MAX, opener);
        assertThatThrownBy(() -> BucketRecovery.fetchInto(other, settings, Instant.MAX, opener))
                .hasMessageContaining("is not empty");
        try (FolderChunkStore again = open(other)) {
            assertWhole(again, first);
        }
    }

    @Test
    void plannedReadsInAnyOrderMakeFewRequestsAndFetchEachByteOnce() throws Exception {
        packBytes = 32 << 20;
        reopen();
        List<ChunkId> ids = new ArrayList<>();
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int i = 0; i < 2000; i++) {
                byte[] frame = Samples.dataFrame(sealer, i, 50_000);
                store.append(Samples.SESSION, frame, 0, frame.length);
                ids.addFirst(Frame.id(frame));
            }
        }
        store.sync();
        flush();
        Bucket.Traffic before = bucket.traffic();
        ReadPlanner planner = new ReadPlanner(store::planReads);
        for (int i = 0; i < ids.size(); i++) {
            planner.beforeRead(ids.subList(i, ids.size()));
            assertThat(Frame.id(store.read(ids.get(i)))).isEqualTo(ids.get(i));
        }
        assertThat(requests() - before.requests()).isLessThan(2 * storedBytes() / BucketCache.SPAN_BYTES);
        assertThat(bucket.traffic().bytesRead() - before.bytesRead()).isEqualTo(storedBytes());
    }

    @Test
    void aPlanThatTheBucketFailsLeavesNoTrace() throws Exception {
        put(first);
        flush();
        bucket.fails = _ -> true;
        List<ChunkId> ids = first.stream().map(Frame::id).toList();
        assertThat(store.planReads(ids)).isEqualTo(ids.size());
        for (ChunkId id : ids.subList(0, 30)) { // the data; a read waits for its planned request
            assertThatThrownBy(() -> store.read(id)).isInstanceOf(StoreException.Failed.class);
        }
        bucket.fails = _ -> false;
        assertWhole(store, first);
    }

    @Test
    void whoReadsInOrderMakesFewRequests() throws Exception {
        packBytes = 64 << 20;
        reopen();
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int i = 0; i < 400; i++) {
                byte[] frame = Samples.dataFrame(sealer, i, 50_000);
                store.append(Samples.SESSION, frame, 0, frame.length);
            }
        }
        store.sync();
        flush();
        Bucket.Traffic before = bucket.traffic();
        for (TailEntry frame : store.inventory()) {
            assertThat(frame.kind()).isEqualTo(FrameKind.DATA);
            store.read(frame.id());
        }
        assertThat(requests() - before.requests()).isLessThanOrEqualTo(8);
        assertThat(bucket.traffic().bytesRead() - before.bytesRead()).isEqualTo(storedBytes());
    }

    @Test
    void theThreadSendsATailThatNeverFills() throws Exception {
        settings = MemoryBucket.settings(0, Duration.ofSeconds(1));
        reopen();
        mover().start(_ -> {});
        put(first);
        Waits.await().until(() -> mover().status().waitingBytes() == 0);
        assertWhole(store, first);
    }

    @Test
    void oneCopyOfTheRecordStays() throws Exception {
        Path record = folder.resolve(FolderChunkStore.STATE_FILE_PREFIX);
        for (int i = 1; i <= 3; i++) {
            Files.write(record, new byte[i]);
            Files.setLastModifiedTime(record, FileTime.fromMillis(i));
            flush();
            assertThat(bucket.items("record/")).extracting(Item::bytes).containsExactly((long) i);
        }
    }

    /** A checksum keeps out no thief, so the bytes are changed below a right one. */
    @Test
    void aForgedMapIsReadOrRefused() throws Exception {
        put(first);
        flush();
        byte[] real = Files.readAllBytes(folder.resolve("packs/0000000003.map"));
        Random random = new Random(7);
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] body = Arrays.copyOf(real, real.length - 32 - random.nextInt(100) / 97);
            body[random.nextInt(body.length)] = (byte) random.nextInt();
            byte[] digest = Sha256.newDigest().digest(body);
            try {
                PackLocationMap map = PackLocationMap.parse(
                                ByteBuffer.allocate(body.length + 32)
                                        .put(body)
                                        .put(digest)
                                        .array(),
                                3)
                        .map;
                assertThat(map.liveRanges.bytes()).isBetween(map.localRanges.bytes(), map.storedRanges.bytes());
            } catch (IOException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1_000, 19_000);
    }
}
