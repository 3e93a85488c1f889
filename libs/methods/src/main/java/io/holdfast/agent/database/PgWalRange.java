package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.util.Optional;

/**
 * A stretch of one server's WAL, as a dump notes it.
 *
 * @param system the server's system identifier
 * @param from the position (LSN) of the first byte, which begins a segment
 * @param to the position after the last byte
 */
record PgWalRange(String system, long timeline, long segmentBytes, long from, long to) {
    /** Of shipped WAL: what it has. Of a base backup: the empty range at which its WAL must begin. */
    static final String NOTE = "wal-range";

    /** Answers {@link #parse}'s text for the segment that the server writes now. */
    private static final String NOW =
            """
            SELECT concat_ws(',', system_identifier, ('x' || left(pg_walfile_name(lsn), 8))::bit(32)::bigint, size, at - at % size, at - at % size)
            FROM pg_control_system(), (SELECT bytes_per_wal_segment AS size FROM pg_control_init()) i,
                 (SELECT lsn, (lsn - '0/0')::bigint AS at FROM pg_current_wal_flush_lsn() lsn) l\
            """;

    /** The pattern of a position as PostgreSQL prints it. */
    static final String LSN = "[0-9A-F]{1,8}/[0-9A-F]{1,8}";

    /** The empty range at the start of the segment that a server writes now. */
    static PgWalRange now(PgClientRunner postgres, JobMonitor monitor) throws IOException {
        return parse(postgres.sql(monitor, NOW)).orElseThrow();
    }

    static Optional<PgWalRange> of(StoredDump dump) {
        return dump.note(NOTE).flatMap(PgWalRange::parse);
    }

    /** Empty for anything that no server has: a piece is untrusted. */
    static Optional<PgWalRange> parse(String text) {
        if (!text.matches("-?\\d{1,20}(,\\d{1,18}){4}")) {
            return Optional.empty();
        }
        String[] fields = text.split(",", -1);
        PgWalRange range =
                new PgWalRange(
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

    PgWalRange until(long end) {
        return new PgWalRange(system, timeline, segmentBytes, from, end);
    }

    /** The empty range at the start of the segment that has a position. */
    PgWalRange beginningAt(long position) {
        return new PgWalRange(
                system, timeline, segmentBytes, segmentStart(position), segmentStart(position));
    }

    /** The name of the segment file that has a position. */
    String segment(long position) {
        return "%08X".formatted(timeline) + segmentNumber(position, segmentBytes);
    }

    /** A segment file's name without its timeline. */
    static String segmentNumber(long position, long segmentBytes) {
        return "%08X%08X".formatted(position >>> 32, (position & 0xffffffffL) / segmentBytes);
    }

    static String historyFile(long timeline) {
        return "%08X.history".formatted(timeline);
    }

    /** A position as PostgreSQL prints it. */
    static String lsn(long position) {
        return "%X/%X".formatted(position >>> 32, position & 0xffffffffL);
    }

    /** Reads what matches {@link #LSN}. */
    static long parseLsn(String lsn) {
        String[] halves = lsn.split("/", -1);
        return Long.parseLong(halves[0], 16) << 32 | Long.parseLong(halves[1], 16);
    }

    long segmentStart(long position) {
        return position - position % segmentBytes;
    }

    /** The position after the segment that has one. */
    long segmentEnd(long position) {
        return segmentStart(position) + segmentBytes;
    }

    /** The name of a file or folder of shipped WAL that begins at a position; such names sort by it. */
    static String name(long position) {
        return "%016X".formatted(position);
    }

    /** The reverse of {@link #name}; -1 for any other. */
    static long position(String name) {
        return name.matches("[0-7][0-9A-F]{15}") ? Long.parseLong(name, 16) : -1;
    }
}
