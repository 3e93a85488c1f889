package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("gate")
class PassphraseReaderTest {
    private static final String WORDS = "grüne Wiese 77";

    @TempDir
    Path folder;

    private char[] read(String text, String charset) throws IOException {
        return PassphraseReader.read(Files.write(folder.resolve("p"), text.getBytes(Charset.forName(charset))), false);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aByteOrderMarkAndTheLineEndDoNotCount(String charset) throws IOException {
        assertThat(new String(read("\uFEFF" + WORDS + "\r\n", charset))).isEqualTo(WORDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {WORDS + " ", "gru\u0308ne Wiese 77"})
    void invisibleDifferencesDoNotCount(String line) throws IOException {
        assertThat(new String(read(line, "UTF-8"))).isEqualTo(WORDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "ISO-8859-1"})
    void anUnmarkedEncodingIsNotGuessed(String charset) {
        assertThatThrownBy(() -> read(WORDS, charset))
                .isInstanceOf(CliException.class)
                .hasMessageContaining(folder.resolve("p") + " is not UTF-8");
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,'\uFEFF%s'", "UTF-8,'%s '", "UTF-16LE,'\uFEFF%s'", "UTF-16LE,%s", "ISO-8859-1,%s"})
    void aKeyOfRelease02OpensWithItsRawFileAndThenTakesTheTypedWords(Charset charset, String form) throws Exception {
        Path old = Files.writeString(folder.resolve("old"), form.formatted(WORDS) + "\r\n", charset);
        String spelling = StandardCharsets.UTF_8
                .decode(ByteBuffer.wrap(Files.readAllBytes(old)))
                .toString()
                .lines()
                .findFirst()
                .orElseThrow();
        Keyring.Author author = new Keyring.Author("ada", Instant.EPOCH, Epoch.parse("1.local"));
        SecureRandom random = new SecureRandom();
        Keyring sealed = Keyring.create(new UUID(1, 1), spelling.toCharArray(), _ -> new byte[1], author, random)
                .keyring();
        char[] words = read(WORDS, "UTF-8");
        assertThatThrownBy(() -> sealed.unlock(words)).isInstanceOf(WrongPassphrase.class);

        Keyring.Unlocked opened = sealed.unlock(PassphraseReader.read(Path.of("raw:" + old), false));
        Keyring changed =
                opened.withPassphrase(opened.name(), words, author, random).keyring();

        assertThat(changed.unlock(words).secret()).isEqualTo(opened.secret());
    }

    @Test
    void aFileMaySetAPassphraseThatIsTooShortToBeTyped(@TempDir Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("new"), "eight ch\n");

        assertThat(new String(PassphraseReader.readNew(file))).startsWith("eight ch");
        assertThatThrownBy(() -> TypedPassphrase.check("eight ch", "eight ch")).hasMessageContaining("too weak");
    }

    @Test
    void aClosedPassphraseIsWiped() throws IOException {
        char[] chars;
        try (Passphrase passphrase = Passphrase.read(Files.writeString(folder.resolve("p"), WORDS))) {
            chars = passphrase.chars();
            assertThat(new String(chars)).startsWith(WORDS);
        }
        assertThat(chars).containsOnly('\0');
    }
}
