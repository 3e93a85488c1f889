package io.holdfast.chaos.power;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.fault.FaultAssumptions;
import io.holdfast.chaos.fault.PowerLossDisk;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An acknowledged chunk, and an acknowledged piece with its manifest, survive a power loss. */
class ChunkStorePowerLossIT {
    private static final UUID DOMAIN = new UUID(5, 5);
    private static final UUID SESSION = new UUID(6, 6);
    private static final int CHUNKS_PER_PIECE = 8;
    private static final FolderChunkStore.Options SMALL_PACKS = new FolderChunkStore.Options(4 << 20);

    @TempDir
    Path folder;

    private static final UUID CLIENT = new UUID(1, 1);

    /** The same in each process. */
    private static ClientKeys keys() {
        SplittableRandom seeded = new SplittableRandom(7);
        SecureRandom same = new SecureRandom() {
            @Override
            public void nextBytes(byte[] bytes) {
                seeded.nextBytes(bytes);
            }
        };
        return ClientKeys.create(
                DOMAIN, CLIENT, new byte[32], RecoveryKey.create(same).publicKey(), same);
    }

    private static byte[] content(long n) {
        byte[] bytes = new byte[60_000 + (int) (n * 7919 % 50_000)];
        new SplittableRandom(n).nextBytes(bytes);
        return bytes;
    }

    private static ManifestEntry entry(String name, List<Reference> content, long size, Reference tree) {
        byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
        FileAttributes attributes =
                new FileAttributes(0644, 0, 0, "root", "root", new Timestamp(1, 0), 0, Collections.emptySortedMap());
        return tree == null
                ? ManifestEntry.file(bytes, attributes, size, 0, content)
                : ManifestEntry.directory(bytes, attributes, tree);
    }

    private static PieceHeader header(long n, Reference root) {
        return PieceHeader.seal(
                new CatalogRecord(
                        new UUID(0x7000L, n),
                        CLIENT,
                        "crit",
                        "/srv/data",
                        "files/full",
                        "owner",
                        "127.10.11.44:6543?WRITE?/mtree/backup",
                        n,
                        Long.MAX_VALUE,
                        n,
                        "main",
                        Map.of()),
                new UUID(0x7001L, n),
                false,
                Chunking.DEFAULT,
                root,
                keys());
    }

    /** Stores one chunk after the other, syncing each, and a piece after every eighth. */
    static final class Writer {
        public static void main(String[] args) throws Exception {
            try (FolderChunkStore store = FolderChunkStore.open(Path.of(args[0], "store"), SMALL_PACKS);
                    ChunkSealer sealer = new ChunkSealer(keys())) {
                ManifestWriter manifests = new ManifestWriter((plain, children) -> {
                    ChunkSealer.Sealed node = sealer.node(plain, children);
                    store.append(SESSION, node.frame(), 0, node.frame().length);
                    return node.reference();
                });
                List<Reference> chunks = new java.util.ArrayList<>();
                for (long n = 1; ; n++) {
                    byte[] plain = content(n);
                    ChunkSealer.Sealed chunk = sealer.data(plain, 0, plain.length);
                    store.append(SESSION, chunk.frame(), 0, chunk.frame().length);
                    store.sync();
                    AckingProcess.acknowledge("chunk " + n);
                    chunks.add(chunk.reference());
                    if (n % CHUNKS_PER_PIECE == 0) {
                        Reference tree = manifests.writeDirectory(List.of(entry("file", chunks, 1, null)));
                        Reference root = manifests.writeRoot(entry("", List.of(), 0, tree));
                        store.sync();
                        PieceHeader header = header(n, root);
                        List<ChunkId> missing = store.commitPiece(SESSION, header.frame());
                        if (!missing.isEmpty()) {
                            throw new IllegalStateException("missing " + missing);
                        }
                        AckingProcess.acknowledge("piece " + header.id());
                        chunks.clear();
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void everyAcknowledgedChunkAndPieceIsThere(PowerLossDisk.FileSystem type) throws Exception {
        try (PowerLossDisk disk = FaultAssumptions.orSkip(() -> PowerLossDisk.mount(folder, type, 400))) {
            List<String> stored = AckingProcess.untilPowerLoss(disk, Writer.class, 130);
            try (FolderChunkStore store = FolderChunkStore.open(disk.folder().resolve("store"), SMALL_PACKS);
                    ChunkSealer sealer = new ChunkSealer(keys());
                    FrameDecoder decoder = new FrameDecoder()) {
                ManifestReader manifests = new ManifestReader(node -> decoder.open(node, store.read(node.id())));
                int pieces = 0;
                for (String line : stored) {
                    String what = line.substring(line.indexOf(' ') + 1);
                    if (line.startsWith("chunk ")) {
                        byte[] plain = content(Long.parseLong(what));
                        Reference chunk = sealer.data(plain, 0, plain.length).reference();
                        assertThat(store.holds(chunk.id()))
                                .as("%s of %s", line, stored.size())
                                .isTrue();
                        assertThat(decoder.data(chunk, store.read(chunk.id()))).isEqualTo(plain);
                    } else {
                        PieceHeader header = PieceHeader.parse(
                                store.read(ChunkId.of(HexFormat.of().parseHex(what))));
                        assertThat(store.commitPiece(SESSION, header.frame())).isEmpty();
                        assertThat(manifests.root(header.open(keys())).subtree())
                                .isPresent();
                        pieces++;
                    }
                }
                assertThat(pieces).isGreaterThan(10);
            }
        }
    }
}
