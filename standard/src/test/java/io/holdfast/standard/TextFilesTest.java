package io.holdfast.standard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.Charset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextFilesTest {
    @ParameterizedTest
    @CsvSource({
        "UTF-8,false",
        "UTF-8,true",
        "UTF-16LE,false",
        "UTF-16LE,true",
        "UTF-16BE,false",
        "UTF-16BE,true",
        "UTF-32LE,true",
        "UTF-32BE,true",
        "windows-1252,false"
    })
    void readsTheSameTextInEveryEncodingAndLineEnd(Charset charset, boolean bom) {
        String text = "grüne Wiese\n\n5 €\n";
        for (String end : List.of("\n", "\r\n", "\r")) {
            byte[] saved = ((bom ? "\uFEFF" : "") + text.replace("\n", end)).getBytes(charset);
            assertThat(TextFiles.decode(saved)).isEqualTo(text);
            assertThat(TextFiles.firstLine(saved)).isEqualTo("grüne Wiese");
        }
    }

    @Test
    void recognisesUtf16WithFewAsciiCharacters() {
        assertThat(TextFiles.decode("зелёный луг\n".getBytes(UTF_16LE))).isEqualTo("зелёный луг\n");
    }

    @Test
    void guessesOnlyTheLinesThatAreNotUtf8AndWarns() {
        byte[] mixed = (new String("Büro\n".getBytes(UTF_8), ISO_8859_1) + "Küche").getBytes(ISO_8859_1);
        assertThat(TextFiles.decode(mixed)).isEqualTo("Büro\nKüche");
        assertThat(TextFiles.encodingWarning("a.csv", mixed).orElseThrow()).startsWith("a.csv:2: ");
        assertThat(TextFiles.encodingWarning("a.csv", "Büro".getBytes(UTF_8))).isEmpty();
    }

    @Test
    void readsAnEmptyFile() {
        assertThat(TextFiles.firstLine(new byte[0])).isEmpty();
        assertThat(TextFiles.decode("\uFEFF".getBytes(UTF_16LE))).isEmpty();
    }
}
