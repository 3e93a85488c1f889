package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.PolicyResource;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;

/** Real frames for tests, from seeds. */
public final class TestFrames {
    static final UUID DOMAIN = new UUID(1, 2);
    private static final UUID CLIENT = new UUID(5, 6);
    private static final ClientKeys KEYS = ClientKeys.create(
            DOMAIN,
            CLIENT,
            ClientKeys.newSecret(new SecureRandom()),
            RecoveryKey.create(new SecureRandom()).publicKey(),
            new SecureRandom());

    /** Chunks, then the one node that names them, then the PIECE. */
    public record Piece(List<byte[]> chunks, byte[] node, byte[] header) {
        public List<byte[]> below() {
            List<byte[]> frames = new ArrayList<>(chunks);
            frames.add(node);
            return frames;
        }

        List<ChunkId> belowIds() {
            return below().stream().map(TestFrames::id).toList();
        }
    }

    private TestFrames() {}

    public static byte[] data(long seed, int length) {
        byte[] plain = new byte[length];
        new SplittableRandom(seed).nextBytes(plain);
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            return sealer.data(plain, 0, length).frame();
        }
    }

    static ChunkId id(byte[] frame) {
        return Frame.id(frame);
    }

    public static Piece piece(long seed, int chunks, int bytes) {
        List<byte[]> frames = new ArrayList<>();
        for (int i = 0; i < chunks; i++) {
            frames.add(data(seed * 100_000 + i, bytes));
        }
        return piece(seed, frames);
    }

    /** A piece of these chunks. */
    public static Piece piece(long seed, List<byte[]> frames) {
        return piece(CLIENT, seed, frames);
    }

    /** A piece of another client, of so many chunks of 1 kB. */
    public static Piece ofAnother(long seed, int chunks) {
        return ofAnother(seed, chunks, 1_000);
    }

    /** The same with chunks of so many bytes. */
    public static Piece ofAnother(long seed, int chunks, int bytes) {
        return piece(new UUID(66, 6), seed, piece(seed, chunks, bytes).chunks());
    }

    /** The same of these chunks. */
    public static Piece ofAnother(long seed, List<byte[]> chunks) {
        return piece(new UUID(66, 6), seed, chunks);
    }

    /** The same as a part piece. */
    public static Piece asPart(Piece whole) throws IOException {
        PieceHeader header = PieceHeader.parse(whole.header());
        return piece(header.record().client(), header.job().getLeastSignificantBits(), whole.chunks(), true, Map.of());
    }

    /** A piece of another client, under a lock of a month. */
    public static Piece lockedOfAnother(long seed, List<byte[]> chunks) {
        return piece(new UUID(66, 6), seed, chunks, false, Map.of(PolicyResource.LOCK, "P30D"));
    }

    static Piece piece(UUID client, long seed, List<byte[]> frames) {
        return piece(client, seed, frames, false, Map.of());
    }

    private static Piece piece(
            UUID client, long seed, List<byte[]> frames, boolean part, Map<String, String> optional) {
        List<ChunkId> children = frames.stream().map(TestFrames::id).toList();
        byte[] plain = ("node " + seed).getBytes(java.nio.charset.StandardCharsets.UTF_8);
        ChunkSealer.Sealed node;
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            node = sealer.node(plain, children);
        }
        byte[] header = PieceHeader.seal(
                        new CatalogRecord(
                                new UUID(9, seed),
                                client,
                                "crit",
                                "/srv/data",
                                "files/full",
                                "ann",
                                "127.10.11.44:6543?WRITE:IP:127.10.11.45?/mtree/backup/x",
                                ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()),
                                Long.MAX_VALUE,
                                123L,
                                "main",
                                optional),
                        new UUID(8, seed),
                        part,
                        Chunking.DEFAULT,
                        node.reference(),
                        KEYS)
                .frame();
        return new Piece(frames, node.frame(), header);
    }
}
