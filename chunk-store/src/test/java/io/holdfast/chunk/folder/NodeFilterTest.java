package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientView;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.Sealer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeFilterTest {
    @TempDir Path folder;
    private final List<ChunkId> nodes = new ArrayList<>();
    private final List<ChunkId> chunks = new ArrayList<>();

    private void add(FolderChunkStore store, int count) throws IOException {
        try (Sealer sealer = Samples.sealer()) {
            for (int i = 0; i < count; i++) {
                byte[] chunk = Samples.dataFrame(sealer, chunks.size(), 9);
                chunks.add(Samples.id(chunk));
                byte[] node = sealer.node(new byte[1], List.of(chunks.getLast())).frame();
                nodes.add(Samples.id(node));
                store.append(Samples.SESSION, chunk, 0, chunk.length);
                store.append(Samples.SESSION, node, 0, node.length);
            }
        }
        store.sync();
    }

    @Test
    void itKnowsTheNodesFromBeforeAndAfterItWasFirstAskedAndNoChunk() throws IOException {
        FolderChunkStore.Options options = new FolderChunkStore.Options(1 << 20);
        try (FolderChunkStore store = FolderChunkStore.open(folder, options)) {
            add(store, 100);
        }
        try (FolderChunkStore store = FolderChunkStore.open(folder, options)) {
            ClientView.Frames frames = store.frames(Samples.SESSION);
            assertThat(nodes).allMatch(frames::mayBeNode);
            add(store, 100);
            assertThat(nodes).allMatch(frames::mayBeNode);
            assertThat(chunks).filteredOn(frames::mayBeNode).hasSizeLessThan(3);
        }
    }

    @Test
    @Tag("slow")
    void whileALargeIndexIsReadNoNodeIsDenied() throws Exception {
        try (FolderChunkStore store =
                FolderChunkStore.open(folder, new FolderChunkStore.Options(1 << 20))) {
            add(store, 33_000);
            ClientView.Frames frames = store.frames(Samples.SESSION);
            assertThat(nodes.reversed()).allMatch(frames::mayBeNode);
            add(store, 100);
            while (chunks.stream().limit(10).allMatch(frames::mayBeNode)) {
                Thread.sleep(10);
            }
            assertThat(nodes).allMatch(frames::mayBeNode);
            assertThat(chunks).filteredOn(frames::mayBeNode).hasSizeLessThan(100);
        }
    }
}
