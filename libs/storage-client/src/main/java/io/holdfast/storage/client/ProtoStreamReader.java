package io.holdfast.storage.client;

import io.holdfast.transport.wire.WireCodec;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * A streaming protobuf reader for the two messages that carry frames. It reads bytes directly into the caller's buffer, without an
 * intermediate copy.
 */
final class ProtoStreamReader {
    static final int VARINT = 0;
    static final int FIXED64 = 1;
    static final int BYTES = 2;
    static final int FIXED32 = 5;

    private ProtoStreamReader() {}

    /** The next field's number and type, or 0 at the end. */
    static int readTag(InputStream in) throws IOException {
        int first = in.read();
        if (first < 0) {
            return 0;
        }
        long tag = readVarint(first, in);
        if (tag >>> 3 == 0 || tag > 0xffffffffL) {
            throw new IOException("field number " + (tag >>> 3) + " is impossible");
        }
        return (int) tag;
    }

    static long readVarint(InputStream in) throws IOException {
        return readVarint(in.read(), in);
    }

    private static long readVarint(int first, InputStream in) throws IOException {
        long value = 0;
        int next = first;
        for (int shift = 0; shift < 64; shift += 7) {
            if (next < 0) {
                throw new EOFException("a number is cut off");
            }
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                return value;
            }
            next = in.read();
        }
        throw new IOException("a number has more than ten bytes");
    }

    static int readLength(InputStream in) throws IOException {
        long length = readVarint(in);
        if (length < 0 || length > WireCodec.MAX_MESSAGE_BYTES) {
            throw new IOException("a field of " + length + " bytes is longer than a message");
        }
        return (int) length;
    }

    static byte[] readBytes(InputStream in, int maxBytes) throws IOException {
        int length = readLength(in);
        if (length > maxBytes) {
            throw new IOException("a field has " + length + " bytes, and may have " + maxBytes);
        }
        // gRPC delivers only complete messages, so available() caps the allocation for a forged
        // length.
        byte[] bytes = new byte[Math.min(length, in.available())];
        if (in.readNBytes(bytes, 0, bytes.length) != length) {
            throw new EOFException("a field of " + length + " bytes is cut off");
        }
        return bytes;
    }

    static void skip(InputStream in, int type) throws IOException {
        switch (type) {
            case VARINT -> readVarint(in);
            case FIXED64 -> in.skipNBytes(8);
            case BYTES -> in.skipNBytes(readLength(in));
            case FIXED32 -> in.skipNBytes(4);
            default -> throw new IOException("wire type " + type + " is not known");
        }
    }
}
