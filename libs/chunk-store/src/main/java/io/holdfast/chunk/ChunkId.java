package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * The id of a frame: the SHA-256 of its bytes. It can be verified without a key, and no other content can be stored under it.
 * Compared as unsigned bytes.
 */
public final class ChunkId implements Comparable<ChunkId> {
    public static final int BYTES = 32;

    private final byte[] bytes;

    private ChunkId(byte[] bytes) {
        this.bytes = bytes;
    }

    /** @throws FormatException unless there are exactly 32 bytes */
    public static ChunkId of(byte[] bytes) {
        return of(bytes, 0, bytes.length);
    }

    /** @throws FormatException unless {@code length} is 32 */
    public static ChunkId of(byte[] bytes, int offset, int length) {
        if (length != BYTES) {
            throw new FormatException("chunk id", length + " bytes", BYTES + " bytes");
        }
        return new ChunkId(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    public byte[] bytes() {
        return bytes.clone();
    }

    public void copyTo(byte[] target, int offset) {
        System.arraycopy(bytes, 0, target, offset, BYTES);
    }

    /** The first eight bytes, big-endian: uniformly distributed, good as a hash or a prefix. */
    public long prefix() {
        long value = 0;
        for (int i = 0; i < 8; i++) {
            value = value << 8 | bytes[i] & 0xff;
        }
        return value;
    }

    @Override
    public int compareTo(ChunkId other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ChunkId id && Arrays.equals(bytes, id.bytes);
    }

    @Override
    public int hashCode() {
        return (int) prefix();
    }

    /** 64 lower-case hexadecimal digits. */
    @Override
    public String toString() {
        return HexFormat.of().formatHex(bytes);
    }
}
