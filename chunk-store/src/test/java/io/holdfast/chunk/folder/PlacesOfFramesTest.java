package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.Payer;
import io.holdfast.chunk.ReadOnlyView;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.Sealer;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.FrameSet;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Where a frame stands in the log tells who had it first, and a client can time the page cache. So a backup reads nothing that is in the
 * order of the log and has chunks in it: the tests overwrite all that, and look whether anybody notices.
 */
class PlacesOfFramesTest {
    private static final FolderChunkStore.Options SMALL = new FolderChunkStore.Options(16 << 10);

    @TempDir Path folder;

    private final List<String> news = new CopyOnWriteArrayList<>();
    private final List<byte[]> piece = Samples.pieceFrames(1, 60);

    private FolderChunkStore open(Path at, FolderChunkStore.Options options) throws IOException {
        FolderChunkStore store = FolderChunkStore.open(at, options, new FaultyDisk());
        store.tellOfIndex(news::add);
        return store;
    }

    /** The piece, and so much behind it that all its frames are in runs. */
    private FolderChunkStore filled() throws IOException {
        FolderChunkStore store = open(folder, SMALL);
        for (List<byte[]> frames : List.of(piece, Samples.pieceFrames(2, 60))) {
            append(store, frames.subList(0, frames.size() - 1));
            assertThat(store.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
        }
        return store;
    }

    private static void append(FolderChunkStore store, List<byte[]> frames) throws IOException {
        for (byte[] frame : frames) {
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        store.sync();
    }

    private static ClientView.Frames ofClient(FolderChunkStore store) {
        return store.mendedFrames(UUID.randomUUID(), Payer.ANYBODY);
    }

    /** All that a backup can ask about its last piece. */
    private void askAsABackup(FolderChunkStore store) throws IOException {
        List<ChunkId> ids = piece.stream().map(Samples::id).toList();
        ClientView view = new ClientView(ofClient(store), List.of());
        assertThat(view.add(Samples.CLIENT, List.of(ids.getLast())).isEmpty()).isFalse();
        assertThat(view.missing(ids).isEmpty()).isTrue();
        ChunkId others = Samples.id(Samples.pieceFrames(2, 60).getFirst());
        assertThat(view.missing(List.of(others, SimulatedPacks.id(-1))).cardinality()).isEqualTo(2);
        for (byte[] frame : piece) {
            if (Frame.parse(frame, 0, frame.length).kind() != FrameKind.DATA) {
                assertThat(view.readManifest(Samples.id(frame))).isEqualTo(frame);
            }
        }
        assertThat(view.commit(piece.getLast())).isEmpty();
    }

    private List<Path> files(String in, String suffix) throws IOException {
        try (Stream<Path> all = Files.list(folder.resolve(in))) {
            return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }

    private static void blank(Path file, long bytes) throws IOException {
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.write(new byte[(int) bytes]);
        }
    }

    private void blankPacks() throws IOException {
        for (Path pack : files("packs", ".pack")) {
            blank(pack, Files.size(pack));
        }
    }

    @Test
    void aBackupReadsNoPack() throws Exception {
        try (FolderChunkStore store = filled()) {
            blankPacks();
            askAsABackup(store);
            assertThat(store.damageFound()).isZero();
        }
    }

    @Test
    void norDoesARehearsalForAManifest() throws Exception {
        try (FolderChunkStore store = filled();
                ReadOnlyView rehearsal = new ReadOnlyView(store)) {
            blankPacks();
            ClientView.Frames frames = rehearsal.mendedFrames(UUID.randomUUID(), Payer.ANYBODY);
            assertThat(frames.read(Samples.id(piece.getLast()))).isEqualTo(piece.getLast());
            assertThat(frames.tables()).isEqualTo(ofClient(store).tables()).isGreaterThan(1);
        }
    }

    @Test
    void aCopyWhoseTableHasRottedIsMadeAgain() throws Exception {
        try (FolderChunkStore store = filled()) {
            for (Path file : files("nodes", ".nodes")) {
                byte[] bytes = Files.readAllBytes(file);
                int table = ByteBuffer.wrap(bytes).getInt();
                Arrays.fill(bytes, table > 0 ? table : bytes.length, bytes.length, (byte) 0);
                Files.write(file, bytes);
            }
            askAsABackup(store);
            assertThat(news).isNotEmpty().allMatch(told -> told.contains("does not list"));
            store.checkPacks();
            blankPacks();
            askAsABackup(store);
        }
    }

    @Test
    void aBackupReadsNoRowThatHasAChunkBesideIt() throws Exception {
        try (FolderChunkStore store = filled()) {
            assertThat(files("index", ".run")).isNotEmpty();
            for (Path path : files("index", ".run")) {
                try (RunFile run = RunFile.open(path)) {
                    blank(path, 48L * run.size());
                }
            }
            askAsABackup(store);
            assertThat(news).isEmpty();
            var _ = store.inventory();
            assertThat(news).isNotEmpty().allMatch(told -> told.contains("Made again"));
        }
    }

    @Test
    void copiesOfNodesStandAlikeWhoeverHadTheGuessBetweenThem() throws Exception {
        List<byte[]> files = new ArrayList<>();
        try (Sealer sealer = Samples.sealer()) {
            byte[] guess = Samples.dataFrame(sealer, 1, 5_000);
            byte[] before = sealer.node(new byte[] {1}, List.of()).frame();
            byte[] behind = sealer.node(new byte[] {2}, List.of()).frame();
            for (List<byte[]> others : List.of(List.of(guess), List.<byte[]>of())) {
                Path at = folder.resolve("with-" + others.size());
                try (FolderChunkStore store = open(at, SMALL)) {
                    append(store, others);
                    append(store, List.of(before, guess, behind));
                }
                files.add(Files.readAllBytes(at.resolve("nodes/0000000001.nodes")));
            }
        }
        assertThat(files.getFirst()).isNotEmpty().isEqualTo(files.getLast());
    }

    /** Sessions are ended at an exact sum of these, which a client can fill up to the last byte. */
    @Test
    void aViewWeighsTheSameWhoeverHadItsFrames() throws Exception {
        try (FolderChunkStore store = open(folder, FolderChunkStore.Options.DEFAULT);
                Sealer sealer = Samples.sealer()) {
            byte[] frame = Samples.dataFrame(sealer, 1, 1);
            IntFunction<byte[]> nth =
                    n -> ByteBuffer.wrap(frame.clone()).putInt(frame.length - 4, n).array();
            append(store, IntStream.range(0, 20_000).mapToObj(nth).toList());
            List<Long> weights = new ArrayList<>();
            for (int guess : List.of(7, -7)) {
                ClientView view = new ClientView(ofClient(store), List.of());
                FrameSet sent = new FrameSet();
                sent.add(view.append(nth.apply(-1), 0, frame.length));
                sent.add(view.append(nth.apply(guess), 0, frame.length));
                store.sync();
                view.acknowledge(sent);
                weights.add(view.bytes());
            }
            assertThat(weights.getFirst()).isEqualTo(weights.getLast());
        }
    }

    @Test
    void whoChecksTheStoreReadsThePacks() throws Exception {
        try (FolderChunkStore store = filled()) {
            blankPacks();
            ChunkId id = Samples.id(piece.getLast());
            assertThatThrownBy(() -> store.frames(Samples.SESSION).read(id))
                    .isInstanceOf(StoreException.Corrupt.class);
            // From now on it has to be sent again, whatever copy there is.
            assertThatThrownBy(() -> ofClient(store).read(id))
                    .isInstanceOf(StoreException.Corrupt.class);
        }
    }

    @Test
    void copiesThatAreGoneAreMadeAgain() throws Exception {
        filled().close();
        for (Path file : files("nodes", ".nodes")) {
            Files.delete(file);
        }
        try (FolderChunkStore store = open(folder, SMALL)) {
            askAsABackup(store);
            store.checkPacks();
            blankPacks();
            askAsABackup(store);
        }
    }

    @Test
    void theCopiesOfAnOpenPackOutliveACrash() throws Exception {
        FolderChunkStore crashed = open(folder, FolderChunkStore.Options.DEFAULT);
        append(crashed, piece.subList(0, piece.size() - 1));
        crashed.commitPiece(Samples.SESSION, piece.getLast());
        crashed.abandon();
        Files.write(files("nodes", ".nodes").getFirst(), new byte[3]);
        try (FolderChunkStore store = open(folder, FolderChunkStore.Options.DEFAULT)) {
            blankPacks();
            askAsABackup(store);
        }
    }

    @Test
    void noDamageOfACopyReachesAClient() throws Exception {
        SplittableRandom random = new SplittableRandom(34);
        try (FolderChunkStore store = filled()) {
            for (int round = 0; round < 40; round++) {
                for (Path file : files("nodes", ".nodes")) {
                    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
                        long end = bytes.length();
                        switch (random.nextInt(4)) {
                            case 0 -> bytes.seek(random.nextInt(8));
                            case 1 -> bytes.seek(Math.max(0, end - 1 - random.nextInt(16)));
                            case 2 -> bytes.seek(random.nextLong(end));
                            default -> bytes.setLength(random.nextLong(end));
                        }
                        bytes.write(random.nextInt(256));
                    }
                }
                askAsABackup(store);
                store.checkPacks();
            }
            assertThat(store.damageFound()).isZero();
            assertThat(news).isNotEmpty().allMatch(told -> told.contains("made again"));
        }
    }

    @Test
    void eachOfManyNodesIsFoundInItsFile() throws Exception {
        try (FolderChunkStore store = open(folder, new FolderChunkStore.Options(256 << 10));
                Sealer sealer = Samples.sealer()) {
            List<byte[]> nodes = new ArrayList<>();
            for (int i = 0; i < 3_000; i++) {
                nodes.add(sealer.node(Samples.bytes(i, 8), List.of()).frame());
            }
            append(store, nodes);
            assertThat(files("packs", ".idx")).hasSize(1);
            blankPacks();
            ClientView.Frames frames = ofClient(store);
            for (byte[] node : nodes) {
                assertThat(frames.read(Samples.id(node))).isEqualTo(node);
            }
        }
    }
}
