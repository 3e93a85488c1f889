package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.PassphraseSpellings;
import io.holdfast.chunk.WrongPassphrase;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PassphraseReaderTest {
    private static final String WORDS = "grüne Wiese 77";

    @TempDir
    Path folder;

    private char[] read(String text, String charset) throws IOException {
        return PassphraseReader.read(Files.write(folder.resolve("p"), text.getBytes(Charset.forName(charset))), false);
    }

    private static List<String> spellings(char[] passphrase) {
        return new String(passphrase).lines().toList();
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,true", "UTF-16LE,true", "UTF-16BE,true", "UTF-16LE,false", "ISO-8859-1,false"})
    void sealsWithTheWordsAndStillOpensWhatTheFileSealedBefore(String charset, boolean bom) throws IOException {
        char[] passphrase = read((bom ? "\uFEFF" : "") + WORDS + "\r\n", charset);
        String before = new String(Files.readAllBytes(folder.resolve("p")), StandardCharsets.UTF_8)
                .lines()
                .findFirst()
                .orElseThrow();
        assertThat(spellings(passphrase)).startsWith(WORDS).contains(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {WORDS + " ", "gru\u0308ne Wiese 77"})
    void invisibleDifferencesDoNotCount(String line) throws IOException {
        assertThat(spellings(read(line, "UTF-8"))).startsWith(WORDS, line);
    }

    @Test
    void otherLettersAreAnotherPassphrase() throws IOException {
        char[] other = read("gräne Wiese 77", "ISO-8859-1");
        List<String> tried = new ArrayList<>();
        assertThatThrownBy(() -> PassphraseSpellings.open(other, spelling -> {
                    tried.add(new String(spelling));
                    throw new WrongPassphrase("no");
                }))
                .isInstanceOf(WrongPassphrase.class);
        assertThat(tried).isEqualTo(spellings(other)).doesNotContain(WORDS);
    }

    @Test
    void theWordsOpenAKeyThatWasSealedWithAByteOrderMark() throws Exception {
        byte[] subject = KeySlot.subject(new UUID(1, 1));
        byte[] secret = new byte[32];
        byte[] slot = KeySlot.sealWithPassphrase(
                ("\uFEFF" + WORDS).toCharArray(), KeySlot.Content.DOMAIN_SECRET, subject, secret, new SecureRandom());
        char[] typed = read(WORDS, "UTF-8");
        assertThat(KeySlot.openWithPassphrase(slot, typed, KeySlot.Content.DOMAIN_SECRET, subject))
                .isEqualTo(secret);
        assertThat(spellings(typed)).as("new keys are sealed like the old one").startsWith("\uFEFF" + WORDS);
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
