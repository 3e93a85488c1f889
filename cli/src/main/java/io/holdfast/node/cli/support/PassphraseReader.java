package io.holdfast.node.cli.support;

import io.holdfast.chunk.PassphraseSpellings;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Letters;
import io.holdfast.standard.TextFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads passphrases from a file or a prompt, never from a command line. */
public final class PassphraseReader {
    private static final int MIN_CHARS = 8;
    private static final long MAX_BYTES = 4096;

    private PassphraseReader() {}

    /**
     * Reads a passphrase from a file's first line or a prompt, with its {@link PassphraseSpellings}. The caller wipes it.
     *
     * @param isNew whether the passphrase is for a new cluster
     */
    public static char[] read(@Nullable Path file, boolean isNew) throws IOException {
        return read(file, isNew, "Passphrase: ", "--passphrase-file");
    }

    /** Reads a new passphrase for a running cluster. */
    public static char[] readNew(@Nullable Path file) throws IOException {
        return read(file, true, "New passphrase: ", "--new-passphrase-file");
    }

    public static char[] read(@Nullable Path file, boolean isNew, String question, String option) throws IOException {
        byte[] bytes = file == null
                ? new String(prompt(isNew, question, option)).getBytes(StandardCharsets.UTF_8)
                : readFile(file);
        String line = TextFiles.firstLine(bytes);
        String legacy = firstLineAsUtf8(bytes);
        Arrays.fill(bytes, (byte) 0);
        if (line.length() < MIN_CHARS && (isNew || legacy.length() < MIN_CHARS)) {
            throw CliException.usage(
                    "The passphrase has fewer than " + MIN_CHARS + " characters.",
                    isNew ? "Choose a longer one: it opens every backup." : "Use a current passphrase of the cluster.");
        }
        String visible = Letters.normal(line, Normalizer.Form.NFC).stripTrailing();
        return Stream.concat(
                        Stream.of(visible.length() < MIN_CHARS ? line : visible, line, legacy), notepadSpellings(line))
                .distinct()
                .collect(Collectors.joining("\n"))
                .toCharArray();
    }

    /** Returns how release 0.2 decoded this text from each of Notepad's usual encodings, so that typing it opens such a cluster. */
    private static Stream<String> notepadSpellings(String text) {
        return Stream.of(
                        ("\uFEFF" + text).getBytes(StandardCharsets.UTF_8),
                        ("\uFEFF" + text).getBytes(StandardCharsets.UTF_16LE),
                        text.getBytes(Charset.forName("windows-1252")))
                .map(PassphraseReader::firstLineAsUtf8);
    }

    /** Decodes a passphrase file as release 0.2 did. */
    private static String firstLineAsUtf8(byte[] bytes) {
        return StandardCharsets.UTF_8
                .decode(ByteBuffer.wrap(bytes))
                .toString()
                .lines()
                .findFirst()
                .orElse("");
    }

    private static byte[] readFile(Path file) throws IOException {
        UnreadableFileExplainer.requireReadable(file);
        if (!Files.isRegularFile(file)) {
            throw CliException.usage(
                    "There is no passphrase file " + file + ".",
                    "Write one whose first line is the passphrase, or omit the option to be asked.");
        }
        if (Files.size(file) > MAX_BYTES) {
            throw CliException.usage(
                    "Passphrase file " + file + " is larger than " + MAX_BYTES + " bytes.",
                    "Only its first line counts.");
        }
        return Files.readAllBytes(file);
    }

    private static char[] prompt(boolean confirm, String question, String option) {
        Terminal terminal = Terminal.find()
                .orElseThrow(() -> CliException.usage(
                        "A passphrase is needed, and there is no terminal to ask at.", "Use " + option + " FILE."));
        char[] one = terminal.readPassword(question);
        char[] two = confirm ? terminal.readPassword("Again: ") : one;
        if (one == null || two == null) {
            throw CliException.usage("No passphrase was typed.", "Try again.");
        }
        if (confirm) {
            TypedPassphrase.check(new String(one), new String(two));
        }
        return one;
    }
}
