package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

class ChunkSealerTest {
    private static final ChunkId CHILD = ChunkId.of(Samples.bytes(6, 32));
    private final FrameDecoder decoder = new FrameDecoder();

    @Test
    void framesMatchTheGoldenFiles() throws Exception {
        try (ChunkSealer sealer = Samples.sealer()) {
            byte[] plain = "Holdfast keeps what it took.\n".getBytes(StandardCharsets.US_ASCII);
            ChunkSealer.Sealed data = sealer.data(plain, 0, plain.length);
            Golden.assertMatches("frame-data.hex", data.frame());
            ChunkSealer.Sealed node = sealer.node(new byte[] {9, 8, 7}, List.of(CHILD));
            Golden.assertMatches("frame-node.hex", node.frame());
            assertThat(decoder.data(data.reference(), Golden.read("frame-data.hex")))
                    .isEqualTo(plain);
            FrameDecoder.Opened opened = decoder.open(node.reference(), Golden.read("frame-node.hex"));
            assertThat(opened.plain()).containsExactly(9, 8, 7);
            assertThat(opened.children()).containsExactly(CHILD);
        }
    }

    @Test
    void whatZstdWritesIsPartOfTheFormat() throws Exception {
        byte[] plain = Samples.text(new SplittableRandom(8), 5000);
        try (ChunkSealer sealer = Samples.sealer()) {
            ChunkSealer.Sealed sealed = sealer.data(plain, 0, plain.length);
            Golden.assertMatches("frame-zstd.hex", sealed.frame());
            byte[] large = Samples.text(new SplittableRandom(8), 500_000);
            Golden.assertTextMatches(
                    "frame-zstd-large.txt",
                    sealer.data(large, 0, large.length).reference().id() + "\n");
            assertThat(sealed.frame().length).isLessThan(4000);
            assertThat(decoder.data(sealed.reference(), sealed.frame())).isEqualTo(plain);
        }
    }

