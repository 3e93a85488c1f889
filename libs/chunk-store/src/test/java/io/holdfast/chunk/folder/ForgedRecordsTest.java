package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.Samples;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client sends a frame whose body looks like a record of a pack; then the store crashes. */
class ForgedRecordsTest {
    private static final FolderChunkStore.Options SMALL = new FolderChunkStore.Options(4096);
    private static final int FIRST_FRAME = PackFormat.HEADER_BYTES + PackFormat.RECORD_HEADER_BYTES;

    enum Forgery {
        NO_FRAME,
        PIECE,
        COVERS_THE_NEXT_RECORD,
        REACHES_BEYOND_THE_END
    }

    @TempDir
    Path folder;

    private final byte[] before = frame(1, 4000);
    private final byte[] after = frame(2, 1000);

    private static byte[] frame(int seed, int length) {
        try (ChunkSealer sealer = Samples.sealer()) {
            return Samples.dataFrame(sealer, seed, length);
        }
    }

    private Path pack(int sequence) {
        return folder.resolve("packs").resolve(PackFormat.packName(sequence));
    }

    /** Fills pack 1, and returns the bytes of pack 2: the forger's frame, then an honest one. */
    private byte[] store(Forgery forgery) throws IOException {
        byte[] inner = forgery == Forgery.PIECE ? Samples.pieceFrames(1, 1).getLast() : new byte[8];
        int claimed = switch (forgery) {
            case NO_FRAME, PIECE -> inner.length;
            case COVERS_THE_NEXT_RECORD -> 2500;
            case REACHES_BEYOND_THE_END -> 100_000;
        };
        byte[] record = new byte[PackFormat.RECORD_HEADER_BYTES];
        PackFormat.writeRecord(record, claimed, Frame.id(inner), PackFormat.NO_STAMP);
        byte[] forged = frame(3, 2000);
        ByteBuffer.wrap(forged).position(100).put(record).put(inner);
        try (FolderChunkStore store = FolderChunkStore.open(folder, SMALL, new FaultyDisk())) {
            for (byte[] frame : List.of(before, forged, after)) {
                store.append(Samples.SESSION, frame, 0, frame.length);
            }
        }
        return Files.readAllBytes(pack(2));
    }

    private List<ChunkId> openWith(byte[] tail) throws IOException {
        Files.write(pack(2), tail);
        try (FolderChunkStore store = FolderChunkStore.open(folder, SMALL, new FaultyDisk())) {
            return store.inventory().stream().map(TailEntry::id).toList();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aTornFrameIsNotLookedInto(Forgery forgery) throws IOException {
        assertThat(openWith(Arrays.copyOf(store(forgery), 1900))).containsExactly(Frame.id(before));
    }

    @ParameterizedTest
    @EnumSource
    void afterALostRecordHeaderOnlyTheStoresOwnAreFound(Forgery forgery) throws IOException {
        byte[] tail = store(forgery);
        Arrays.fill(tail, PackFormat.HEADER_BYTES, FIRST_FRAME, (byte) 0);
        assertThat(openWith(tail)).containsExactly(Frame.id(before), Frame.id(after));
    }

    @ParameterizedTest
    @EnumSource
    void forgedRecordsAreIgnoredWhenThePackHeaderIsLostToo(Forgery forgery) throws IOException {
        byte[] tail = store(forgery);
        Arrays.fill(tail, 0, FIRST_FRAME, (byte) 0);
        assertThat(openWith(tail)).containsExactly(Frame.id(before), Frame.id(after));
    }

    @ParameterizedTest
    @EnumSource
    void withoutAnyPackHeaderTheStoreOpensAndKeepsWhatIsWhole(Forgery forgery) throws IOException {
        byte[] tail = store(forgery);
        Arrays.fill(tail, 0, FIRST_FRAME, (byte) 0);
        Files.delete(pack(1));
        assertThat(openWith(tail)).contains(Frame.id(after));
    }
}
