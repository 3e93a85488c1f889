package io.holdfast.chunk;

import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.random.RandomGenerator;

/** Test data from seeds. */
public final class Samples {
    public static final UUID DOMAIN = new UUID(0x1111222233334444L, 0x8555666677778888L);
    public static final UUID SESSION = new UUID(7, 7);
    public static final UUID INCARNATION = new UUID(0xaaaabbbbccccddddL, 0x8eeeffff00001111L);

    private Samples() {}

    /** Secure in name only: the same seed gives the same bytes. */
    public static SecureRandom secureRandom(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        return new SecureRandom() {
            @Override
            public void nextBytes(byte[] bytes) {
                random.nextBytes(bytes);
            }
        };
    }

    /** A P-256 key pair; the same for a seed. */
    public static KeyPair keyPair(long seed) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"), secureRandom(seed));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** The cluster's recovery key. */
    public static final KeyPair RECOVERY = keyPair(77);

    public static final UUID CLIENT = new UUID(5, 6);

    private static final ClientKeys KEYS = keys(CLIENT, 1);

    /** Keys of {@link #CLIENT}. */
    public static ClientKeys keys() {
        return KEYS;
    }

    /** Keys of a client of {@link #DOMAIN}: the domain's secret is the same for all. */
    public static ClientKeys keys(UUID client, long seed) {
        return ClientKeys.create(DOMAIN, client, bytes(1, 32), RECOVERY.getPublic(), secureRandom(seed));
    }

    public static ChunkSealer sealer() {
        return new ChunkSealer(keys());
    }

    public static byte[] bytes(long seed, int length) {
        byte[] bytes = new byte[length];
        new SplittableRandom(seed).nextBytes(bytes);
        return bytes;
    }

    /** Bytes that compress about two to one. */
    public static byte[] text(RandomGenerator random, int length) {
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[i] = (byte) "etaoin shrdlu\n".charAt(random.nextInt(14));
        }
        return bytes;
    }

    public static byte[] dataFrame(ChunkSealer sealer, byte[] plain) {
        return sealer.data(plain, 0, plain.length).frame();
    }

    /** A DATA frame that differs for every {@code n}. */
    public static byte[] dataFrame(ChunkSealer sealer, long n, int length) {
        return dataFrame(sealer, bytes(n, length));
    }

    public static ChunkId id(byte[] frame) {
        return Frame.id(frame);
    }

    public static ManifestEntry file(String name, Collection<Reference> content, long size) {
        return ManifestEntry.file(
                name.getBytes(StandardCharsets.UTF_8),
                attributes(0644, 1000, 100, "ann", "users", 1_700_000_000_123_456_789L),
                size,
                0,
                new ArrayList<>(content));
    }

    public static ManifestEntry directory(String name, Reference node) {
        return ManifestEntry.directory(
                name.getBytes(StandardCharsets.UTF_8),
                attributes(0755, 0, 0, "root", "root", 1_600_000_000_000_000_000L),
                node);
    }

    public static FileAttributes attributes(int mode, int uid, int gid, String user, String group, long modifiedNanos) {
        return new FileAttributes(
                mode, uid, gid, user, group, Timestamp.ofNanos(modifiedNanos), 0, Collections.emptySortedMap());
    }

    /** A reference that leads nowhere. */
    public static Reference reference(long seed) {
        return Reference.of(ChunkId.of(bytes(seed, 32)), bytes(~seed, 32));
    }

    public static PieceHeader piece(Reference root) {
        return PieceHeader.seal(
                new CatalogRecord(
                        new UUID(0x0190000000007000L, 0x8000000000000001L),
                        CLIENT,
                        "crit",
                        "/srv/data",
                        "files/full",
                        "ann",
                        "127.10.11.44:6543?WRITE:IP:127.10.11.45,dedupe,catalog:main?/mtree/backup/x",
                        1_700_000_000_000_000L,
                        Long.MAX_VALUE,
                        123_456_789L,
                        "main",
                        Map.of("job", "j", "epoch", "3.dr", "files", "42")),
                new UUID(0x0190000000007001L, 0x8000000000000002L),
                false,
                Chunking.DEFAULT,
                root,
                keys());
    }

    /** A header like another one, of this record. */
    public static PieceHeader like(PieceHeader other, CatalogRecord record, boolean part) {
        return new PieceHeader(
                record,
                other.job(),
                part,
                other.domain(),
                other.chunking(),
                other.root(),
                other.keyEpoch(),
                other.recovery(),
                other.rootKey());
    }

    /** Turns a piece into shipped WAL with a lock of 30 days: a job's backup, or a checkpoint that reaches to a second since 1970. */
    public static List<byte[]> asLockedWal(List<byte[]> piece, boolean isBackup, long untilSeconds) throws IOException {
        List<byte[]> frames = new ArrayList<>(piece);
        PieceHeader header = PieceHeader.parse(frames.removeLast());
        CatalogRecord old = header.record();
        CatalogRecord wal = new CatalogRecord(
                old.piece(),
                old.client(),
                old.clientName(),
                "pgwal://main",
                "pgwal/log",
                old.owner(),
                "s1:1?WRITE:piece:%s?/x".formatted(isBackup ? old.piece() : new UUID(1, 1)),
                old.backupTimeMicros(),
                old.expiryMicros(),
                old.sizeBytes(),
                old.originCatalog(),
                Map.of(Continuous.LOCK, "P30D", Coverage.FIELD, "0-" + untilSeconds));
        frames.add(like(header, wal, false).frame());
        return frames;
    }

    /** The frames of a small piece: chunks, two levels of nodes, and last the PIECE. */
    public static List<byte[]> pieceFrames(long seed, int files) {
        List<byte[]> frames = new ArrayList<>();
        try (ChunkSealer sealer = sealer()) {
            ManifestWriter writer = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                frames.add(node.frame());
                return node.reference();
            });
            List<ManifestEntry> entries = new ArrayList<>();
            for (int i = 0; i < files; i++) {
                int size = 100 + 37 * i;
                ChunkSealer.Sealed chunk = sealer.data(bytes(seed * 1000 + i, size), 0, size);
                frames.add(chunk.frame());
                entries.add(file("file%05d".formatted(i), List.of(chunk.reference()), size));
            }
            Reference inner = writer.writeDirectory(entries);
            Reference root = writer.writeRoot(directory("", writer.writeDirectory(List.of(directory("sub", inner)))));
            frames.add(piece(root).frame());
        } catch (java.io.IOException e) {
            throw new AssertionError(e);
        }
        return frames;
    }
}
