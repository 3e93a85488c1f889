package io.holdfast.replication.pool;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** The real frames of one simulation: few chunks, so that pieces share them, below two floors of nodes. The same for the same seed. */
final class SimFrames {
    private static final UUID DOMAIN = new UUID(1, 2);
    private static final UUID CLIENT = new UUID(5, 6);
    private static final ClientKeys KEYS = keys();
    private static final int FOLDERS = 8;

    private final RandomGenerator random;
    private final Map<ChunkId, byte[]> frames = new HashMap<>();
    private final Map<ChunkId, List<ChunkId>> children = new HashMap<>();
    private final Map<ChunkId, String> names = new HashMap<>();
    private final List<ChunkId> folders = new ArrayList<>();
    private final long seed;
    private int pieces;

    SimFrames(long seed, RandomGenerator random) {
        this.seed = seed;
        this.random = random;
        for (int n = 0; n < FOLDERS; n++) {
            folders.add(node("folder" + n, List.of(chunk("a" + n), chunk("b" + n), chunk("a" + (n + 1)))));
        }
    }

    private static ClientKeys keys() {
        try {
            SecureRandom same = SecureRandom.getInstance("SHA1PRNG");
            same.setSeed(1);
            return ClientKeys.create(
                    DOMAIN,
                    CLIENT,
                    ClientKeys.newSecret(same),
                    RecoveryKey.create(same).publicKey(),
                    same);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    private byte[] plain(String name) {
        return (seed + name).getBytes(StandardCharsets.UTF_8);
    }

    private ChunkId chunk(String name) {
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            return add(
                    "chunk-" + name,
                    sealer.data(plain(name), 0, plain(name).length).frame(),
                    List.of());
        }
    }

    private ChunkId node(String name, List<ChunkId> below) {
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            return add(name, sealer.node(plain(name), below).frame(), below);
        }
    }

    private ChunkId add(String name, byte[] frame, List<ChunkId> below) {
        ChunkId id = Frame.id(frame);
        frames.put(id, frame);
        children.put(id, below);
        names.put(id, name);
        return id;
    }

    /** One of two folders that others may have, and two chunks of its own. */
    ChunkId newPiece() {
        int n = pieces++;
        int first = random.nextInt(FOLDERS);
        int second = (first + 1 + random.nextInt(FOLDERS - 1)) % FOLDERS;
        ChunkId root =
                node("root" + n, List.of(folders.get(first), folders.get(second), chunk("x" + n), chunk("y" + n)));
        CatalogRecord record = new CatalogRecord(
                new UUID(9, n),
                CLIENT,
                "crit",
                "/srv/data",
                "files/full",
                "ann",
                "127.10.11.44:6543?WRITE:IP:127.10.11.45?/mtree/backup/x",
                1L,
                Long.MAX_VALUE,
                1L,
                "main",
                Map.of());
        ByteString key = ByteString.copyFrom(new byte[48]);
        return add(
                "piece" + n,
                new PieceHeader(record, new UUID(8, n), false, DOMAIN, Chunking.DEFAULT, root, 0, key, key).frame(),
                List.of(root));
    }

    byte[] bytes(ChunkId id) {
        return frames.get(id);
    }

    String name(ChunkId id) {
        return names.get(id);
    }

    boolean isChunk(ChunkId id) {
        return children.get(id).isEmpty();
    }

    /** A frame and all below it, children first. */
    Set<ChunkId> closure(ChunkId id) {
        Set<ChunkId> all = new LinkedHashSet<>();
        children.get(id).forEach(child -> all.addAll(closure(child)));
        all.add(id);
        return all;
    }
}
