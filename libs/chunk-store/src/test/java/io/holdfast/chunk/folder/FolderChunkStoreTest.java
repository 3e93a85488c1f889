package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ChunkStoreContractTest;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.Samples;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderChunkStoreTest extends ChunkStoreContractTest {
    @TempDir
    Path folder;

    @Override
    protected ChunkStore create() throws Exception {
        return FolderChunkStore.open(folder.resolve("a/b"), new FolderChunkStore.Options(16 << 10));
    }

    @Test
    void openingDeletesTheManifestCopiesOfRelease02AndNothingElse() throws Exception {
        Path old = folder.resolve("old");
        Path nodes = old.resolve("nodes");
        FolderChunkStore.open(old, FolderChunkStore.Options.DEFAULT).close();
        Path copy = Files.write(Files.createDirectory(nodes).resolve("0000000001.nodes"), new byte[8]);
        Path foreign = Files.writeString(nodes.resolve("notes.txt"), "somebody's");
        FolderChunkStore.open(old, FolderChunkStore.Options.DEFAULT).close();
        assertThat(copy).doesNotExist();
        assertThat(foreign).exists();

        Files.delete(foreign);
        FolderChunkStore.open(old, FolderChunkStore.Options.DEFAULT).close();
        assertThat(nodes).doesNotExist();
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

    @Test
    void pinsCountInTheMemoryOfAView() throws Exception {
        ClientVisibleFrames view = new ClientVisibleFrames(store.frames(Samples.SESSION), List.of(), Optional.empty());
        byte[] frame = Samples.dataFrame(sealer, 1, 1);
        for (int i = 0; i < 600; i++) {
            ByteBuffer.wrap(frame).putInt(frame.length - 4, i);
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        assertThat(view.heapBytes()).isGreaterThan(2048);
        store.release(Samples.SESSION);
        assertThat(view.heapBytes()).isLessThan(2048);
    }

    @Override
    protected void damage(ChunkId id) throws Exception {
        ChunkStore.TailEntry at = store.inventory().stream()
                .filter(t -> t.id().equals(id))
                .findFirst()
                .orElseThrow();
        Path pack = folder.resolve("a/b/packs")
                .resolve(PackFormat.packName(at.after().pack()));
        try (RandomAccessFile file = new RandomAccessFile(pack.toFile(), "rw")) {
            long offset = at.after().offset() - 5;
            file.seek(offset);
            int old = file.read();
            file.seek(offset);
            file.write(old ^ 1);
        }
    }
}
