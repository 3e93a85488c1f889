package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.chunk.Timestamp;
import java.io.InputStream;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Map;

/**
 * An entry of a tar archive.
 *
 * @param type the type flag
 * @param fields those of its header and its pax records, by pax keyword
 * @param content valid until the next entry is read
 */
record TarMember(char type, Map<String, String> fields, InputStream content) {
    String text(String key) {
        return fields.getOrDefault(key, "");
    }

    byte[] bytes(String key) {
        return text(key).getBytes(ISO_8859_1);
    }

    long number(String key) {
        return Long.parseLong(text(key));
    }

    byte[] path() {
        return bytes(fields.containsKey("GNU.sparse.name") ? "GNU.sparse.name" : "path");
    }

    Timestamp modified() {
        if (!text("mtime").matches("-?\\d{1,18}(\\.\\d{0,30})?")) {
            throw new NumberFormatException("mtime " + text("mtime"));
        }
        BigDecimal time = new BigDecimal(text("mtime"));
        BigDecimal seconds = time.setScale(0, RoundingMode.FLOOR);
        return new Timestamp(
                seconds.longValue(), time.subtract(seconds).movePointRight(9).intValue());
    }

    /** Returns the device number, encoded like Linux's {@code st_rdev}. */
    long device() {
        long major = number("SCHILY.devmajor");
        long minor = number("SCHILY.devminor");
        return ((major & 0xfffff000L) << 32) | ((major & 0xfff) << 8) | ((minor & 0xffffff00L) << 12) | (minor & 0xff);
    }
}
