package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.database.MariaDbTable.Column;
import io.holdfast.agent.database.MariaDbTable.Kind;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.BlockInputStream;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Dumps rows itself where the dump program would alter values (FLOATs, legacy character sets) or lock the whole server to get a
 * binary log position. The dump program then writes only the definitions.
 *
 * <p>One client session reads all tables from a consistent snapshot, and this stream converts its output into statements. No row is
 * held in memory. Not thread-safe.
 */
final class MariaDbRowDumper extends BlockInputStream {
    private static final int BLOCK = 1 << 16;
    private static final int LONGEST_WORD = 1000;
    private static final int MOST_STATUS = 10;
    private static final String ROW = "row";
    private static final String TABLE_ENDS = "end";
    private static final String BEGUN = "begun";

    private static final String SESSION =
            """
            SET time_zone = '+00:00', sql_mode = '', sql_select_limit = 18446744073709551615, sql_big_selects = 1, net_write_timeout = 86400;
            SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
            """;

    private static final String BEFORE_ROWS =
            """
            SET NAMES utf8mb4;
            SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO', unique_checks = 0, foreign_key_checks = 0, autocommit = 0;
            """;

    private final InputStream printed;
    private final List<MariaDbTable> tables;
    private final List<String> inserts;
    private final byte[] buffer = new byte[BLOCK];
    private final StringBuilder out = new StringBuilder();
    private int at;
    private int end;
    private String last = "";
    private int table;

    /** The index of the next column; -1 between rows. */
    private int column = -1;

    private boolean inValue;

    /** @param clientOutput the client's output for {@link #script} */
    MariaDbRowDumper(InputStream printed, List<MariaDbTable> tables) {
        this.printed = printed;
        this.tables = tables;
        this.inserts = tables.stream().map(one -> chars(one.insert().getBytes(UTF_8))).toList();
    }

    /**
     * Starts the dump, which states its binary log position in the dump program's format. The caller closes it.
     *
     * @param lockTables whether to block writers, because a table is not transactional
     */
    static InputStream open(
            MariaDbClientRunner server,
            String database,
            List<MariaDbTable> tables,
            boolean locks,
            JobMonitor monitor)
            throws IOException {

        MariaDbRowDumper rows =
                new MariaDbRowDumper(
                        server.client(database)
                                .and("--quick", "--unbuffered")
                                .output(
                                        monitor,
                                        new ByteArrayInputStream(
                                                script(tables, locks).getBytes(UTF_8))),
                        tables);
        try {
            rows.out.append(rows.position());
            // Dumped after the snapshot began, so that no sequence lags behind the rows.
            rows.out.append(
                    definitions(server, database, monitor, "--routines", "--skip-triggers"));
            rows.last =
                    "SET autocommit = 1;\n"
                            + definitions(
                                    server,
                                    database,
                                    monitor,
                                    "--no-create-info",
                                    "--triggers",
                                    "--events");
            if (!MariaDbTable.of(server, database, monitor).equals(tables)) {
                throw new JobFailed(
                        "The tables of "
                                + database
                                + " were changed as its dump began. Back up again");
            }
        } catch (IOException | RuntimeException e) {
            rows.close();
            throw e;
        }
        rows.out.append(BEFORE_ROWS);
        if (tables.stream().anyMatch(MariaDbTable::hasHistory)) {
            rows.out.append("SET system_versioning_insert_history = 1;\n");
        }
        if (tables.isEmpty()) {
            rows.out.append(rows.last);
        }
        return rows;
    }

    private static String definitions(
            MariaDbClientRunner server, String database, JobMonitor monitor, String... which)
            throws IOException {
        ExternalProgram dumper = server.dumper().and("--no-data", "--skip-lock-tables").and(which);
        return chars(dumper.and("--", database).bytes(monitor, ""));
    }

    private static String script(List<MariaDbTable> tables, boolean locks) {
        StringBuilder script = new StringBuilder(SESSION);
        script.append(
                "/*M!100100 SET max_statement_time = 0 */; /*!50708 SET max_execution_time = 0 */;\n");
        script.append(
                locks && !tables.isEmpty()
                        ? tables.stream()
                                .map(one -> MariaDbClientRunner.quoted(one.name()) + " READ")
                                .collect(Collectors.joining(", ", "LOCK TABLES ", ";\n"))
                        : "START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT s;\n");
        script.append("SHOW STATUS LIKE 'Binlog_snapshot_%'; SELECT '" + BEGUN + "', 0;\n");
        for (MariaDbTable one : tables) {
            script.append(one.select(ROW) + ";\nSELECT '" + TABLE_ENDS + "', @@error_count;\n");
            script.append(locks ? "" : "ROLLBACK TO SAVEPOINT s;\n"); // releases the metadata lock
        }
        return script.toString();
    }

