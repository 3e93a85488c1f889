package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store on a disk that rots, and another site's store with the same piece. */
class StoreScrubberTest {
    private static final UUID SESSION = UUID.randomUUID();
    private static final StoreScrubber.Options FAST =
            new StoreScrubber.Options(Duration.ofDays(30), 1 << 30, Duration.ofMillis(5), Duration.ofMillis(50), true);

    @TempDir
    Path folder;

    private final TestFrames.Piece piece = TestFrames.piece(1, 40, 3_000);
    private final ChunkId header = TestFrames.id(piece.header());
    private final MemoryChunkStore there = new MemoryChunkStore(UUID.randomUUID());
    private volatile boolean reachable = true;
    private volatile Duration ahead = Duration.ZERO;
    private FolderChunkStore here;
    private StoreScrubber scrub;

    @BeforeEach
    void begin() throws IOException {
        here = open();
        for (ChunkStore store : List.of(here, there)) {
            for (byte[] frame : piece.below()) {
                store.append(SESSION, frame, 0, frame.length);
            }
            assertThat(store.commitPiece(SESSION, piece.header())).isEmpty();
            store.release(SESSION);
        }
        scrub = scrub();
        await(() -> scrub.report().lastCompleted().isAfter(Instant.EPOCH));
    }

    @AfterEach
    void end() throws IOException {
        scrub.close();
        here.close();
    }

    private FolderChunkStore open() throws IOException {
        return FolderChunkStore.open(folder.resolve("store"), new FolderChunkStore.Options(20_000));
    }

    private StoreScrubber scrub() {
        return new StoreScrubber(
                        here,
                        new FrameRepairer(here, this::fetch, _ -> FrameRepairer.Budget.unlimited(here)),
                        () -> Optional.of(Set.of(header)),
                        Set::of,
                        () -> false,
                        folder.resolve("marks"),
                        FAST,
                        () -> Instant.now().plus(ahead))
                .start();
    }

    private void fetch(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        if (!reachable) {
            throw new IOException("the other site does not answer");
        }
        for (ChunkId id : ids) {
            try {
                sink.accept(there.read(id));
            } catch (StoreException.Corrupt | StoreException.Missing e) {
                // Left out.
            }
        }
    }

    private static void await(Callable<Boolean> condition) {
        Waits.await(Duration.ofSeconds(30)).until(condition);
    }

    /** The oldest packs, which hold chunks alone. */
    private List<Path> packs() throws IOException {
        try (var files = Files.list(folder.resolve("store/packs"))) {
            return files.filter(f -> f.toString().endsWith(".pack"))
                    .sorted(Comparator.naturalOrder())
                    .toList();
        }
    }

    private boolean isWhole() {
        try {
            for (byte[] frame : piece.below()) {
                here.read(TestFrames.id(frame));
            }
            here.read(header);
            return !scrub.report().hasDamage();
        } catch (IOException e) {
            return false;
        }
    }

    private void restart() throws IOException {
        scrub.close();
        here.close();
        here = open();
        scrub = scrub();
    }

    @Test
    void packsThatAreGoneComeBackAtOnce() throws IOException {
        scrub.close();
        here.close();
        for (Path pack : List.of(packs().getFirst(), packs().getLast())) {
            Files.delete(pack);
            Files.deleteIfExists(Path.of(pack.toString().replace(".pack", ".idx")));
        }
        here = open();
        assertThat(isWhole()).isFalse();

        scrub = scrub();

        await(this::isWhole);
        assertThat(scrub.report().repaired()).isPositive();
    }

    @Test
    void damageThatSomebodyMeetsIsMendedOnceTheOtherSiteAnswers() throws IOException {
        reachable = false;
        Path pack = packs().getFirst();
        byte[] bytes = Files.readAllBytes(pack);
        bytes[bytes.length / 2] ^= 1;
        Files.write(pack, bytes);
        assertThat(isWhole()).isFalse();
        assertThat(scrub.report().hasDamage()).isTrue();

        reachable = true;

        await(this::isWhole);
    }

    @Test
    void whatIsWholeAtNeitherSiteIsNamed() throws IOException {
        ChunkId rotten = TestFrames.id(piece.chunks().getFirst());
        there.damage(rotten, 1_000);
        Path pack = packs().getFirst();
        byte[] bytes = Files.readAllBytes(pack);
        bytes[1_000] ^= 1;
        Files.write(pack, bytes);
        assertThat(isWhole()).isFalse();

        await(() -> scrub.report().lost().containsKey(rotten));
        assertThat(scrub.report().hasDamage()).isTrue();
    }

    @Test
    void aStoreIsReadOnceAPeriodAcrossRestarts() throws IOException {
        Instant through = scrub.report().lastCompleted();
        restart();

        assertThat(scrub.report().lastCompleted().getEpochSecond()).isEqualTo(through.getEpochSecond());
    }

    @Test
    void aSmallStoreOfWhichEachReadingIsPaidForWaitsForItsPeriod() throws IOException {
        scrub.close();
        StoreScrubber.Options paid = FAST.withFixedPeriod(Duration.ofDays(90));
        Path marks = folder.resolve("paid");
        InstantSource clock = () -> Instant.now().plus(Duration.ofDays(1));
        scrub = new StoreScrubber(
                here,
                new FrameRepairer(here, this::fetch, _ -> FrameRepairer.Budget.unlimited(here)),
                Optional::empty,
                Set::of,
                () -> false,
                marks,
                paid,
                clock);
        scrub.start();
        await(() -> scrub.report().lastCompleted().isAfter(Instant.EPOCH));
        scrub.close();

        assertThat(ScrubCheckpointFile.of(marks, here.incarnation()).load().began())
                .isAfter(Instant.now().plus(Duration.ofDays(90)));
    }

    /** Of a new month. */
    @Test
    void damageThatNobodyMeetsIsFound() throws IOException {
        scrub.close();
        Path pack = packs().getFirst();
        byte[] bytes = Files.readAllBytes(pack);
        bytes[bytes.length / 2] ^= 1;
        Files.write(pack, bytes);
        InstantSource later = () -> Instant.now().plus(Duration.ofDays(31));

        scrub = new StoreScrubber(
                        here,
                        new FrameRepairer(here, this::fetch, _ -> FrameRepairer.Budget.unlimited(here)),
                        () -> Optional.of(Set.of(header)),
                        Set::of,
                        () -> false,
                        folder.resolve("marks"),
                        FAST,
                        later)
                .start();

        await(() -> scrub.report().repaired() == 1);
        await(this::isWhole);
    }

    @Test
    void aClockThatWasAheadDoesNotPutOffTheNextReading() {
        Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
        ahead = Duration.ofDays(400);
        await(() -> scrub.report().lastCompleted().isAfter(tomorrow));
        ahead = Duration.ZERO;
        await(() -> scrub.report().lastCompleted().isBefore(tomorrow));
    }

    @Test
    void aPackThatIsRemovedUnderTheStoreComesBack() throws IOException {
        Files.delete(packs().getFirst());

        await(() -> scrub.report().repaired() > 0);
        await(this::isWhole);
    }
}
