package io.holdfast.agent.database;

import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Splits WAL into records as it is written, and checks each page header, checksum and link to the record before. PostgreSQL itself takes
 * a bad record for the end of the WAL. The first byte must begin a segment of a little-endian 64-bit server.
 */
final class PgWalParser extends OutputStream {
    private static final int SEGMENT_HEADER_BYTES = 40;
    private static final int PAGE_HEADER_BYTES = 24;
    private static final int ALIGNMENT = 8;
    private static final int CONTINUES_RECORD = 0x1;

    /** The flag of a page that follows a record which a crash has left incomplete. */
    private static final int ABANDONS_RECORD = 0x8;

    /** Receives all records except those of kind {@code OTHER}. */
    interface Listener {
        void accept(PgWalRecord record) throws IOException;
    }

    /** The bytes do not continue the WAL before them. The parser cannot be used any more. */
    static final class InvalidWal extends IOException {
        InvalidWal(String message) {
            super(message);
        }
    }

    private final Listener listener;
    private final ByteBuffer pageHeader = littleEndian(new byte[SEGMENT_HEADER_BYTES]);
    private final byte[] recordBytes = new byte[PgWalRecord.MAX_KEPT_BYTES];
    private final ByteBuffer record = littleEndian(recordBytes);
    private final CRC32C checksum = new CRC32C();
    private final MessageDigest headerDigest;

    // The next three fields are initialized from the first page.
    private long position;
    private long segmentBytes = Long.MAX_VALUE;
    private int pageBytes = Integer.MAX_VALUE;

    private long paddingEnd;

    /** The remaining bytes of a record that began before the first segment. */
    private int leadingBytes;

    private int recordBytesRead;
    private long recordStart;
    private long kindPosition;
    private long previousStart = -1;
    private long digestStart;

