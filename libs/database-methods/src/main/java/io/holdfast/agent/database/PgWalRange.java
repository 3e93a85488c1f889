package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.Optional;

/**
 * A range of one server's WAL, as recorded in a dump.
 *
 * @param system the server's system identifier
 * @param from the position (LSN) of the first byte, which begins a segment
 * @param to the position after the last byte
 */
record PgWalRange(String system, long timeline, long segmentBytes, long from, long to) {
    /** The note with the range of shipped WAL. In a base backup it is the empty range where the WAL must begin. */
    static final String NOTE_KEY = "wal-range";

    /** Yields the server's current segment, in the format of {@link #parse}. */
    private static final String CURRENT_SEGMENT_QUERY = """
            SELECT concat_ws(',', system_identifier, ('x' || left(pg_walfile_name(lsn), 8))::bit(32)::bigint, size, at - at % size, at - at % size)
            FROM pg_control_system(), (SELECT bytes_per_wal_segment AS size FROM pg_control_init()) i,
                 (SELECT lsn, (lsn - '0/0')::bigint AS at FROM pg_current_wal_flush_lsn() lsn) l\
            """;

    static final String LSN_REGEX = "[0-9A-F]{1,8}/[0-9A-F]{1,8}";

    /** Returns the empty range at the start of the server's current segment. */
    static PgWalRange current(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        return parse(postgres.sql(monitor, CURRENT_SEGMENT_QUERY)).orElseThrow();
    }

    static Optional<PgWalRange> of(StoredDump dump) {
        return dump.note(NOTE_KEY).flatMap(PgWalRange::parse);
    }

    /** Returns empty for an invalid range; the text comes from an untrusted backup. */
    static Optional<PgWalRange> parse(String text) {
        if (!text.matches("-?\\d{1,20}(,\\d{1,18}){4}")) {
            return Optional.empty();
        }
        String[] fields = text.split(",", -1);
        PgWalRange range = new PgWalRange(
                fields[0],
                Long.parseLong(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]));
        return Optional.of(range)
                .filter(r -> Long.bitCount(r.segmentBytes) == 1 && r.segmentBytes <= 1 << 30)
                .filter(r -> r.from % r.segmentBytes == 0 && r.from <= r.to);
    }

    String text() {
        return system + "," + timeline + "," + segmentBytes + "," + from + "," + to;
    }

    PgWalRange withEnd(long end) {
        return new PgWalRange(system, timeline, segmentBytes, from, end);
    }

    /** Returns the empty range at the start of the segment that contains the position. */
    PgWalRange beginningAt(long position) {
        return new PgWalRange(system, timeline, segmentBytes, segmentStart(position), segmentStart(position));
    }

    String segmentFileName(long position) {
        return "%08X".formatted(timeline) + segmentNumber(position, segmentBytes);
    }

    /** A segment file's name without its timeline. */
    static String segmentNumber(long position, long segmentBytes) {
        return "%08X%08X".formatted(position >>> 32, (position & 0xffffffffL) / segmentBytes);
    }

    static String historyFile(long timeline) {
        return "%08X.history".formatted(timeline);
    }

    static String formatLsn(long position) {
        return "%X/%X".formatted(position >>> 32, position & 0xffffffffL);
    }

    static long parseLsn(String lsn) {
        String[] halves = lsn.split("/", -1);
        return Long.parseLong(halves[0], 16) << 32 | Long.parseLong(halves[1], 16);
    }

    long segmentStart(long position) {
        return position - position % segmentBytes;
    }

    long segmentEnd(long position) {
        return segmentStart(position) + segmentBytes;
    }

    /** Returns the name for a file or folder of shipped WAL that begins at a position. Names sort by position. */
    static String toFileName(long position) {
        return "%016X".formatted(position);
    }

    /** The reverse of {@link #toFileName}; -1 for an invalid name. */
    static long parseFileName(String name) {
        return name.matches("[0-7][0-9A-F]{15}") ? Long.parseLong(name, 16) : -1;
    }
}
