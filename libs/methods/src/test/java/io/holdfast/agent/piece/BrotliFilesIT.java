package io.holdfast.agent.piece;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tells what the program {@code brotli} writes from encrypted files. */
class BrotliFilesIT {
    private static final int INSPECTED_BYTES = 256 << 10;

    private final Random random = new Random(1);
    private final EncryptedPaths paths = new EncryptedPaths();
    private int files;

    private boolean looksEncrypted(byte[] content) {
        byte[] path = (++files + ".js.br").getBytes(UTF_8);
        paths.inspect(path, content, Math.min(content.length, INSPECTED_BYTES));
        return paths.contains(path);
    }

    @Test
    void compressedFilesDoNotLookEncrypted(@TempDir Path folder) throws Exception {
        for (int lines : List.of(100, 3000, 100_000)) {
            Path text = Files.write(
                    folder.resolve("text"),
                    random.ints(lines).mapToObj(n -> "let x = " + n).toList());
            for (String options : List.of("-0", "-1", "-5", "-9", "-2 -w 16", "-2 -w 24", lines > 3000 ? "-3" : "-Z")) {
                Process brotli = new ProcessBuilder(("brotli -c " + options).split(" ", -1))
                        .redirectInput(text.toFile())
                        .start();
                byte[] compressed = brotli.getInputStream().readAllBytes();

                assertThat(brotli.waitFor()).isZero();
                assertThat(looksEncrypted(compressed))
                        .as("%d lines, %s", lines, options)
                        .isFalse();
            }
        }
    }

    @Test
    void mostEncryptedFilesDoInSpiteOfTheName() {
        for (int size : List.of(900, 20_000, INSPECTED_BYTES)) {
            byte[] content = new byte[size];
            int found = 0;
            for (int i = 0; i < 200; i++) {
                random.nextBytes(content);
                found += looksEncrypted(content) ? 1 : 0;
            }
            assertThat(found).as("of 200 with %d bytes", size).isGreaterThan(100);
        }
    }
}
