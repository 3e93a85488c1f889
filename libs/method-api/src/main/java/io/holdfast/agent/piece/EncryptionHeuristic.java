package io.holdfast.agent.piece;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * Guesses whether a file is encrypted, wholly or in part. Text has no control characters, and binary formats have mostly zeros among
 * them; only random bytes have all equally often. Compressed data is random too, and is told apart by its signature. Pure.
 */
final class EncryptionHeuristic {
    /** A file's head is also tested separately, since the rest of a binary file could mask an encrypted head. */
    private static final int HEAD_BYTES = 256;

    /** The values below 32, without white space and the escape of terminal colours. */
    private static final int CONTROL_VALUES = 26;

    private static final int MIN_DISTINCT_CONTROLS = 8;

    /** Sensitive enough to detect a file of which one fortieth is random. */
    private static final int MAX_BYTES_PER_CONTROL = 400;

    private static final List<byte[]> COMPRESSED_SIGNATURES = Stream.of(
                    "504b 377abcaf 52617221 213c6172 edabeedb 4d534346", // zip 7z rar deb
                    // rpm cab
                    "1f8b 425a68 fd377a58 28b52ffd 04224d18 5d0000", // gz bz2 xz zst lz4
                    // lzma
                    "4c5a4950 894c5a4f 1f9d ff060000 6d6f7a4c", // lzip lzo Z snappy mozlz4
                    "7801 785e 789c 78da 5041434b ff744f63", // zlib, git
                    "ffd8ff 89504e47 47494638 49492a00 4d4d002a", // jpeg png gif tiff
                    "0000 1a45dfa3 52494646 4740 464c56 3026b275", // mp4 mkv riff ts flv
                    // wmv
                    "494433 fffb fff3 fff1 4f676753 664c6143", // mp3 aac ogg flac
                    "25504446 774f46 3082 68737173", // pdf woff der squashfs
                    "50415231 4f5243 4f626a01 5047444d50") // parquet orc avro pg_dump
            .flatMap(line -> Stream.of(line.split(" ")))
            .map(HexFormat.of()::parseHex)
            .toList();

    private static final int MAX_BROTLI_RATIO = 100;

    private EncryptionHeuristic() {}

    /** @param bytes holds the file's first {@code length} bytes */
    static boolean looksEncrypted(byte[] bytes, int length) {
        return (hasRandomBytes(bytes, Math.min(length, HEAD_BYTES))
                        || length > HEAD_BYTES && hasRandomBytes(bytes, length))
                && COMPRESSED_SIGNATURES.stream().noneMatch(signature -> startsWith(bytes, length, signature));
    }

    /**
     * Brotli has no signature, so this goes by the name, and by whether the first meta-block (RFC 7932, section 9) has a length that fits
     * the file. Most random data fails that test, so ransomware cannot hide behind the name.
     */
    static boolean isBrotli(byte[] path, byte[] bytes, int length) {
        String name = new String(path, StandardCharsets.ISO_8859_1);
        if (length < Long.BYTES || !(name.endsWith(".br") || name.endsWith(".brotli"))) {
            return false;
        }
        long bits = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getLong();
        int windowBits = (bits & 1) == 0 ? 1 : (bits & 0xe) != 0 ? 4 : 7;
        bits >>>= windowBits;
        boolean isLast = (bits & 1) != 0;
        boolean isEmpty = isLast && (bits & 2) != 0;
        bits >>>= isLast ? 2 : 1;
        int lengthBits = 16 + 4 * (int) (bits & 3); // 28 marks metadata
        long plain = ((bits >>> 2) & ((1L << lengthBits) - 1)) + 1;
        boolean isStored = !isLast && ((bits >>> (2 + lengthBits)) & 1) != 0;
        return !isEmpty
                && lengthBits < 28
                && (!isLast || plain >= length)
                && plain <= (long) length * (isStored ? 1 : MAX_BROTLI_RATIO);
    }

    private static boolean hasRandomBytes(byte[] bytes, int length) {
        int[] counts = new int[256];
        for (int i = 0; i < length; i++) {
            counts[bytes[i] & 0xff]++;
        }
        Arrays.fill(counts, '\t', '\r' + 1, 0);
        counts[0x1b] = 0;
        int distinct = 0;
        int controls = 0;
        int most = 0;
        for (int value = 0; value < 32; value++) {
            distinct += Integer.signum(counts[value]);
            controls += counts[value];
            most = Math.max(most, counts[value]);
        }
        double mean = (double) controls / CONTROL_VALUES;
        return distinct >= MIN_DISTINCT_CONTROLS
                && controls >= length / MAX_BYTES_PER_CONTROL
                // Three standard deviations, and some room for a header.
                && most <= 1.5 * mean + 3 * Math.sqrt(mean) + 2
                // Random data has five high bytes for each control character.
                && Arrays.stream(counts, 128, 256).sum() >= 2 * controls;
    }

    private static boolean startsWith(byte[] bytes, int length, byte[] prefix) {
        return Arrays.equals(prefix, 0, prefix.length, bytes, 0, Math.min(length, prefix.length));
    }
}
