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
     * For people, and for {@link #readings}: UTF-8. Bytes that are not, and signs that a terminal obeys or
     * that turn the reading direction, are spelled {@code \\x0a}. A backslash is {@code \\x5c} only where it
     * would begin such a spelling by itself, so that {@code dev-sd\\x2d1} stays as it is.
     */
    public static String of(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (int i = 0; i < bytes.length; ) {
            int length = length(bytes[i]);
            String sign =
                    new String(
                            bytes, i, Math.min(length, bytes.length - i), StandardCharsets.UTF_8);
            byte[] again = sign.getBytes(StandardCharsets.UTF_8);
            if (Arrays.equals(again, 0, again.length, bytes, i, Math.min(i + length, bytes.length))
                    && !Character.isISOControl(sign.codePointAt(0))
                    && !LogSanitizer.turns(sign.codePointAt(0))
                    && spelled(bytes, i) < 0) {
                text.append(sign);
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
            int spelled = spelled(exact, i);
            read.write(spelled < 0 ? exact[i] : spelled);
            i += spelled < 0 ? 0 : 3;
        }
        return read.size() == exact.length ? List.of(exact) : List.of(read.toByteArray(), exact);
    }

    /** The byte that is spelled {@code \\x0a} here; -1 for none, also where it needs no such spelling. */
    private static int spelled(byte[] text, int at) {
        if (text[at] != '\\' || at + 3 >= text.length || text[at + 1] != 'x') {
            return -1;
        }
        int high = Character.digit(text[at + 2], 16);
        int low = Character.digit(text[at + 3], 16);
        int value = high << 4 | low;
        return high >= 0 && low >= 0 && (value < ' ' || value == '\\' || value >= 0x7f)
                ? value
                : -1;
    }

    /** How many bytes the sign has that begins with this one. */
    private static int length(byte first) {
        return first >= 0 ? 1 : (first & 0xe0) == 0xc0 ? 2 : (first & 0xf0) == 0xe0 ? 3 : 4;
    }
}
