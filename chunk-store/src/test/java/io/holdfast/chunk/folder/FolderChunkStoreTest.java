package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ChunkStoreContractTest;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.Samples;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderChunkStoreTest extends ChunkStoreContractTest {
    @TempDir Path folder;

    @Override
    protected ChunkStore create() throws Exception {
        return FolderChunkStore.open(folder.resolve("a/b"), new FolderChunkStore.Options(16 << 10));
    }

    /** Else whoever sends a large file sees by the clock that another client has it. */
    @Test
    void whatOthersHaveIsAsMuchWorkAsWhatIsNew() throws Exception {
        FolderChunkStore here = (FolderChunkStore) store;
        byte[] frame = Samples.dataFrame(sealer, 1, 3 << 20);
        here.frames(new UUID(1, 1)).append(frame, 0, frame.length);
        here.sync();
        ChunkStore.Usage usage = here.usage();
        assertThat(here.repeatedWork().bytes()).isZero();
        long sent = 0;
        while (sent <= Repeated.MOST_BYTES) {
            here.frames(new UUID(1, 2)).append(frame, 0, frame.length);
            sent += frame.length;
            here.sync();
        }
        assertThat(here.repeatedWork().bytes()).isEqualTo(sent);
        assertThat(here.usage().frameBytes()).isEqualTo(usage.frameBytes());
        try (Stream<Path> files = Files.list(folder.resolve("a/b"))) {
            assertThat(files.map(f -> f.getFileName().toString()))
                    .noneMatch(name -> name.startsWith("repeated"));
        }
    }

    /** Else a client fills the file to the brim with frames of its own, and the first guess that somebody has drops it. */
    @Test
    void theNextFileOfRepeatedFramesIsBegunAtTheSameFrameWhetherThatIsNewOrNot() {
        byte[] frame = new byte[(int) Repeated.MOST_BYTES / 16];
        for (boolean isNew : List.of(true, false)) {
            try (Repeated repeated = new Repeated(folder)) {
                for (int i = 0; i < 16; i++) {
                    repeated.sent(frame, 0, frame.length, i > 0);
                }
                assertThat(repeated.work().files()).isEqualTo(1);
                repeated.sent(frame, 0, 1, isNew);
                assertThat(repeated.work().files()).isEqualTo(2);
                repeated.sync().join();
            }
        }
    }

    /** On a slow disk one fsync more would tell that one of many guesses is somebody's; and a second one of the same file would carry all that was sent behind it. */
    @Test
    void aSyncOfAClientsFramesIsTwoFsyncsWhicheverWereNew() throws Exception {
        FolderChunkStore here = (FolderChunkStore) store;
        for (List<Integer> seeds : List.of(List.of(1, 2), List.of(2, 3), List.of(1, 3))) {
            Repeated.Work before = here.repeatedWork();
            LogPosition end = here.durableEnd();
            for (int seed : seeds) {
                byte[] frame = Samples.dataFrame(sealer, seed, 100);
                here.frames(new UUID(1, 1)).append(frame, 0, frame.length);
            }
            int ofPack = here.sync().equals(end) ? 0 : 1;
            here.sync(); // nothing has come since
            Repeated.Work after = here.repeatedWork();
            assertThat(after.fsyncs() - before.fsyncs()).isEqualTo(1);
            assertThat(after.inPlaceOfPack() - before.inPlaceOfPack() + ofPack).isEqualTo(1);
        }
    }

    /** Only a new frame can end a pack, and that takes time. */
    @Test
    void nobodyKnowsWhereAPackEnds() throws Exception {
        var options = new FolderChunkStore.Options(2 << 20);
        try (FolderChunkStore large = FolderChunkStore.open(folder.resolve("large"), options)) {
            byte[] frame = Samples.dataFrame(sealer, 1, 4 << 10);
            for (int i = 0; i < 4_000; i++) {
                ByteBuffer.wrap(frame).putInt(frame.length - 4, i);
                large.append(Samples.SESSION, frame, 0, frame.length);
            }
            large.sync();
            TreeMap<Long, Long> ends = new TreeMap<>();
            large.inventory().forEach(at -> ends.put(at.after().pack(), at.after().offset()));
            ends.pollLastEntry();
            assertThat(Set.copyOf(ends.values()))
                    .hasSizeGreaterThan(1)
                    .allSatisfy(end ->
                            assertThat(end).isBetween((7L << 18) - 2L * frame.length, 2L << 20));
        }
    }

    /** Their rows would stay in the heap, until all clients are refused. */
    @Test
    @Tag("slow")
    void framesThatNobodySyncsDoNotPileUp() throws Exception {
        try (FolderChunkStore large =
                FolderChunkStore.open(folder.resolve("large"), FolderChunkStore.Options.DEFAULT)) {
            byte[] frame = Samples.dataFrame(sealer, 1, 1);
            for (int i = 0; i < 3 * PackFormat.MAX_FRAMES + 2; i++) {
                ByteBuffer.wrap(frame).putInt(frame.length - 4, i);
                large.append(Samples.SESSION, frame, 0, frame.length);
            }
            assertThat(large.usage().frames()).isGreaterThanOrEqualTo(2 * PackFormat.MAX_FRAMES);
        }
    }

    /** They are pinned all the same. */
    @Test
    void framesThatWereNeverAcknowledgedCountInTheMemoryOfAView() throws Exception {
        ClientView view = new ClientView(store.frames(Samples.SESSION), List.of());
        byte[] frame = Samples.dataFrame(sealer, 1, 1);
        for (int i = 0; i < 600; i++) {
            ByteBuffer.wrap(frame).putInt(frame.length - 4, i);
            view.append(frame, 0, frame.length);
        }
        assertThat(view.bytes()).isGreaterThan(2048);
        store.release(Samples.SESSION);
        assertThat(view.bytes()).isLessThan(2048);
    }

    @Override
    protected void damage(ChunkId id) throws Exception {
        ChunkStore.Tailed at =
                store.inventory().stream().filter(t -> t.id().equals(id)).findFirst().orElseThrow();
        Path pack = folder.resolve("a/b/packs").resolve(PackFormat.packName(at.after().pack()));
        try (RandomAccessFile file = new RandomAccessFile(pack.toFile(), "rw")) {
            long offset = at.after().offset() - 5;
            file.seek(offset);
            int old = file.read();
            file.seek(offset);
            file.write(old ^ 1);
        }
    }
}
