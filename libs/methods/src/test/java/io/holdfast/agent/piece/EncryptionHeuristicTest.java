package io.holdfast.agent.piece;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class EncryptionHeuristicTest {
    private static final String TEXT = "\u001b[1mGrüße\u001b[0m,\t世界\r\n".repeat(1000);

    private final Random random = new Random(1);

    private static boolean looksEncrypted(byte[] file) {
        return EncryptionHeuristic.looksEncrypted(file, file.length);
    }

    private byte[] overwrite(byte[] file, int from, int bytes) {
        for (int i = from; i < from + bytes; i++) {
            file[i] = (byte) random.nextInt();
        }
        return file;
    }

    @Test
    void nearlyAllRandomFilesLookEncrypted() {
        assertThat(IntStream.range(200, 5200)
                        .filter(size -> looksEncrypted(overwrite(new byte[size], 0, size)))
                        .count())
                .isGreaterThan(4950);
    }

    @Test
    void soDoTextWithARandomPartAndABinaryFileWithARandomStart() {
        assertThat(looksEncrypted(overwrite(TEXT.getBytes(UTF_8), 9000, 2000))).isTrue();
        assertThat(looksEncrypted(overwrite(new byte[100_000], 0, 512))).isTrue();
    }

    @Test
    void textProgramsAndCompressedFilesDoNot() throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (var gzip = new GZIPOutputStream(packed);
                var program = String.class.getResourceAsStream("String.class")) {
            gzip.write(overwrite(new byte[5000], 0, 5000));
            assertThat(looksEncrypted(program.readAllBytes())).isFalse();
        }
        assertThat(looksEncrypted(packed.toByteArray())).isFalse();
        assertThat(looksEncrypted(TEXT.getBytes(UTF_8))).isFalse();
        assertThat(looksEncrypted(TEXT.getBytes(UTF_16LE))).isFalse();
        assertThat(looksEncrypted(new byte[0])).isFalse();
    }
}
