package io.holdfast.chunk.folder;

import static io.holdfast.chunk.folder.SimulatedPacks.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.Checksums;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a store does with the runs of its index, and without them. */
@Tag("slow")
class IndexRunsTest {
    /** A run is worth 128 frames. */
    private static final FolderChunkStore.Options SMALL = new FolderChunkStore.Options(256 << 10);

    private static final int FRAMES = 2_000;

    @TempDir
    Path folder;

    private final FaultyDisk disk = new FaultyDisk();
    private final List<String> news = new CopyOnWriteArrayList<>();

    private FolderChunkStore open(FolderChunkStore.Options options) throws IOException {
        FolderChunkStore store = FolderChunkStore.open(folder, options, disk);
        store.setIndexListener(news::add);
        return store;
    }

    /** Ten packs, of which the first nine are in one run. @return that run */
    private Path fill() throws IOException {
        SimulatedPacks.fill(folder, FRAMES, 100, 200);
        open(SMALL).close();
        assertThat(SimulatedPacks.runs(folder))
                .singleElement()
                .matches(run -> run.endsWith("0000000001-0000000009.run"));
        return SimulatedPacks.runs(folder).getFirst();
    }

    private static void assertHolds(FolderChunkStore store, int frames) {
        for (int n = 0; n < frames; n++) {
            assertTrue(store.holds(id(n)));
            assertFalse(store.holds(id(-1 - n)));
        }
    }

