package io.holdfast.agent.database;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.piece.JobFailed;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/** The start of a MariaDB or MySQL binary log event, enough to tell what it belongs to. The rest stays in the stream. */
final class BinlogEventHead {
    static final int MAX_HEAD_BYTES = 1 << 17;

    /** The first event follows the magic number. */
    static final int FIRST_EVENT_OFFSET = 4;

    /** Time (4), type (1), server (4), size (4), next position (4), flags (2). */
    private static final int HEADER_BYTES = 19;

    private static final int MAX_DEFLATE_RATIO = 1032;

    private static final int QUERY_EVENT = 2;
    private static final int STOP_EVENT = 3;
    private static final int ROTATE_EVENT = 4;
    private static final int COMMIT_EVENT = 16;
    private static final int LOAD_QUERY_EVENT = 18;
    private static final int TABLE_MAP_EVENT = 19;
    private static final int INCIDENT_EVENT = 26;
    private static final int IGNORABLE_EVENT = 28;
    private static final int XA_PREPARE_EVENT = 38;
    private static final int COMPRESSED_TRANSACTION_EVENT = 40;
    private static final int BEGIN_EVENT = 162;
    private static final int ENCRYPTION_EVENT = 164;
    private static final int COMPRESSED_QUERY_EVENT = 165;

    /** Written, updated and deleted rows, in two versions, plain and compressed; and MySQL's partial updates. */
    private static final Set<Integer> ROWS_EVENTS = Set.of(23, 24, 25, 30, 31, 32, 39, 166, 167, 168, 169, 170, 171);

    /** MySQL's counterparts of {@link #BEGIN_EVENT}: with a GTID, without one, and with a tagged one. */
    private static final Set<Integer> MYSQL_BEGIN_EVENTS = Set.of(33, 34, 42);

    private static final Set<Integer> ANNOTATION_EVENTS = Set.of(29, 160);

    /** The values that a statement uses: an auto-increment, a random seed, a variable, the blocks of LOAD DATA. */
    private static final Set<Integer> VALUE_EVENTS = Set.of(5, 9, 11, 13, 14, 17);

    /** The file's format, MySQL's earlier GTIDs, and MariaDB's checkpoint and earlier GTIDs. */
    private static final Set<Integer> HOUSEKEEPING_EVENTS = Set.of(15, 35, 161, 163);

    /** A table map, and each event with its rows, begins with the table's number (6) and flags (2). */
    private static final int TABLE_ID_BYTES = 6;

    /** A transaction's first event has a number (8), a domain (4), and then these flags. */
    private static final int FLAGS_OFFSET = HEADER_BYTES + 12;

    private static final int FLAG_IGNORABLE = 0x80;
    private static final int FLAG_STATEMENT_END = 1;
    private static final int FLAG_STANDALONE = 1;
    private static final int FLAG_GROUP_COMMIT = 2;
    private static final int FLAG_PREPARED_XA = 64;
    private static final int FLAG_COMPLETED_XA = 128;

    private final byte[] head;
    private final long size;

    private BinlogEventHead(byte[] head, long size) {
        this.head = head;
        this.size = size;
    }

    /**
     * Reads the next event's head; empty at the end of the log.
     *
     * @throws EOFException if the event is truncated
     */
    static Optional<BinlogEventHead> read(InputStream in) throws IOException {
        byte[] header = in.readNBytes(HEADER_BYTES);
        if (header.length == 0) {
            return Optional.empty();
        }
        if (header.length < HEADER_BYTES) {
            throw new EOFException();
        }
        long size = Integer.toUnsignedLong(
                ByteBuffer.wrap(header).order(LITTLE_ENDIAN).getInt(9));
        if (size < HEADER_BYTES) {
            throw damagedLogError();
        }
        int wanted = (int) Math.min(size, MAX_HEAD_BYTES) - HEADER_BYTES;
        byte[] body = in.readNBytes(wanted);
        if (body.length < wanted) {
            throw new EOFException();
        }
        byte[] head =
                ByteBuffer.allocate(HEADER_BYTES + wanted).put(header).put(body).array();
        return Optional.of(new BinlogEventHead(head, size));
    }

    static JobFailed damagedLogError() {
        return new JobFailed("A binary log of this backup is damaged; nothing was restored. Omit --until");
    }

    byte[] head() {
        return head;
    }

    /**
     * Returns a replacement for {@link #head} that the decoder ignores: the same time and size, as much of the note as fits,
     * and zeros.
     */
    byte[] blankHead(String note) {
        byte[] blank = Arrays.copyOf(Arrays.copyOf(head, HEADER_BYTES), head.length);
        blank[4] = IGNORABLE_EVENT;
        blank[HEADER_BYTES - 2] = (byte) FLAG_IGNORABLE;
        System.arraycopy(
                note.getBytes(ISO_8859_1),
                0,
                blank,
                HEADER_BYTES,
                Math.min(note.length(), blank.length - HEADER_BYTES));
        return blank;
    }

    /** Whether these are the last rows of their statement. Valid only if {@link #hasRows}. */
    boolean endsStatement() throws JobFailed {
        return (byteAt(HEADER_BYTES + TABLE_ID_BYTES) & FLAG_STATEMENT_END) != 0;
    }