    PgWalParser(Listener listener) {
        this.listener = listener;
        headerDigest = Sha256.newDigest();
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int at = offset; at < offset + length; ) {
            int count = (int) Math.min(offset + length - at, pageBytes - position % pageBytes);
            if (position < paddingEnd) {
                count = (int) Math.min(count, paddingEnd - position);
                position += count;
            } else if (pageHeaderBytesLeft() > 0) {
                count = readPageHeader(bytes, at, count);
            } else if (leadingBytes > 0) {
                count = Math.min(count, leadingBytes);
                leadingBytes -= count;
                position += count;
                paddingEnd = leadingBytes == 0 ? alignedPosition(ALIGNMENT) : paddingEnd;
            } else {
                count = readRecord(bytes, at, count);
            }
            at += count;
        }
    }

    /** Completes the last record if it lacks only zeros, which {@link PgWalReceiver#drain} leaves out. */
    void finish() throws IOException {
        int missing = record.getInt(0) - recordBytesRead;
        if (recordBytesRead >= PgWalRecord.HEADER_BYTES && missing <= alignedPosition(pageBytes) - position) {
            try {
                write(new byte[missing]);
            } catch (InvalidWal incomplete) {
                // The rest of the record had not arrived.
            }
        }
    }

    /** Returns the fingerprint of the bytes written so far; when called from the listener, up to the end of the current record. */
    PgWalFingerprint fingerprint() {
        MessageDigest digest;
        try {
            digest = (MessageDigest) headerDigest.clone();
        } catch (CloneNotSupportedException e) {
            throw new IllegalStateException(e);
        }
        // A header holds the checksum of its whole record, also of an incomplete one.
        digest.update(recordBytes, 0, Math.min(recordBytesRead, PgWalRecord.HEADER_BYTES));
        return new PgWalFingerprint(digestStart, position, HexFormat.of().formatHex(digest.digest(), 0, 16));
    }

    private long alignedPosition(long unit) {
        return Math.ceilDiv(position, unit) * unit;
    }

    private long pageHeaderBytesLeft() {
        return Math.max(SEGMENT_HEADER_BYTES - position % segmentBytes, PAGE_HEADER_BYTES - position % pageBytes);
    }

    private int readPageHeader(byte[] bytes, int at, int available) throws InvalidWal {
        int count = (int) Math.min(available, pageHeaderBytesLeft());
        pageHeader.put(bytes, at, count);
        position += count;
        if (pageHeaderBytesLeft() > 0) {
            return count;
        }
        int flags = pageHeader.getShort(2);
        long address = pageHeader.getLong(8);
        int continued = (flags & CONTINUES_RECORD) == 0 ? 0 : pageHeader.getInt(16);
        if (segmentBytes == Long.MAX_VALUE) {
            segmentBytes = pageHeader.getInt(32);
            pageBytes = pageHeader.getInt(36);
            position += address;
            leadingBytes = continued;
            require(
                    pageBytes >= 1 << 10
                            && pageBytes <= 1 << 16
                            && Integer.bitCount(pageBytes) == 1
                            && segmentBytes >= pageBytes
                            && Long.bitCount(segmentBytes) == 1
                            && address >= 0
                            && address % segmentBytes == 0
                            && continued >= 0,
                    "no segment header");
        }
        if ((flags & ABANDONS_RECORD) != 0) {
            leadingBytes = 0;
            recordBytesRead = 0;
        }
        require(address == position - pageHeader.position(), "a page of another position");
        require(
                continued == (recordBytesRead > 0 ? record.getInt(0) - recordBytesRead : leadingBytes),
                "a page that does not continue the one before");
        pageHeader.clear();
        return count;
    }

    private int readRecord(byte[] bytes, int at, int available) throws IOException {
        if (recordBytesRead == 0) {
            recordStart = position;
            record.clear();
            checksum.reset();
        } else if (recordBytesRead == PgWalRecord.KIND_OFFSET) {
            kindPosition = position;
        }
        boolean inHeader = recordBytesRead < PgWalRecord.HEADER_BYTES;
        int count = Math.min(
                available, inHeader ? ALIGNMENT - recordBytesRead % ALIGNMENT : record.getInt(0) - recordBytesRead);
        record.put(bytes, at, Math.min(count, record.remaining()));
        if (!inHeader) {
            checksum.update(bytes, at, count);
        }
        recordBytesRead += count;
        position += count;
        if (recordBytesRead == ALIGNMENT) {
            require(record.getInt(0) >= PgWalRecord.HEADER_BYTES, "no record");
        } else if (recordBytesRead == PgWalRecord.KIND_OFFSET) {
            require(
                    previousStart < 0 || record.getLong(8) == previousStart,
                    "a record that does not follow the one before");
        } else if (recordBytesRead >= PgWalRecord.HEADER_BYTES && recordBytesRead == record.getInt(0)) {
            endRecord();
        }
        return count;
    }

    private void endRecord() throws IOException {
        checksum.update(recordBytes, 0, PgWalRecord.CHECKSUM_OFFSET);
        require(
                (int) checksum.getValue() == record.getInt(PgWalRecord.CHECKSUM_OFFSET),
                "a record with a wrong checksum");
        PgWalRecord.Kind kind = PgWalRecord.kindOf(recordBytes);
        if (kind == PgWalRecord.Kind.CHECKPOINT || kind == PgWalRecord.Kind.TRANSACTION_END) {
            headerDigest.reset();
            digestStart = recordStart;
        }
        headerDigest.update(recordBytes, 0, PgWalRecord.HEADER_BYTES);
        previousStart = recordStart;
        recordBytesRead = 0;
        paddingEnd = alignedPosition(kind == PgWalRecord.Kind.SWITCH ? segmentBytes : ALIGNMENT);
        if (kind != PgWalRecord.Kind.OTHER) {
            listener.accept(new PgWalRecord(
                    recordStart, kindPosition, paddingEnd, Arrays.copyOf(recordBytes, record.position())));
        }
    }

    private void require(boolean valid, String problem) throws InvalidWal {
        if (!valid) {
            throw new InvalidWal(problem + " near " + PgWalRange.formatLsn(position));
        }
    }
}
