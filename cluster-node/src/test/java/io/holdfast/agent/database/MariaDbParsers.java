package io.holdfast.agent.database;

import io.holdfast.agent.database.MariaDbTable.Column;
import io.holdfast.agent.database.MariaDbTable.Kind;
import io.holdfast.agent.piece.JobFailed;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** For the fuzzer: what reads the bytes of a MariaDB server, which other packages cannot reach. */
public final class MariaDbParsers {
    private static final Instant UNTIL = Instant.parse("2030-01-01T00:00:00Z");

    private static final List<MariaDbTable> TABLES = List.of(
            new MariaDbTable(
                    "all",
                    Stream.of(Kind.values())
                            .map(kind -> new Column(kind.name(), kind))
                            .toList(),
                    true,
                    false),
            new MariaDbTable("one", List.of(new Column("x", Kind.TEXT)), false, false));

    private MariaDbParsers() {}

    /** Chooses the transactions of database {@code a}. What the survey has taken must be readable, and be whole events without XA. */
    public static void binlog(byte[] log) throws IOException {
        BinlogTimeFilter.Log surveyed =
                new BinlogTimeFilter("a", UNTIL, _ -> {}).scan("bin.1", new ByteArrayInputStream(log), 400);
        try (InputStream in = surveyed.filter(new ByteArrayInputStream(log))) {
            in.skipNBytes(4);
            for (var next = BinlogEventHead.read(in); next.isPresent(); next = BinlogEventHead.read(in)) {
                if (next.get().beginsXa() || next.get().beginsXaCompletion()) {
                    throw new AssertionError("an XA transaction is played");
                }
                in.skipNBytes(next.get().unreadBytes());
            }
        } catch (JobFailed e) {
            throw new AssertionError("refused after the survey", e);
        }
    }

    /** Keeps the part of database {@code a}. That must be as long as the survey says, and be whole events. */
    public static void ownBinlog(byte[] log) throws IOException {
        BinlogDatabaseFilter own =
                new BinlogDatabaseFilter(new BinlogDatabaseMatcher("a"), new ByteArrayInputStream(log));
        BinlogEventReader walk = new BinlogEventReader(new ByteArrayInputStream(
                own.filter(new ByteArrayInputStream(log)).readAllBytes()));
        try {
            while (walk.next().isPresent()) {
                // Only its end counts.
            }
        } catch (EOFException e) {
            throw new AssertionError("what is kept breaks off", e);
        }
        if (walk.endOffset() != own.size()) {
            throw new AssertionError(walk.endOffset() + " bytes are kept, not " + own.size());
        }
    }

    /** Makes statements of what the client prints for a table with each kind of column, and one with a text. */
    public static void rows(byte[] printed) throws IOException {
        try (MariaDbRowDumper rows = new MariaDbRowDumper(new ByteArrayInputStream(printed), TABLES)) {
            var _ = rows.readLogPosition();
            rows.transferTo(OutputStream.nullOutputStream());
        }
    }
}
