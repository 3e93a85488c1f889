package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The bytes of a pack file {@code packs/0000000001.pack}: a header, then records, each a record
 * header and a frame. Nothing follows the last record, and nothing is ever changed in place.
 *
 * <p>Layout, version 2; numbers are big-endian:
 *
 * <pre>
 * pack header                                   record header
 * offset  bytes  what                           offset  bytes  what
 * 0       4      magic "HFPK"                   0       4      magic "HFRC"
 * 4       4      version, 2                     4       4      bytes of the frame
 * 8       16     store incarnation, UUID        8       32     id of the frame: its SHA-256
 * 24      8      sequence number of the pack    40      4      stamp
 * 32      4      stamp                          44      4      CRC-32C of the 44 bytes before
 * 36      24     reserved, 0                    48             the frame
 * 60      4      CRC-32C of the 60 bytes before
 * </pre>
 *
 * <p>The id stands beside the frame as well as in the index, so that an index can be rebuilt
 * from its pack without believing damaged bytes, and a torn tail can be told from a whole one.
 *
 * <p>The stamp is a random number that never leaves the store's disk. It tells the store's own record
 * headers from those that a client has written into the body of a frame.
 */
final class PackFormat {
    static final int HEADER_BYTES = 64;
    static final int RECORD_HEADER_BYTES = 48;
    static final int DIGEST_BYTES = 32;

    /** Frames after which a pack is sealed however small it is: its index is in memory while it is written. */
    static final int MAX_FRAMES = 1 << 16;

    /** Means that the stamp is unknown or absent; older releases wrote none. */
    static final int NO_STAMP = 0;

    static final int RECORD_MAGIC = 0x48465243;
    private static final int MAGIC = 0x4846504b;
    private static final int VERSION = 2;
    private static final int NAME_DIGITS = 10;

    private PackFormat() {}

    static String packName(long sequence) {
        return fileName(sequence, ".pack");
    }

    static String indexName(long sequence) {
        return fileName(sequence, ".idx");
    }

    static String fileName(long sequence, String suffix) {
        return String.format(Locale.ROOT, "%010d%s", sequence, suffix);
    }

    /** Returns the numbers of the packs that have a file with this suffix; empty if the folder is absent. */
    static SortedSet<Integer> listPackNumbers(Path folder, String suffix) throws IOException {
        SortedSet<Integer> numbers = new TreeSet<>();
        if (Files.isDirectory(folder)) {
            try (Stream<Path> all = Files.list(folder)) {
                all.forEach(file -> parsePackNumber(file, suffix)
                        .filter(n -> n > 0 && n <= Integer.MAX_VALUE)
                        .ifPresent(n -> numbers.add(n.intValue())));
            }
        }
        return numbers;
    }

    /** The sequence number of a pack or index by its file name, or empty for other files. */
    static Optional<Long> parsePackNumber(Path file, String suffix) {
        String name = String.valueOf(file.getFileName());
        if (name.length() != NAME_DIGITS + suffix.length()
                || !name.endsWith(suffix)
                || !name.chars().limit(NAME_DIGITS).allMatch(c -> c >= '0' && c <= '9')) {
            return Optional.empty();
        }
        return Optional.of(Long.parseLong(name.substring(0, NAME_DIGITS)));
    }

    static int newStamp() {
        return new SecureRandom().ints().filter(n -> n != NO_STAMP).findFirst().orElseThrow();
    }

    static byte[] encodeHeader(UUID incarnation, long sequence, int stamp) {
        byte[] header = new byte[HEADER_BYTES];
        ByteBuffer out = ByteBuffer.wrap(header);
        out.putInt(MAGIC).putInt(VERSION);
        out.putLong(incarnation.getMostSignificantBits());
        out.putLong(incarnation.getLeastSignificantBits());
        out.putLong(sequence).putInt(stamp);
        out.putInt(HEADER_BYTES - 4, Checksums.crc32c(header, 0, HEADER_BYTES - 4));
        return header;
    }

    record Header(UUID incarnation, long sequence, int stamp) {}

    /**
     * Reads a pack's header; empty when its bytes are damaged or incomplete.
     *
     * @throws StoreException.Corrupt when it is whole, but of an unknown version
     */
    static Optional<Header> parseHeader(byte[] bytes, String file) throws StoreException.Corrupt {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES
                || in.getInt(0) != MAGIC
                || in.getInt(HEADER_BYTES - 4) != Checksums.crc32c(bytes, 0, HEADER_BYTES - 4)) {
            return Optional.empty();
        }
        int version = in.getInt(4);
        if (version != VERSION) {
            throw new StoreException.Corrupt(
                    "Refused pack %s: version %s is unknown here; open it with the program that wrote it"
                            .formatted(file, version));
        }
        return Optional.of(new Header(new UUID(in.getLong(8), in.getLong(16)), in.getLong(24), in.getInt(32)));
    }

    static void writeRecord(byte[] target, int frameBytes, ChunkId id, int stamp) {
        ByteBuffer out = ByteBuffer.wrap(target);
        out.putInt(RECORD_MAGIC).putInt(frameBytes).put(id.bytes()).putInt(stamp);
        out.putInt(Checksums.crc32c(target, 0, RECORD_HEADER_BYTES - 4));
    }

    /** Returns the frame length from the record header at {@code offset}, or -1 if the header is damaged. */
    static int frameBytes(byte[] bytes, int offset) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int frameBytes = in.getInt(offset + 4);
        return in.getInt(offset) == RECORD_MAGIC
                        && frameBytes > 0
                        && frameBytes <= Frame.MAX_BYTES
                        && in.getInt(offset + RECORD_HEADER_BYTES - 4)
                                == Checksums.crc32c(bytes, offset, RECORD_HEADER_BYTES - 4)
                ? frameBytes
                : -1;
    }

    /** Reads the stamp of the intact record header at {@code offset}. */
    static int stamp(byte[] bytes, int offset) {
        return ByteBuffer.wrap(bytes).getInt(offset + 40);
    }

    /** Reads the frame id of an intact record header. */
    static ChunkId id(byte[] record) {
        return ChunkId.of(record, 8, ChunkId.BYTES);
    }
}