    /** Makes {@link #endsStatement} true. Neither the decoder nor the server reads the checksum. */
    void markStatementEnd() {
        head[HEADER_BYTES + TABLE_ID_BYTES] |= FLAG_STATEMENT_END;
    }

    boolean isBlanked() {
        return type() == IGNORABLE_EVENT;
    }

    boolean isTableMap() {
        return type() == TABLE_MAP_EVENT;
    }

    boolean hasRows() {
        return ROWS_EVENTS.contains(type());
    }

    /** Returns the number by which a table map and its rows name their table. */
    String tableId() throws JobFailed {
        return text(HEADER_BYTES, HEADER_BYTES + TABLE_ID_BYTES);
    }

    /** Whether this event has the statement that caused the following rows. No replay needs it. */
    boolean isAnnotation() {
        return ANNOTATION_EVENTS.contains(type());
    }

    /** Returns the note written by {@link #blankHead}; empty for any other event. */
    String note() throws JobFailed {
        int end = HEADER_BYTES;
        while (type() == IGNORABLE_EVENT && end < head.length && head[end] != 0) {
            end++;
        }
        return text(HEADER_BYTES, end);
    }

    long size() {
        return size;
    }

    long unreadBytes() {
        return size - head.length;
    }

    /** Returns the event's time, by its session's clock. */
    long epochSeconds() {
        return Integer.toUnsignedLong(ByteBuffer.wrap(head).order(LITTLE_ENDIAN).getInt(0));
    }

    void setEpochSeconds(long seconds) {
        boolean hasChecksum = endsWithChecksum();
        ByteBuffer event = ByteBuffer.wrap(head).order(LITTLE_ENDIAN).putInt(0, (int) seconds);
        if (hasChecksum) {
            event.putInt(head.length - 4, checksum(head, head.length - 4));
        }
    }

    private int type() {
        return Byte.toUnsignedInt(head[4]);
    }

    /** Whether the server has not closed the file, as after a crash. Valid only for a log's first event. */
    boolean isLogInUse() {
        return (head[HEADER_BYTES - 2] & 1) != 0;
    }

    /** Returns the time, type and server of a log's first event, in hex. They tell it from another file of that name. */
    String fingerprint() {
        return HexFormat.of().formatHex(head, 0, 9);
    }

    /** Compares the end that the event states, in 32 bits. Newer MariaDB servers state none within a transaction. */
    boolean mayBeginAt(long offset) {
        int end = ByteBuffer.wrap(head).order(LITTLE_ENDIAN).getInt(13);
        return end == 0 || end == (int) (offset + size);
    }

    boolean endsFile() {
        return type() == STOP_EVENT || type() == ROTATE_EVENT;
    }

    boolean isBetweenTransactions() {
        return endsFile() || HOUSEKEEPING_EVENTS.contains(type());
    }

    /** Whether a transaction may have this event after its first one, and Holdfast knows what it means. */
    boolean isReadable() {
        return isQuery()
                || isTableMap()
                || hasRows()
                || isCommit()
                || isXaPrepare()
                || isAnnotation()
                || VALUE_EVENTS.contains(type());
    }

    /** Says what an event is that no replay can pass, and how to avoid it. */
    String describeUnreadable() {
        return switch (type()) {
            case INCIDENT_EVENT -> "an incident: the server has not logged all changes";
            case COMPRESSED_TRANSACTION_EVENT ->
                "a compressed transaction. Set binlog_transaction_compression = OFF in all sessions";
            case ENCRYPTION_EVENT -> "encrypted events. Set encrypt_binlog = OFF";
            default -> "an unexpected event of type " + type();
        };
    }

    /** Whether this event reports that the server failed to log a change. */
    boolean isIncident() {
        return type() == INCIDENT_EVENT;
    }

    /** A transaction lasts until the next event for which this is true. */
    boolean beginsTransaction() {
        return type() == BEGIN_EVENT || MYSQL_BEGIN_EVENTS.contains(type());
    }

    /** Whether this event also stands for BEGIN, which MySQL logs as a statement. */
    boolean opensTransaction() throws JobFailed {
        return type() == BEGIN_EVENT && (byteAt(FLAGS_OFFSET) & FLAG_STANDALONE) == 0;
    }

    boolean isCommit() {
        return type() == COMMIT_EVENT;
    }

    /** Whether this event begins the first half of an XA transaction: the changes and XA PREPARE. */
    boolean beginsXa() throws JobFailed {
        return type() == BEGIN_EVENT && (byteAt(FLAGS_OFFSET) & FLAG_PREPARED_XA) != 0;
    }

    /** Whether this event begins the second half of an XA transaction: XA COMMIT or XA ROLLBACK. */
    boolean beginsXaCompletion() throws JobFailed {
        return type() == BEGIN_EVENT && (byteAt(FLAGS_OFFSET) & FLAG_COMPLETED_XA) != 0;
    }

    boolean isXaPrepare() {
        return type() == XA_PREPARE_EVENT;
    }

