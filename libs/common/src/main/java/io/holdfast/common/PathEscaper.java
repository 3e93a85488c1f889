package io.holdfast.common;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/** Converts the paths of a piece, which are bytes, to readable text and back. */
public final class PathEscaper {
    private PathEscaper() {}

    /**
     * Decodes a path as UTF-8 for display; {@link #readings} reverses it. Invalid bytes, control characters and bidirectional
     * controls are escaped as in {@code \\x0a}. A backslash becomes {@code \\x5c} only where it would otherwise start such an
     * escape, so {@code dev-sd\\x2d1} is unchanged.
     */
    public static String of(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (int i = 0; i < bytes.length; ) {
            int length = utf8SequenceLength(bytes[i]);
            String character = new String(bytes, i, Math.min(length, bytes.length - i), StandardCharsets.UTF_8);
            byte[] again = character.getBytes(StandardCharsets.UTF_8);
            if (Arrays.equals(again, 0, again.length, bytes, i, Math.min(i + length, bytes.length))
                    && !Character.isISOControl(character.codePointAt(0))
                    && !LogSanitizer.isLayoutControl(character.codePointAt(0))
                    && escapedByteAt(bytes, i) < 0) {
                text.append(character);
                i += length;
            } else {
                text.append("\\x").append(HexFormat.of().toHexDigits(bytes[i]));
                i++;
            }
        }
        return text.toString();
    }

    /** The paths that typed text may mean: first unescaped as by {@link #of}, then literally, if that differs. */
    public static List<byte[]> readings(String typed) {
        byte[] exact = typed.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream read = new ByteArrayOutputStream(exact.length);
        for (int i = 0; i < exact.length; i++) {
            int escaped = escapedByteAt(exact, i);
            read.write(escaped < 0 ? exact[i] : escaped);
            i += escaped < 0 ? 0 : 3;
        }
        return read.size() == exact.length ? List.of(exact) : List.of(read.toByteArray(), exact);
    }

    /** Returns the byte escaped at this offset, or -1 if there is no escape or its byte would not need one. */
    private static int escapedByteAt(byte[] text, int offset) {
        if (text[offset] != '\\' || offset + 3 >= text.length || text[offset + 1] != 'x') {
            return -1;
        }
        int high = Character.digit(text[offset + 2], 16);
        int low = Character.digit(text[offset + 3], 16);
        int value = high << 4 | low;
        return high >= 0 && low >= 0 && (value < ' ' || value == '\\' || value >= 0x7f) ? value : -1;
    }

    private static int utf8SequenceLength(byte first) {
        return first >= 0 ? 1 : (first & 0xe0) == 0xc0 ? 2 : (first & 0xf0) == 0xe0 ? 3 : 4;
    }
}
