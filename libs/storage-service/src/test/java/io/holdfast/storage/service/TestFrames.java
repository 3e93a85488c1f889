package io.holdfast.storage.service;

import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;

/** Real frames for tests, from seeds. */
final class TestFrames {
    static final UUID DOMAIN = TestKeys.DOMAIN;
    static final UUID CLIENT = new UUID(5, 6);
    static final ClientKeys KEYS = TestKeys.of(CLIENT);

    /** Chunks, then the one node that names them, then the PIECE. */
    record Piece(List<byte[]> chunks, byte[] node, byte[] header) {
        List<byte[]> below() {
            List<byte[]> frames = new ArrayList<>(chunks);
            frames.add(node);
            return frames;
        }

        List<ChunkId> belowIds() {
            return below().stream().map(TestFrames::id).toList();
        }
    }

    private TestFrames() {}

    static byte[] data(long seed, int length) {
        byte[] plain = new byte[length];
        new SplittableRandom(seed).nextBytes(plain);
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            return sealer.data(plain, 0, length).frame();
        }
    }

    static ChunkId id(byte[] frame) {
        return Frame.id(frame);
    }

    static Piece piece(long seed, int chunks, int bytes) {
        List<byte[]> frames = new ArrayList<>();
        for (int i = 0; i < chunks; i++) {
            frames.add(data(seed * 100_000 + i, bytes));
        }
        List<ChunkId> children = frames.stream().map(TestFrames::id).toList();
        byte[] plain = ("node " + seed).getBytes(java.nio.charset.StandardCharsets.UTF_8);
        ChunkSealer.Sealed node;
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            node = sealer.node(plain, children);
        }
        byte[] header = PieceHeader.seal(
                        new CatalogRecord(
                                new UUID(9, seed),
                                CLIENT,
                                "crit",
                                "/srv/data",
                                "files/full",
                                "ann",
                                "127.10.11.44:6543?WRITE:IP:127.10.11.45?/mtree/backup/x",
                                1_700_000_000_000_000L,
                                Long.MAX_VALUE,
                                123L,
                                "main",
                                Map.of()),
                        new UUID(8, seed),
                        false,
                        Chunking.DEFAULT,
                        node.reference(),
                        KEYS)
                .frame();
        return new Piece(frames, node.frame(), header);
    }
}
