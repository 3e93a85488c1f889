package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InputTextTest {
    @TempDir
    Path folder;

    private Path saved(String text, Charset charset) throws IOException {
        return Files.writeString(folder.resolve("file"), text, charset);
    }

    @ParameterizedTest
    @CsvSource({"UTF-8,false", "UTF-8,true", "UTF-16LE,true", "UTF-16BE,true", "UTF-32LE,true", "UTF-32BE,true"})
    void readsTheSameTextWithEveryByteOrderMarkAndLineEnd(Charset charset, boolean isMarked) throws IOException {
        String text = "grüne Wiese\n\n5 €\n";
        for (String end : List.of("\n", "\r\n", "\r")) {
            Path file = saved((isMarked ? "\uFEFF" : "") + text.replace("\n", end), charset);
            assertThat(InputFiles.readText(file)).isEqualTo(text);
            assertThat(InputFiles.readFirstLine(file)).isEqualTo("grüne Wiese");
        }
    }

    @ParameterizedTest
    @CsvSource({"windows-1252,grüne Wiese", "UTF-16LE,green meadow", "UTF-16BE,green meadow"})
    void anotherEncodingIsRefusedByTheNameOfItsFile(Charset charset, String text) throws IOException {
        Path file = saved(text, charset);
        assertThatThrownBy(() -> InputFiles.readText(file))
                .isInstanceOf(InputFiles.Refused.class)
                .hasMessageStartingWith(file + " is not UTF-8 text. Save it as UTF-8");
    }

    @Test
    void readsAnEmptyFile() throws IOException {
        assertThat(InputFiles.readFirstLine(saved("", StandardCharsets.UTF_8))).isEmpty();
        assertThat(InputFiles.readText(saved("\uFEFF", StandardCharsets.UTF_16LE)))
                .isEmpty();
    }
}