    @Test
    void opensAsFormatMdSaysWithTheJdkAlone() throws Exception {
        byte[] plain = Samples.bytes(1, 1000);
        byte[] frame;
        try (ChunkSealer sealer = Samples.sealer()) {
            frame = Samples.dataFrame(sealer, plain);
        }
        byte[] inner = new byte[5 + plain.length];
        ByteBuffer.wrap(inner).put((byte) 0).putInt(plain.length).put(plain);
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(Samples.keys().domainSecret(), "HmacSHA256"));
        mac.update(frame, 0, 32);
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(mac.doFinal(inner), "AES"),
                new GCMParameterSpec(128, new byte[12]));
        cipher.updateAAD(frame, 0, 32);
        assertThat(cipher.doFinal(frame, 32, frame.length - 32)).isEqualTo(inner);
    }

    @Test
    void sealsAndOpensEverySize() throws Exception {
        SplittableRandom random = new SplittableRandom(3);
        try (ChunkSealer sealer = Samples.sealer()) {
            for (int length : new int[] {0, 1, 5, 1000, 300_000, 4 << 20}) {
                byte[] noise = new byte[length];
                random.nextBytes(noise);
                for (byte[] plain : List.of(noise, Samples.text(random, length))) {
                    ChunkSealer.Sealed sealed = sealer.data(plain, 0, length);
                    assertThat(decoder.data(sealed.reference(), sealed.frame())).isEqualTo(plain);
                    assertThat(sealed.frame().length).isLessThanOrEqualTo(length + 32 + 5 + 16);
                }
            }
        }
    }

    @Test
    void equalBytesOfADomainAreOneFrameWhoeverSealsThem() {
        byte[] plain = Samples.text(new SplittableRandom(1), 100_000);
        try (ChunkSealer one = Samples.sealer();
                ChunkSealer other = new ChunkSealer(Samples.keys(new UUID(8, 8), 8))) {
            assertThat(other.data(plain, 0, 100_000)).usingRecursiveComparison().isEqualTo(one.data(plain, 0, 100_000));
            // A manifest is the client's own: the same folder of another one is another frame.
            assertThat(other.node(plain, List.of()).reference())
                    .isNotEqualTo(one.node(plain, List.of()).reference());
            assertThat(other.fingerprint(plain, 0, 9)).isNotEqualTo(one.fingerprint(plain, 0, 9));
        }
    }

    @Test
    void aFingerprintIsOfEveryByteAndOfTheClient() {
        byte[] plain = new byte[20_001];
        try (ChunkSealer one = Samples.sealer();
                ChunkSealer again = Samples.sealer();
                ChunkSealer other = new ChunkSealer(Samples.keys(new UUID(8, 8), 8))) {
            for (int length : new int[] {1, 2047, 2048, 4095, 4096, 4097, 8207, 20_000}) {
                byte[] zeros = one.fingerprint(plain, 1, length);
                assertThat(one.fingerprint(plain, 0, length)).isEqualTo(zeros);
                assertThat(again.fingerprint(plain, 0, length)).isEqualTo(zeros);
                assertThat(other.fingerprint(plain, 0, length)).isNotEqualTo(zeros);
                assertThat(one.fingerprint(plain, 0, length + 1)).isNotEqualTo(zeros);
                for (int at : new int[] {0, length / 2, length - 1}) {
                    plain[at] = 1;
                    assertThat(one.fingerprint(plain, 0, length)).isNotEqualTo(zeros);
                    plain[at] = 0;
                }
            }
        }
    }

    @Test
    void theSameMessageTwiceRunningIsSealedTheSame() throws Exception {
        try (ChunkSealer sealer = Samples.sealer()) {
            byte[] zeros = new byte[70_000];
            ChunkSealer.Sealed first = sealer.data(zeros, 0, zeros.length);
            Arrays.fill(first.frame(), (byte) 1); // the caller's own
            ChunkSealer.Sealed second = sealer.data(zeros, 0, zeros.length);
            assertThat(second.reference()).isEqualTo(first.reference());
            ChunkSealer.Sealed third = sealer.data(zeros, 0, zeros.length);
            assertThat(decoder.data(third.reference(), third.frame())).isEqualTo(zeros);
        }
    }

    @Test
    void referenceDependsOnKindChildrenAndBytes() {
        byte[] plain = {1, 2, 3};
        try (ChunkSealer sealer = Samples.sealer()) {
            assertThat(List.of(
                            sealer.data(plain, 0, 3).reference(),
                            sealer.data(plain, 0, 2).reference(),
                            sealer.node(plain, List.of()).reference(),
                            sealer.node(plain, List.of(CHILD)).reference()))
                    .doesNotHaveDuplicates()
                    .extracting(Reference::key)
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void anyChangedBitIsFound() throws Exception {
        try (ChunkSealer sealer = Samples.sealer()) {
            ChunkSealer.Sealed node = sealer.node(new byte[] {5}, List.of(CHILD));
            for (int bit = 0; bit < 8 * node.frame().length; bit++) {
                byte[] changed = node.frame().clone();
                changed[bit / 8] ^= (byte) (1 << bit % 8);
                assertThatThrownBy(() -> decoder.open(node.reference(), changed))
                        .as("bit %d", bit)
                        .isInstanceOf(StoreException.Corrupt.class);
                // Also by whoever stores it under its new name.
                Reference renamed =
                        Reference.of(Frame.id(changed), node.reference().key());
                assertThatThrownBy(() -> decoder.open(renamed, changed))
                        .as("renamed, bit %d", bit)
                        .isInstanceOf(StoreException.Corrupt.class);
            }
            assertThat(decoder.open(node.reference(), node.frame()).plain()).containsExactly(5);
        }
    }

    @Test
    void anIdAloneOpensNothing() throws Exception {
        try (ChunkSealer sealer = Samples.sealer()) {
            ChunkSealer.Sealed sealed = sealer.data(new byte[9], 0, 9);
            Reference guess = Reference.of(sealed.reference().id(), new byte[32]);
            assertThatThrownBy(() -> decoder.open(guess, sealed.frame()))
                    .isInstanceOf(StoreException.Corrupt.class)
                    .hasMessageContaining("does not open with the key");
            ChunkSealer.Sealed node = sealer.node(new byte[9], List.of());
            assertThatThrownBy(() -> decoder.data(node.reference(), node.frame()))
                    .isInstanceOf(StoreException.Corrupt.class)
                    .hasMessageContaining("is a NODE");
        }
    }

    /** Seals arbitrary bytes inside, as a hostile client could. */
    private static ChunkSealer.Sealed hostile(byte[] inner) throws Exception {
        byte[] key = Samples.bytes(inner.length, 32);
        byte[] frame = new byte[32 + inner.length + 16];
        Frame.writeHeader(frame, FrameKind.DATA, Samples.DOMAIN, List.of());
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(Cipher.ENCRYPT_MODE, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, new byte[12]));
        cipher.updateAAD(frame, 0, 32);
        cipher.doFinal(inner, 0, inner.length, frame, 32);
        return new ChunkSealer.Sealed(Reference.of(Frame.id(frame), key), frame);
    }

    private void assertCorrupt(byte[] inner, String message) throws Exception {
        ChunkSealer.Sealed frame = hostile(inner);
        assertThatThrownBy(() -> decoder.open(frame.reference(), frame.frame()))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageContaining(message);
    }

    @Test
    void decompressionIsBounded() throws Exception {
        byte[] bomb = com.github.luben.zstd.Zstd.compress(new byte[64 << 20]);
        for (int claimed : new int[] {64 << 20, -1, 4 << 20, 10, 0, (4 << 20) + 1}) {
            assertCorrupt(
                    ByteBuffer.allocate(5 + bomb.length)
                            .put((byte) 1)
                            .putInt(claimed)
                            .put(bomb)
                            .array(),
                    "Chunk");
        }
        assertCorrupt(new byte[] {1, 0, 0, 0, 9, 1, 2, 3}, "does not decompress");
        assertCorrupt(new byte[] {2, 0, 0, 0, 3, 1, 2, 3}, "codec 2");
        assertCorrupt(new byte[] {0, 0, 0, 0, 2, 1, 2, 3}, "codec 0 and 2 plain bytes in 3");
    }

    @Test
    void refusesWhatDoesNotFitAFrame() {
        try (ChunkSealer sealer = Samples.sealer()) {
            byte[] large = new byte[(4 << 20) + 1];
            assertThatThrownBy(() -> sealer.data(large, 0, large.length)).isInstanceOf(IllegalArgumentException.class);
            List<ChunkId> children = java.util.Collections.nCopies(Frame.MAX_CHILDREN + 1, CHILD);
            assertThatThrownBy(() -> sealer.node(new byte[1], children)).isInstanceOf(IllegalArgumentException.class);
        }
    }
}
