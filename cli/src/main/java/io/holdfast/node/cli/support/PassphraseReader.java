package io.holdfast.node.cli.support;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Letters;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads passphrases from a file or a prompt, never from a command line. */
public final class PassphraseReader {
    private static final int MIN_CHARS = 8;
    private static final long MAX_BYTES = 4096;

    /**
     * Before a file's name: read it as release 0.2 did, as UTF-8 with any byte order mark, trailing spaces and undecodable
     * bytes. Keys that were sealed that way open with no other spelling, until {@code key passwd} has sealed them again.
     */
    private static final String RAW_PREFIX = "raw:";

    /** Ends the advice for a passphrase that opens nothing. */
    public static final String RAW_ADVICE =
            " If it was set from a file before release 0.3, name that file as raw:FILE.";

    /** The advice for a wrong passphrase. */
    public static final String CURRENT_ADVICE = "Use a current passphrase of the cluster." + RAW_ADVICE;

    private PassphraseReader() {}

    /**
     * Reads a passphrase from a file's first line or a prompt. The caller wipes it.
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
        boolean isRaw = !isNew && file != null && file.toString().startsWith(RAW_PREFIX);
        String line = file == null ? new String(prompt(isNew, question, option)) : readFirstLine(file, isRaw);
        if (line.length() < MIN_CHARS) {
            throw CliException.usage(
                    "The passphrase has fewer than " + MIN_CHARS + " characters.",
                    isNew ? "Choose a longer one: it opens every backup." : CURRENT_ADVICE);
        }
        String visible = Letters.normal(line, Normalizer.Form.NFC).stripTrailing();
        return (isRaw || visible.length() < MIN_CHARS ? line : visible).toCharArray();
    }

    private static String readFirstLine(Path name, boolean isRaw) throws IOException {
        Path file = isRaw ? Path.of(name.toString().substring(RAW_PREFIX.length())) : name;
        byte[] bytes = readFile(file);
        try {
            String text = isRaw ? new String(bytes, StandardCharsets.UTF_8) : InputFiles.decode(bytes, file.toString());
            return text.lines().findFirst().orElse("");
        } catch (InputFiles.Refused _) {
            throw CliException.usage(
                    "Passphrase file " + file + " is not UTF-8 text.",
                    "Keep it, and save a copy as UTF-8." + RAW_ADVICE);
        } finally {
            Arrays.fill(bytes, (byte) 0);
        }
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
