package io.holdfast.agent.database;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** One WAL record whose checksum is right. The kinds that it decodes have had one layout since PostgreSQL 9.5. */
final class PgWalRecord {
    static final int HEADER_BYTES = 24;

    /** The header's last eight bytes begin here: kind, resource manager and checksum. They never span two pages. */
    static final int KIND_OFFSET = 16;

    static final int CHECKSUM_OFFSET = 20;

    /** Enough for a tablespace record, whose path is limited to 1,024 bytes. */
    static final int MAX_KEPT_BYTES = 1_100;

    private static final int XLOG_MANAGER = 0;
    private static final int TRANSACTION_MANAGER = 1;
    private static final int TABLESPACE_MANAGER = 5;
    private static final int FIRST_EXTENSION_MANAGER = 128;
    private static final byte XLOG_NOOP = 0x20;
    private static final int PREPARE_TIME_OFFSET = 16;
    private static final Instant EPOCH = Instant.parse("2000-01-01T00:00:00Z");

    enum Kind {
        CHECKPOINT,
        SWITCH,
        BACKUP_END,
        PARAMETER_CHANGE,
        /** A commit or an abort. */
        TRANSACTION_END,
        PREPARE,
        TABLESPACE_CREATE,
        /** Only the extension that has written it can replay it. */
        EXTENSION,
        OTHER
    }

    private final long start;
    private final long kindPosition;
    private final long end;
    private final byte[] bytes;

    /** @param bytes the record from its header on, up to {@link #MAX_KEPT_BYTES} */
    PgWalRecord(long start, long kindPosition, long end, byte[] bytes) {
        this.start = start;
        this.kindPosition = kindPosition;
        this.end = end;
        this.bytes = bytes;
    }

    static Kind kindOf(byte[] header) {
        int info = header[KIND_OFFSET] & 0xf0;
        int manager = header[KIND_OFFSET + 1] & 0xff;
        return switch (manager) {
            case XLOG_MANAGER ->
                switch (info) {
                    case 0x00, 0x10 -> Kind.CHECKPOINT;
                    case 0x40 -> Kind.SWITCH;
                    case 0x50 -> Kind.BACKUP_END;
                    case 0x60 -> Kind.PARAMETER_CHANGE;
                    default -> Kind.OTHER;
                };
            case TRANSACTION_MANAGER ->
                switch (info & 0x70) {
                    case 0x00, 0x20, 0x30, 0x40 -> Kind.TRANSACTION_END;
                    case 0x10 -> Kind.PREPARE;
                    default -> Kind.OTHER;
                };
            case TABLESPACE_MANAGER -> info == 0 ? Kind.TABLESPACE_CREATE : Kind.OTHER;
            default -> manager >= FIRST_EXTENSION_MANAGER ? Kind.EXTENSION : Kind.OTHER;
        };
    }

    Kind kind() {
        return kindOf(bytes);
    }

    /** Whether this is the checkpoint of a running server. A replay that starts from one reads it again, unlike that of a shutdown. */
    boolean isOnlineCheckpoint() {
        return kind() == Kind.CHECKPOINT && (bytes[KIND_OFFSET] & 0xf0) != 0;
    }

    long start() {
        return start;
    }

    /** The position after the record and its padding. */
    long end() {
        return end;
    }

    /** The position of the bytes that {@link #asNoOp} replaces. */
    long kindPosition() {
        return kindPosition;
    }

    /** When a transaction ended or was prepared. */
    Instant time() {
        return EPOCH.plus(data().getLong(kind() == Kind.PREPARE ? PREPARE_TIME_OFFSET : 0), ChronoUnit.MICROS);
    }

    /** For a backup-end record, returns the position at which the base backup began. */
    long backupStart() {
        return data().getLong(0);
    }

    /** The oid of the tablespace that is created. */
    String tablespace() {
        return Integer.toUnsignedString(data().getInt(0));
    }

    /** The settings after a parameter change. Version 12 has inserted a field, so most are read from the end. */
    PgServerLimits limits() {
        ByteBuffer data = data();
        int size = data.limit();
        return new PgServerLimits(
                data.getInt(0), data.getInt(size - 16), data.getInt(size - 12), data.get(size - 3) != 0);
    }

    /** Whether a parameter change sets {@code wal_level = minimal}, under which the WAL lacks data. */
    boolean setsMinimalLevel() {
        return data().getInt(data().limit() - 8) == 0;
    }

    /** Returns a replacement for the header's last eight bytes that makes the server skip this record. */
    byte[] asNoOp() {
        byte[] changed = bytes.clone();
        changed[KIND_OFFSET] = XLOG_NOOP;
        changed[KIND_OFFSET + 1] = XLOG_MANAGER;
        CRC32C checksum = new CRC32C();
        checksum.update(changed, HEADER_BYTES, changed.length - HEADER_BYTES);
        checksum.update(changed, 0, CHECKSUM_OFFSET);
        ByteBuffer.wrap(changed).order(ByteOrder.LITTLE_ENDIAN).putInt(CHECKSUM_OFFSET, (int) checksum.getValue());
        return Arrays.copyOfRange(changed, KIND_OFFSET, HEADER_BYTES);
    }

    /** The main data. It follows the tags for a replication origin and a top-level transaction, and its own length. */
    private ByteBuffer data() {
        int at = HEADER_BYTES;
        at += bytes[at] == (byte) 253 ? 3 : 0;
        at += bytes[at] == (byte) 252 ? 5 : 0;
        at += bytes[at] == (byte) 254 ? 5 : 2;
        return ByteBuffer.wrap(bytes).slice(at, bytes.length - at).order(ByteOrder.LITTLE_ENDIAN);
    }
}