    private static void flip(Path file, long at) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int old = bytes.read();
            bytes.seek(at);
            bytes.write(old ^ 1 << at % 8);
        }
    }

    private Path packIndex(int pack) {
        return folder.resolve("packs").resolve(PackFormat.indexName(pack));
    }

    @Test
    void amongPacksThatAreLookedAtSideBySideEachIsToldApart() throws Exception {
        SimulatedPacks.fill(folder, FRAMES, 100, 10);
        open(SMALL).close();
        Path pack = folder.resolve("packs").resolve(PackFormat.packName(150));
        flip(pack, 9);
        try (FolderChunkStore store = open(SMALL)) {
            assertHolds(store, FRAMES);
            assertThat(store.findings()).singleElement().asString().contains(PackFormat.packName(150));
        }
        Files.delete(pack);
        Files.createSymbolicLink(pack, folder);
        assertThatThrownBy(() -> open(SMALL)).isInstanceOf(IOException.class);
    }

    @Test
    void aSmallStoreHasNoRunsAndAnIdleOneWritesNone() throws Exception {
        SimulatedPacks.fill(folder, FRAMES, 100, 200);
        open(FolderChunkStore.Options.DEFAULT).close();
        assertThat(folder.resolve("index")).doesNotExist();
        byte[] run = Files.readAllBytes(fill());
        try (FolderChunkStore store = open(SMALL)) {
            assertHolds(store, FRAMES);
        }
        assertThat(SimulatedPacks.runs(folder).getFirst()).hasBinaryContent(run);
        assertThat(news).isEmpty();
    }

    @Test
    void everyBitOfARunThatMattersIsChecked() throws Exception {
        SimulatedPacks.fill(folder, 21, 100, 20);
        FolderChunkStore.Options tiny = new FolderChunkStore.Options(4096);
        open(tiny).close();
        Path run = SimulatedPacks.runs(folder).getFirst();
        long bytes = Files.size(run);
        long unused = 48 * 20 + 8 * 2 + 4; // where the end of the last bucket has no check of its own
        for (long at = 0; at < bytes; at += at < 48 * 19 ? 13 : 1) {
            flip(run, at);
            news.clear();
            try (FolderChunkStore store = open(tiny)) {
                assertHolds(store, 21);
                assertEquals(21, store.inventory().size());
            }
            assertEquals(at >= unused && at < unused + 4 ? 0 : 1, news.size(), "byte " + at);
        }
    }

    /** The CRC of a summary finds rot, and not a mistake of whoever wrote it. */
    @Test
    void noSummaryMakesOpeningFailOrBelieveInOtherFrames() throws Exception {
        SimulatedPacks.fill(folder, 21, 100, 20);
        FolderChunkStore.Options tiny = new FolderChunkStore.Options(4096);
        open(tiny).close();
        Path run = SimulatedPacks.runs(folder).getFirst();
        byte[] whole = Files.readAllBytes(run);
        int length = ByteBuffer.wrap(whole).getInt(whole.length - 8);
        int first = whole.length - 8 - length;
        for (int at = first; at < first + length; at++) {
            byte[] odd = whole.clone();
            odd[at] ^= (byte) 0x81;
            ByteBuffer.wrap(odd).putInt(odd.length - 4, Checksums.crc32c(odd, first, length));
            Files.write(run, odd);
            try (FolderChunkStore store = open(tiny)) {
                assertFalse(store.holds(id(-1)));
                assertEquals(21, store.inventory().size());
            }
        }
    }

    @Test
    void aRunThatIsCutUnderAnOpenStoreIsMadeAgain() throws Exception {
        Path run = fill();
        try (FolderChunkStore store = open(SMALL)) {
            assertHolds(store, FRAMES);
            Files.write(run, new byte[10]); // its pages now raise SIGBUS, as those of a failing disk
            assertHolds(store, FRAMES);
        }
        assertThat(news).singleElement().asString().contains("Made again", run.toString());
    }

    @Test
    void aRunOfAnotherStoreIsNotBelieved() throws Exception {
        fill();
        UUID other = UUID.randomUUID();
        PackBackend home = new FolderPackBackend(folder, disk);
        IndexRunManager runs = new IndexRunManager(folder, other, disk, news::add);
        assertThat(runs.open(StoreStartupScan.scan(folder, home))).isEmpty();
        assertThat(news).singleElement().asString().contains("another store's");
        assertThat(SimulatedPacks.runs(folder)).isEmpty();
    }

    @Test
    void aPackThatChangedBehindARunIsWhatCounts() throws Exception {
        fill();
        PackIndexFile.Content third =
                PackIndexFile.parse(Files.readAllBytes(packIndex(3)), "").orElseThrow();
        // What a program does that knows no runs: it sweeps a frame.
        SimulatedPacks.write(folder, 3, third.entries().subList(1, 200), third.packBytes());
        try (FolderChunkStore store = open(SMALL)) {
            assertThat(store.holds(id(400))).isFalse();
            assertThat(store.usage().frames()).isEqualTo(FRAMES - 1);
        }
        Path fifth = folder.resolve("packs").resolve(PackFormat.packName(5));
        byte[] whole = Files.readAllBytes(fifth);
        Files.write(fifth, Arrays.copyOf(whole, whole.length - 1));
        for (int life = 0; life < 2; life++) {
            try (FolderChunkStore store = open(SMALL)) {
                assertThat(store.holds(id(999))).isFalse();
                assertThat(store.damagedFrames()).isOne();
                assertThat(store.findings()).hasSize(1);
            }
        }
        Files.write(fifth, whole);
        try (FolderChunkStore store = open(SMALL)) {
            assertThat(store.holds(id(999))).isTrue();
        }
    }

    @Test
    void whereRunAndPackIndexAreBothRottenThereIsNoAnswer() throws Exception {
        flip(fill(), 0);
        flip(packIndex(2), 100);
        try (FolderChunkStore store = open(SMALL);
                ChunkSealer sealer = Samples.sealer()) {
            assertThatThrownBy(() -> store.holds(id(0)))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining("0000000002.idx is damaged")
                    .hasMessageContaining("Open the store again");
            assertThat(store.failure()).isPresent();
            byte[] frame = Samples.dataFrame(sealer, 1, 100);
            assertThatThrownBy(() -> store.append(Samples.SESSION, frame, 0, frame.length))
                    .isInstanceOf(StoreException.Failed.class);
        }
        try (FolderChunkStore store = open(SMALL)) {
            assertThat(store.holds(id(0))).isTrue();
            assertThat(store.findings())
                    .extracting(StartupScanFinding::kind)
                    .contains(StartupScanFinding.Kind.INDEX_REBUILT);
        }
    }

    @Test
    void aReaderGetsPastARottenRunAndChangesNothing() throws Exception {
        Path run = fill();
        flip(run, 0);
        byte[] rotten = Files.readAllBytes(run);
        try (StoreReader reader = new StoreReader(folder)) {
            // Found, and read from the hole that stands for it.
            assertThatThrownBy(() -> reader.read(id(0))).isInstanceOf(StoreException.Corrupt.class);
            assertThatThrownBy(() -> reader.read(id(-1))).isInstanceOf(StoreException.Missing.class);
        }
        assertThat(run).hasBinaryContent(rotten);
    }

    @Test
    void aFullDiskKeepsNobodyFromReadingAndTheRunsComeLater() throws Exception {
        SimulatedPacks.fill(folder, FRAMES, 100, 200);
        disk.room = 0;
        try (FolderChunkStore store = open(SMALL);
                ChunkSealer sealer = Samples.sealer()) {
            assertHolds(store, FRAMES);
            assertThat(SimulatedPacks.runs(folder)).isEmpty();
            disk.room = Long.MAX_VALUE;
            for (int n = 0; n < 2; n++) {
                byte[] frame = Samples.dataFrame(sealer, n, 200 << 10);
                store.append(Samples.SESSION, frame, 0, frame.length);
            }
            store.sync();
            assertThat(SimulatedPacks.runs(folder)).hasSize(1);
            assertHolds(store, FRAMES);
        }
        assertThat(news).isNotEmpty().allMatch(told -> told.contains("No space left"));
    }

    @Test
    void readersGoOnWhileAThreadWritesRunsAndClosesOthers() throws Exception {
        PackBackend home = new FolderPackBackend(folder, disk);
        SimulatedPacks.create(folder);
        IndexRunManager runs = new IndexRunManager(folder, Samples.INCARNATION, disk, news::add);
        ChunkIndex index = new ChunkIndex(runs, home, 4096);
        AtomicBoolean done = new AtomicBoolean();
        Runnable reading = () -> {
            for (long i = 0; !done.get(); i += 7919) {
                int durable = index.durableCount();
                int n = (int) (i % Math.max(1, durable));
                assertTrue(durable == 0 || index.findDurable(id(n)) == n);
                assertTrue(durable == 0 || index.get(n).id().equals(id(n)));
            }
        };
        CompletableFuture<Void> reader = CompletableFuture.runAsync(reading, Thread::startVirtualThread);
        try {
            for (int pack = 1; pack <= 12; pack++) {
                addPack(index, pack);
            }
            index.awaitMaintenance();
        } finally {
            done.set(true);
        }
        reader.get();
        index.close();
        assertThat(news).isEmpty();
        assertThat(SimulatedPacks.runs(folder)).hasSizeBetween(1, 4);
    }

    private void addPack(ChunkIndex index, int pack) throws IOException {
        List<PackIndexFile.Entry> entries = new ArrayList<>();
        for (int i = 0; i < 4096; i++) {
            entries.add(SimulatedPacks.entry(index.size(), i, 100));
            var _ = index.add(pack, entries.getLast(), -1);
        }
        index.onPackSealed(SimulatedPacks.write(folder, pack, entries, 1 << 20));
        index.publish(index.size());
        index.requestMaintenance();
    }

    /** Else one client's flood would fill the heap, and all clients would be refused. */
    @Test
    void newRowsLeaveTheHeapWhileAMergeStandsStill() throws Exception {
        SimulatedPacks.create(folder);
        IndexRunManager runs = new IndexRunManager(folder, Samples.INCARNATION, disk, news::add);
        ChunkIndex index = new ChunkIndex(runs, new FolderPackBackend(folder, disk), 4096);
        CompletableFuture<Void> merging = new CompletableFuture<>();
        CompletableFuture<Void> mayMerge = new CompletableFuture<>();
        CompletableFuture<Void> lastRun = new CompletableFuture<>();
        disk.beforeAppend = file -> {
            if (file.endsWith("0000000001-0000000003.run.tmp")) {
                merging.complete(null);
                mayMerge.join();
            } else if (file.endsWith("0000000009-0000000009.run.tmp")) {
                lastRun.complete(null);
            }
        };
        try {
            for (int pack = 1; pack <= 10; pack++) {
                addPack(index, pack);
                if (pack == 4) {
                    merging.get(1, TimeUnit.MINUTES);
                }
            }
            lastRun.get(1, TimeUnit.MINUTES);
        } finally {
            mayMerge.complete(null);
        }
        index.awaitMaintenance();
        for (int n = 0; n < index.size(); n++) {
            assertEquals(n, index.findDurable(id(n)));
        }
        index.close();
        assertThat(news).isEmpty();
        assertThat(SimulatedPacks.runs(folder)).hasSizeBetween(1, 4);
    }
}
