package io.holdfast.importers.foreign;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Splitter;
import com.google.common.io.CountingInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.commons.compress.archivers.tar.TarUtils;
import org.jspecify.annotations.Nullable;

/**
 * Parses v7, ustar, GNU and pax archives. Commons Compress decodes pax records as UTF-8, which corrupts binary extended
 * attributes and names in other encodings.
 */
final class TarParser {
    static final int BLOCK_BYTES = 512;
    private static final int MAX_METADATA_BYTES = 16 << 20;
    private static final int MAX_SPARSE_NUMBERS = 1 << 22;

    private final CountingInputStream in;
    private final Map<String, String> globalPaxFields = new HashMap<>();
    private long entryEnd;

    TarParser(InputStream in) {
        this.in = new CountingInputStream(in);
    }

    /** Whether these bytes are a block with a correct checksum. */
    static boolean isHeader(byte[] block) {
        try {
            return block.length == BLOCK_BYTES && TarUtils.verifyCheckSum(block);
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** The next entry, or null after the last. @throws IllegalArgumentException when a number is malformed */
    @Nullable
    TarMember next() throws IOException {
        Map<String, String> fields = new HashMap<>();
        List<Long> extents = new ArrayList<>();
        while (true) {
            skipToBlockAfter(entryEnd);
            byte[] header = read(BLOCK_BYTES);
            if (isZero(header) && fields.isEmpty()) {
                readEnd();
                return null;
            }
            require(isHeader(header), "a tar header");
            char type = (char) header[156];
            if ("xXgLK".indexOf(type) < 0) {
                globalPaxFields.forEach(fields::putIfAbsent);
                addHeader(header, fields);
                return new TarMember(type, fields, content(header, fields, extents));
            }
            long size = number(header, 124, 12);
            require(size >= 0 && size <= MAX_METADATA_BYTES, "an extended header of at most 16 MiB");
            byte[] data = read((int) size);
            entryEnd = in.getCount();
            switch (type) {
                case 'L' -> fields.put("path", text(data, 0, data.length));
                case 'K' -> fields.put("linkpath", text(data, 0, data.length));
                default -> addPax(new String(data, ISO_8859_1), type == 'g' ? globalPaxFields : fields, extents);
            }
        }
    }

    /** Reads all that is left, so that a decompressor verifies its checksum and a program its exit status. */
    private void readEnd() throws IOException {
        for (byte[] rest = read(BLOCK_BYTES); rest.length > 0; rest = in.readNBytes(BLOCK_BYTES)) {
            require(isZero(rest), "no data after the end-of-archive marker");
        }
    }

    private static void addHeader(byte[] header, Map<String, String> fields) {
        String prefix = text(header, 257, 6).equals("ustar") ? text(header, 345, 155) : "";
        fields.putIfAbsent("path", (prefix.isEmpty() ? "" : prefix + "/") + text(header, 0, 100));
        fields.putIfAbsent("linkpath", text(header, 157, 100));
        fields.putIfAbsent("uname", text(header, 265, 32));
        fields.putIfAbsent("gname", text(header, 297, 32));
        fields.put("mode", Long.toString(number(header, 100, 8)));
        fields.putIfAbsent("uid", Long.toString(number(header, 108, 8)));
        fields.putIfAbsent("gid", Long.toString(number(header, 116, 8)));
        fields.putIfAbsent("size", Long.toString(number(header, 124, 12)));
        fields.putIfAbsent("mtime", Long.toString(number(header, 136, 12)));
        fields.putIfAbsent("SCHILY.devmajor", Long.toString(number(header, 329, 8)));
        fields.putIfAbsent("SCHILY.devminor", Long.toString(number(header, 337, 8)));
    }

    /** Each record is {@code LENGTH KEY=VALUE\n}. */
    private void addPax(String records, Map<String, String> fields, List<Long> extents) throws IOException {
        int start = 0;
        while (start < records.length()) {
            int space = records.indexOf(' ', start);
            int equals = records.indexOf('=', start);
            require(space > start && equals > space, "a pax record");
            int end = start + Integer.parseInt(records, start, space, 10);
            require(end > equals && end <= records.length() && records.charAt(end - 1) == '\n', "a pax record");
            String key = records.substring(space + 1, equals);
            String value = records.substring(equals + 1, end - 1);
            switch (key) {
                case "GNU.sparse.offset", "GNU.sparse.numbytes", "GNU.sparse.map" ->
                    Splitter.on(',').split(value).forEach(number -> extents.add(Long.parseLong(number)));
                case "GNU.sparse.size" -> fields.put("GNU.sparse.realsize", value);
                default -> fields.put(key, value);
            }
            start = end;
        }
    }

    private InputStream content(byte[] header, Map<String, String> fields, List<Long> extents) throws IOException {
        byte type = header[156];
        if (type == 'S') {
            boolean more = addExtents(header, 386, 482, extents);
            while (more) {
                more = addExtents(read(BLOCK_BYTES), 0, 504, extents);
            }
            fields.put("GNU.sparse.realsize", Long.toString(number(header, 483, 12)));
        }
        // Some programs give links and folders a size, though no data follows.
        long stored = type == '1' || type == '5' ? 0 : Long.parseLong(fields.getOrDefault("size", ""));
        entryEnd = in.getCount() + stored;
        require(entryEnd >= in.getCount(), "a valid size");
        String realSize = fields.get("GNU.sparse.realsize");
        if (realSize == null) {
            return new EntryContent(in, stored);
        }
        if (fields.containsKey("GNU.sparse.major")) {
            long count = readNumberLine();
            require(count <= MAX_SPARSE_NUMBERS / 2, "a shorter sparse map");
            for (long i = 0; i < 2 * count; i++) {
                extents.add(readNumberLine());
            }
            skipToBlockAfter(in.getCount());
        }
        return sparseContent(Long.parseLong(realSize), extents);
    }

    private InputStream sparseContent(long size, List<Long> extents) throws IOException {
        require(size >= 0 && extents.size() % 2 == 0, "a sparse map");
        long end = 0;
        long stored = 0;
        for (int i = 0; i < extents.size(); i += 2) {
            long offset = extents.get(i);
            long length = extents.get(i + 1);
            require(offset >= end && length >= 0 && length <= size - offset, "a sparse map in order");
            end = offset + length;
            stored += length;
        }
        require(stored == entryEnd - in.getCount(), "a sparse map that matches the data");
        return new EntryContent(in, size, extents);
    }

    /** Adds a part of a sparse map in GNU format, and tells whether another follows. */
    private boolean addExtents(byte[] block, int from, int to, List<Long> extents) throws IOException {
        require(extents.size() <= MAX_SPARSE_NUMBERS, "a shorter sparse map");
        for (int at = from; at < to && block[at] != 0; at += 12) {
            extents.add(number(block, at, 12));
        }
        return block[to] != 0;
    }

    private long readNumberLine() throws IOException {
        StringBuilder digits = new StringBuilder();
        for (byte b = read(1)[0]; b != '\n'; b = read(1)[0]) {
            require(digits.append((char) b).length() < 20, "a number in a sparse map");
        }
        return Long.parseLong(digits.toString());
    }

    private void skipToBlockAfter(long position) throws IOException {
        long count = position - in.getCount() + Math.floorMod(-position, BLOCK_BYTES);
        new EntryContent(in, count).skipNBytes(count);
    }

    private byte[] read(int count) throws IOException {
        return new EntryContent(in, count).readNBytes(count);
    }

    private void require(boolean condition, String expected) throws IOException {
        if (!condition) {
            throw new IOException("expected " + expected + " before byte " + in.getCount());
        }
    }

    private static boolean isZero(byte[] bytes) {
        return Arrays.equals(bytes, new byte[bytes.length]);
    }

    private static long number(byte[] block, int offset, int length) {
        return TarUtils.parseOctalOrBinary(block, offset, length);
    }

    private static String text(byte[] block, int offset, int length) {
        String text = new String(block, offset, length, ISO_8859_1);
        int end = text.indexOf('\0');
        return end < 0 ? text : text.substring(0, end);
    }
}
