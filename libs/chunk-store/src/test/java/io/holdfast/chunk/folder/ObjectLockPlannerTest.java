package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Samples;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.PolicyResource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a locked piece needs, where a thief has made it. */
@Tag("slow")
class ObjectLockPlannerTest {
    /**
     * Each link of a chain names 8,191 chunks before the next link. A walk that keeps their ids ends the node, and again at
     * each start. The store has thin links, to spare the disk; the reader makes them wide.
     */
    @Test
    void aChainOfWideNodesIsWalkedWithinTheMemory(@TempDir Path folder) throws Exception {
        Process walk = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx64m",
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ObjectLockPlannerTest.class.getName(),
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        String said = new String(walk.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(walk.waitFor()).as(said).isZero();
    }

    /** The walk, in a process of its own: a small memory is soon full. */
    public static void main(String[] args) throws IOException {
        Path folder = Path.of(args[0]);
        long links = Runtime.getRuntime().maxMemory() / 500_000;
        Map<ChunkId, ChunkId> next = new HashMap<>();
        byte[] wide;
        PieceHeader piece;
        try (FolderChunkStore store = FolderChunkStore.open(folder, new FolderChunkStore.Options(4096));
                ChunkSealer sealer = Samples.sealer()) {
            Reference link = put(store, sealer.data(new byte[1], 0, 1));
            wide = sealer.node(new byte[1], Collections.nCopies(Frame.MAX_CHILDREN, link.id()))
                    .frame();
            for (int i = 0; i < links; i++) {
                ChunkId below = link.id();
                link = put(store, sealer.node(new byte[1], List.of(below)));
                next.put(link.id(), below);
            }
            piece = locked(Samples.piece(link));
            assertThat(store.commitPiece(Samples.SESSION, piece.frame())).isEmpty();
        }
        int lastChild = Frame.parse(wide, 0, wide.length).headerBytes() - ChunkId.BYTES;
        FolderGcExecutor.Reader reader = id -> id.equals(piece.id())
                ? piece.frame()
                : ByteBuffer.wrap(wide).put(lastChild, next.get(id).bytes()).array();
        try (PackBackend home = BucketSettingsFile.openBackend(folder)) {
            StoreStartupScan found = StoreStartupScan.scan(folder, home);
            IndexRunManager runs =
                    new IndexRunManager(folder, found.incarnation().orElseThrow(), null, _ -> {});
            ChunkIndex index = new ChunkIndex(runs, home, 1 << 16);
            try {
                int last = home.packs().last();
                index.load(found, pack -> sealIfOpen(home, found, pack));
                index.publish(index.size());
                Set<Integer> needed = new TreeSet<>();
                new ObjectLockPlanner(index, reader, home).plan(last, (pack, _) -> needed.add(pack));
                assertThat(needed).hasSizeGreaterThan(2).isEqualTo(home.packs());
            } finally {
                index.close();
            }
        }
    }

    private static void sealIfOpen(PackBackend home, StoreStartupScan found, StoreStartupScan.Pack pack)
            throws IOException {
        if (pack.listing().isEmpty()) {
            home.seal(
                    pack.sequence(),
                    PackIndexFile.write(
                            found.incarnation().orElseThrow(), pack.sequence(), pack.end(), pack.entries()));
        }
    }

    private static Reference put(FolderChunkStore store, ChunkSealer.Sealed sealed) throws IOException {
        store.append(Samples.SESSION, sealed.frame(), 0, sealed.frame().length);
        return sealed.reference();
    }

    private static PieceHeader locked(PieceHeader piece) {
        CatalogRecord record = piece.record();
        return Samples.like(piece, record.with(record.sizeBytes(), Map.of(PolicyResource.LOCK, "P1D")), false);
    }
}
