package io.holdfast.common;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32BE;
import static java.nio.charset.StandardCharsets.UTF_32LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads the small files that users name or edit. The wrong file, such as a disk image or a device, is refused before it fills the heap. */
public final class InputFiles {
    /** The size of the largest file that is read. */
    public static final int MAX_BYTES = 16 << 20;

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    /** The mark of UTF-32LE begins with that of UTF-16LE, so it comes first. */
    private static final List<Charset> MARKED_CHARSETS = List.of(UTF_32LE, UTF_32BE, UTF_16LE, UTF_16BE);

    private InputFiles() {}

    /** The input is too large, or is not text. The message names it and quotes nothing of it. */
    public static final class Refused extends IOException {
        private Refused(String message) {
            super(message);
        }
    }

    /** All bytes of a file, which may be a pipe. */
    public static byte[] read(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new FileSystemException(file.toString(), null, "is a directory; name a file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return read(in, file.toString());
        }
    }

    /** A file's text; see {@link #decode}. */
    public static String readText(Path file) throws IOException {
        return decode(read(file), file.toString());
    }

    /** As {@link #readText}, but {@code -} is standard input. */
    public static String readTextOrStandardInput(Path file) throws IOException {
        return file.toString().equals("-") ? readText(System.in, "Standard input") : readText(file);
    }

    /** The rest of a stream as text; {@code name} is for messages. */
    public static String readText(InputStream in, String name) throws IOException {
        return decode(read(in, name), name);
    }

    /** The first line of a file's text; empty for an empty file. */
    public static String readFirstLine(Path file) throws IOException {
        return readText(file).lines().findFirst().orElse("");
    }

    /** Decodes UTF-8, or what a byte order mark names. The text has no such mark, and LF for each CRLF and CR. */
    public static String decode(byte[] bytes, String name) throws Refused {
        Charset charset = MARKED_CHARSETS.stream()
                .filter(marked -> startsWith(bytes, BYTE_ORDER_MARK.getBytes(marked)))
                .findFirst()
                .orElse(UTF_8);
        String text;
        try {
            text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
        } catch (CharacterCodingException _) {
            throw notText(name);
        }
        // UTF-16 without a mark can pass for UTF-8, with a zero beside each letter.
        if (text.contains("\0")) {
            throw notText(name);
        }
        return text.replaceFirst("^" + BYTE_ORDER_MARK, "").replaceAll("\r\n?", "\n");
    }

    private static boolean startsWith(byte[] bytes, byte[] prefix) {
        return bytes.length >= prefix.length && Arrays.equals(bytes, 0, prefix.length, prefix, 0, prefix.length);
    }

    private static Refused notText(String name) {
        return new Refused(name + " is not UTF-8 text. Save it as UTF-8; a spreadsheet calls that 'CSV UTF-8'.");
    }

    private static byte[] read(InputStream in, String name) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new Refused("%s has more than %s MiB. Check that it is the right file; if it is, split it."
                    .formatted(name, MAX_BYTES >> 20));
        }
        return bytes;
    }
}