    private static String chars(byte[] bytes) {
        return new String(bytes, ISO_8859_1);
    }

    /** Waits until the snapshot has begun, and returns its log position as an SQL comment. */
    String position() throws IOException {
        Map<String, String> status = new HashMap<>();
        while (!status.containsKey(BEGUN)) {
            status.put(word(), word());
            if (status.size() > MOST_STATUS) {
                throw unasked();
            }
        }
        String file = status.getOrDefault("Binlog_snapshot_file", "");
        return file.isEmpty()
                ? ""
                : "--\n-- CHANGE MASTER TO MASTER_LOG_FILE='%s', MASTER_LOG_POS=%s;\n"
                        .formatted(file, status.get("Binlog_snapshot_position"));
    }

    @Override
    protected byte[] next() throws IOException {
        while (out.length() < BLOCK && table < tables.size()) {
            if (column < 0) {
                beginRow();
            } else if (inValue) {
                goOnWithValue(tables.get(table).columns().get(column).kind());
            } else {
                beginValue(tables.get(table).columns());
            }
        }
        byte[] block = out.toString().getBytes(ISO_8859_1);
        out.setLength(0);
        return block;
    }

    private void beginRow() throws IOException {
        String kind = word();
        if (kind.equals(ROW)) {
            out.append(inserts.get(table));
            column = 0;
            return;
        }
        // The client may mistake an error in the middle of a table for its end.
        if (!kind.equals(TABLE_ENDS) || !word().equals("0")) {
            throw new JobFailed(
                    "The server did not return all rows of table " + tables.get(table).name());
        }
        out.append("COMMIT;\n");
        table++;
        if (table == tables.size()) {
            var _ = printed.read(); // throws if the client failed
            out.append(last);
        }
    }

    private void beginValue(List<Column> columns) throws IOException {
        if (column == columns.size()) {
            out.append(");\n");
            column = -1;
            return;
        }
        out.append(column == 0 ? "" : ",");
        boolean isNull = word().equals("1");
        Kind kind = columns.get(column).kind();
        if (isNull || kind == Kind.BITS) {
            out.append(word());
            column++;
        } else {
            out.append(kind.isHex() ? "x'" : "'");
            inValue = true;
        }
    }

    /** The client already escapes NUL, tab, newline and backslash as SQL requires. */
    private void goOnWithValue(Kind kind) throws IOException {
        while (out.length() < BLOCK) {
            int b = take();
            if (b == '\t' || b == '\n') {
                out.append('\'');
                inValue = false;
                column++;
                return;
            }
            if (kind.isHex()) {
                HexFormat.of().toHexDigits(out, (byte) (b == '\\' ? unescaped(take()) : b));
                continue;
            }
            switch (b) {
                case '\\' -> out.append('\\').append((char) take());
                case '\'' -> out.append("\\'");
                case '\r' -> out.append("\\r");
                default -> out.append((char) b);
            }
        }
    }

    /** The byte that the client prints as a backslash and this letter. */
    static int unescaped(int letter) {
        return switch (letter) {
            case '0' -> 0;
            case 't' -> '\t';
            case 'n' -> '\n';
            default -> letter;
        };
    }

    private String word() throws IOException {
        StringBuilder word = new StringBuilder();
        for (int b = take(); b != '\t' && b != '\n'; b = take()) {
            if (word.length() == LONGEST_WORD) {
                throw unasked();
            }
            word.append((char) b);
        }
        return word.toString();
    }

    private static JobFailed unasked() {
        return new JobFailed("The database's client program printed unexpected output");
    }

    private int take() throws IOException {
        while (at == end) {
            at = 0;
            end = printed.read(buffer);
            if (end < 0) {
                throw new JobFailed("The database's client program has ended before the last row");
            }
        }
        return buffer[at++] & 0xff;
    }

    @Override
    public void close() throws IOException {
        printed.close();
    }
}
