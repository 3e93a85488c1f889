package io.holdfast.common;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/** CRC-32C of data that is in memory as a whole. */
public final class Checksums {
    private Checksums() {}

    public static int crc32c(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    /** Returns the checksum of a Latin-1 text as eight hexadecimal digits. */
    public static String crc32cHex(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        return HexFormat.of().toHexDigits(crc32c(bytes, 0, bytes.length));
    }
}