    /** Whether this is MySQL's XA COMMIT ONE PHASE. Valid only if {@link #isXaPrepare}. */
    boolean commitsInOnePhase() throws JobFailed {
        return byteAt(HEADER_BYTES) != 0;
    }

    /** Returns the id shared by both halves of an XA transaction: a format (4 bytes), two lengths and two strings. */
    String xid() throws JobFailed {
        int from = FLAGS_OFFSET + 1 + ((byteAt(FLAGS_OFFSET) & FLAG_GROUP_COMMIT) == 0 ? 0 : 8);
        return text(from, from + 6 + byteAt(from + 4) + byteAt(from + 5));
    }

    boolean isQuery() {
        return type() == QUERY_EVENT || type() == COMPRESSED_QUERY_EVENT || type() == LOAD_QUERY_EVENT;
    }

    /** Returns the database of a table map event or of a query's session, one byte per char; otherwise empty. */
    String database() throws JobFailed {
        return type() == TABLE_MAP_EVENT || isQuery() ? text(databaseNameStart(), databaseNameEnd()) : "";
    }

    /** In a query event, the session's settings precede the database name. */
    private int databaseNameStart() throws JobFailed {
        if (type() == TABLE_MAP_EVENT) {
            return HEADER_BYTES + 9;
        }
        return HEADER_BYTES
                + (type() == LOAD_QUERY_EVENT ? 26 : 13)
                + byteAt(HEADER_BYTES + 11)
                + (byteAt(HEADER_BYTES + 12) << 8);
    }

    private int databaseNameEnd() throws JobFailed {
        return databaseNameStart() + byteAt(HEADER_BYTES + 8);
    }

    /** Returns the start of the SQL statement, one byte per char; empty if the event has none. */
    String statement() throws JobFailed {
        if (!isQuery()) {
            return "";
        }
        int from = databaseNameEnd() + 1;
        return type() == COMPRESSED_QUERY_EVENT
                ? inflate(from + 1 + (byteAt(from) & 7))
                : text(from, head.length - (endsWithChecksum() ? 4 : 0));
    }

    /** Whether {@link #statement} may be only a part. */
    boolean hasLongStatement() throws JobFailed {
        return unreadBytes() > 0 || statement().length() == MAX_HEAD_BYTES;
    }

    /** Whether the statement has failed after it made changes. Valid only if {@link #isQuery}. */
    boolean hasFailed() throws JobFailed {
        return (byteAt(HEADER_BYTES + 9) | byteAt(HEADER_BYTES + 10)) != 0;
    }

    /** Returns an uncompressed query event with another statement. */
    byte[] withStatement(String statement) throws JobFailed {
        byte[] event =
                toEvent(QUERY_EVENT, (text(HEADER_BYTES, databaseNameEnd() + 1) + statement).getBytes(ISO_8859_1));
        if (endsWithChecksum()) {
            return event;
        }
        byte[] bare = Arrays.copyOf(event, event.length - 4);
        ByteBuffer.wrap(bare).order(LITTLE_ENDIAN).putInt(9, bare.length);
        return bare;
    }

    private boolean endsWithChecksum() {
        int end = head.length - 4;
        return ByteBuffer.wrap(head).order(LITTLE_ENDIAN).getInt(end) == checksum(head, end);
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes, 0, length);
        return (int) checksum.getValue();
    }

    private String inflate(int from) throws JobFailed {
        try (Inflater inflater = new Inflater()) {
            inflater.setInput(text(from, head.length).getBytes(ISO_8859_1));
            byte[] plain = new byte[(int) Math.min(MAX_HEAD_BYTES, MAX_DEFLATE_RATIO * size)];
            return new String(plain, 0, inflater.inflate(plain), ISO_8859_1);
        } catch (DataFormatException e) {
            throw damagedLogError();
        }
    }

    /** Converts a {@link #beginsXa} event into the begin event of a plain transaction. */
    byte[] asPlainBegin() throws JobFailed {
        byte[] body = Arrays.copyOf(text(HEADER_BYTES, FLAGS_OFFSET).getBytes(ISO_8859_1), 19);
        return toEvent(BEGIN_EVENT, body);
    }

    /** Converts an XA PREPARE event into a plain commit. */
    byte[] asCommit() {
        return toEvent(COMMIT_EVENT, new byte[8]);
    }

    /** Always appends a checksum, which the decoder ignores in a log without checksums. */
    private byte[] toEvent(int type, byte[] body) {
        ByteBuffer event = ByteBuffer.allocate(HEADER_BYTES + body.length + 4).order(LITTLE_ENDIAN);
        event.put(head, 0, HEADER_BYTES).put(body).put(4, (byte) type).putInt(9, event.capacity());
        return event.putInt(checksum(event.array(), event.position())).array();
    }

    private int byteAt(int offset) throws JobFailed {
        if (offset >= head.length) {
            throw damagedLogError();
        }
        return Byte.toUnsignedInt(head[offset]);
    }

    private String text(int from, int to) throws JobFailed {
        if (from > to || to > head.length) {
            throw damagedLogError();
        }
        return new String(head, from, to - from, ISO_8859_1);
    }
}
