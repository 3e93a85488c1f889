package io.holdfast.standard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32BE;
import static java.nio.charset.StandardCharsets.UTF_32LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Decodes a text file, from any editor: {@code TextFiles.decode(Files.readAllBytes(file))}.
 *
 * <p>Reads UTF-8 and UTF-16 with or without a byte order mark, and UTF-32 with one. A line that is not
 * valid UTF-8 is read as Windows-1252, which includes Latin-1.
 */
public final class TextFiles {
    private static final Charset WINDOWS_1252 = Charset.forName("windows-1252");
    private static final String BOM = "\uFEFF";

    private TextFiles() {}

    /** The text without a byte order mark, and with LF for each CRLF and CR. */
    public static String decode(byte[] bytes) {
        String text = detectWideCharset(bytes)
                .map(charset -> new String(bytes, charset))
                .or(() -> tryDecodeUtf8(bytes))
                .orElseGet(() -> decodeByLine(bytes));
        return normalizeLineEnds(text.startsWith(BOM) ? text.substring(1) : text);
    }

    /** The first line without its line end; empty for an empty file. */
    public static String firstLine(byte[] bytes) {
        return decode(bytes).lines().findFirst().orElse("");
    }

    /** A warning that names the first line whose encoding {@link #decode} has to guess, if any. */
    public static Optional<String> encodingWarning(String file, byte[] bytes) {
        if (detectWideCharset(bytes).isPresent() || tryDecodeUtf8(bytes).isPresent()) {
            return Optional.empty();
        }
        List<byte[]> lines = splitLines(bytes);
        return IntStream.range(0, lines.size())
                .filter(i -> tryDecodeUtf8(lines.get(i)).isEmpty())
                .mapToObj(i ->
                        "%s:%s: this line is not UTF-8 and was read as Windows-1252 (Western European). If its letters are wrong, save the file as UTF-8; in Excel, as 'CSV UTF-8'."
                                .formatted(file, i + 1))
                .findFirst();
    }

    /** Decodes each line on its own, because a file that two editors have changed mixes encodings. */
    private static String decodeByLine(byte[] bytes) {
        return splitLines(bytes).stream()
                .map(line -> tryDecodeUtf8(line).orElseGet(() -> new String(line, WINDOWS_1252)))
                .collect(Collectors.joining("\n"));
    }

    private static List<byte[]> splitLines(byte[] bytes) {
        int start = startsWithBom(bytes, UTF_8) ? 3 : 0;
        String raw = new String(bytes, start, bytes.length - start, ISO_8859_1);
        return Arrays.stream(normalizeLineEnds(raw).split("\n", -1))
                .map(line -> line.getBytes(ISO_8859_1))
                .toList();
    }

    private static String normalizeLineEnds(String text) {
        return text.replace("\r\n", "\n").replace('\r', '\n');
    }

    private static Optional<String> tryDecodeUtf8(byte[] bytes) {
        try {
            return Optional.of(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException _) {
            return Optional.empty();
        }
    }

    private static Optional<Charset> detectWideCharset(byte[] bytes) {
        for (Charset charset : List.of(UTF_32LE, UTF_32BE, UTF_16LE, UTF_16BE)) {
            if (startsWithBom(bytes, charset)) {
                return Optional.of(charset);
            }
        }
        // In UTF-16, each ASCII character has a zero byte, always on the same side.
        int[] zeros = new int[2];
        for (int i = 0; i < bytes.length; i++) {
            zeros[i % 2] += bytes[i] == 0 ? 1 : 0;
        }
        boolean utf16 = bytes.length % 2 == 0 && Math.abs(zeros[0] - zeros[1]) > bytes.length / 32;
        return utf16 ? Optional.of(zeros[0] > zeros[1] ? UTF_16BE : UTF_16LE) : Optional.empty();
    }

    private static boolean startsWithBom(byte[] bytes, Charset charset) {
        byte[] bom = BOM.getBytes(charset);
        return bytes.length >= bom.length && Arrays.equals(bytes, 0, bom.length, bom, 0, bom.length);
    }
}
