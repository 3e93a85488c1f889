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
    private static final int BLOCK_BYTES = 1 << 16;
    private static final int MAX_FIELD_LENGTH = 1000;
    private static final int MAX_STATUS_ROWS = 10;
    private static final String ROW_MARKER = "row";
    private static final String TABLE_END_MARKER = "end";
    private static final String SNAPSHOT_MARKER = "begun";

    private static final String SESSION_SETUP = """
            SET time_zone = '+00:00', sql_mode = '', sql_select_limit = 18446744073709551615, sql_big_selects = 1, net_write_timeout = 86400;
            SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
            """;

    private static final String ROWS_PREAMBLE = """
            SET NAMES utf8mb4;
            SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO', unique_checks = 0, foreign_key_checks = 0, autocommit = 0;
            """;

    private final InputStream clientOutput;
    private final List<MariaDbTable> tables;
    private final List<String> insertPrefixes;
    private final byte[] buffer = new byte[BLOCK_BYTES];
    private final StringBuilder out = new StringBuilder();
    private int bufferPosition;
    private int bufferLimit;
    private String trailer = "";
    private int tableIndex;

    /** The index of the next column; -1 between rows. */
    private int columnIndex = -1;

    private boolean inValue;

    /** @param clientOutput the client's output for {@link #script} */
    MariaDbRowDumper(InputStream clientOutput, List<MariaDbTable> tables) {
        this.clientOutput = clientOutput;
        this.tables = tables;
        this.insertPrefixes = tables.stream()
                .map(one -> LineFilterStream.toRaw(one.insertPrefix()))
                .toList();
    }

    /**
     * Starts the dump, which states its binary log position in the dump program's format. The caller closes it.
     *
     * @param lockTables whether to block writers, because a table is not transactional
     */
    static InputStream open(
            MariaDbClientRunner server,
            ExternalProgram program,
            String database,
            List<MariaDbTable> tables,
            boolean lockTables,
            BinlogDumpPosition position,
            JobMonitor monitor)
            throws IOException {
        position.beforeSnapshot(lockTables);
        MariaDbRowDumper rows = new MariaDbRowDumper(
                server.client(database)
                        .and("--quick", "--unbuffered")
                        .openOutput(
                                monitor,
                                new ByteArrayInputStream(
                                        script(tables, lockTables).getBytes(UTF_8))),
                tables);
        try {
            rows.out.append(rows.readLogPosition());
            position.afterSnapshot();
            // Dumped after the snapshot began, so that no sequence lags behind the rows.
            ExternalProgram dumper = program.and("--no-data", "--skip-lock-tables");
            ExternalProgram before = dumper.and("--routines", "--skip-triggers");
            ExternalProgram after = dumper.and("--no-create-info", "--triggers", "--events");
            rows.out.append(definitions(before, database, monitor));
            rows.trailer = "SET autocommit = 1;\n" + definitions(after, database, monitor);
            if (!MariaDbTable.listAll(server, database, monitor).equals(tables)) {
                throw new JobFailed(
                        "The tables of %s were changed as its dump began. Back up again".formatted(database));
            }
        } catch (IOException | RuntimeException e) {
            rows.close();
            throw e;
        }
        rows.out.append(ROWS_PREAMBLE);
        if (tables.stream().anyMatch(MariaDbTable::hasHistory)) {
            rows.out.append("SET system_versioning_insert_history = 1;\n");
        }
        if (tables.isEmpty()) {
            rows.out.append(rows.trailer);
        }
        return rows;
    }

    private static String definitions(ExternalProgram dumper, String database, JobMonitor monitor) throws IOException {
        return new String(dumper.and("--", database).runForBytes(monitor, ""), ISO_8859_1);
    }

    private static String script(List<MariaDbTable> tables, boolean lockTables) {
        StringBuilder script = new StringBuilder(SESSION_SETUP);
        script.append("/*M!100100 SET max_statement_time = 0 */; /*!50708 SET max_execution_time = 0 */;\n");
        script.append(
                lockTables && !tables.isEmpty()
                        ? tables.stream()
                                .map(one -> MariaDbClientRunner.quoteIdentifier(one.name()) + " READ")
                                .collect(Collectors.joining(", ", "LOCK TABLES ", ";\n"))
                        : "START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT s;\n");
        script.append("SHOW STATUS LIKE 'Binlog_snapshot_%'; SELECT '" + SNAPSHOT_MARKER + "', 0;\n");
        for (MariaDbTable one : tables) {
            script.append(
                    "%s;\nSELECT '%s', @@error_count;\n".formatted(one.selectQuery(ROW_MARKER), TABLE_END_MARKER));
            script.append(lockTables ? "" : "ROLLBACK TO SAVEPOINT s;\n"); // releases the metadata lock
        }
        return script.toString();
    }

    /** Waits until the snapshot has begun, and returns its log position as an SQL comment. */
    String readLogPosition() throws IOException {
        Map<String, String> status = new HashMap<>();
        while (!status.containsKey(SNAPSHOT_MARKER)) {
            status.put(readField(), readField());
            if (status.size() > MAX_STATUS_ROWS) {
                throw unexpectedOutput();
            }
        }
        String file = status.getOrDefault("Binlog_snapshot_file", "");
        return file.isEmpty()
                ? ""
                : "--\n-- CHANGE MASTER TO MASTER_LOG_FILE='%s', MASTER_LOG_POS=%s;\n"
                        .formatted(file, status.get("Binlog_snapshot_position"));
    }

    @Override
    protected byte[] nextBlock() throws IOException {
        while (out.length() < BLOCK_BYTES && tableIndex < tables.size()) {
            if (columnIndex < 0) {
                beginRow();
            } else if (inValue) {
                continueValue(tables.get(tableIndex).columns().get(columnIndex).kind());
            } else {
                beginValue(tables.get(tableIndex).columns());
            }
        }
        byte[] block = out.toString().getBytes(ISO_8859_1);
        out.setLength(0);
        return block;
    }

    private void beginRow() throws IOException {
        String kind = readField();
        if (kind.equals(ROW_MARKER)) {
            out.append(insertPrefixes.get(tableIndex));
            columnIndex = 0;
            return;
        }
        // The client may mistake an error in the middle of a table for its end.
        if (!kind.equals(TABLE_END_MARKER) || !readField().equals("0")) {
            throw new JobFailed("The server did not return all rows of table "
                    + tables.get(tableIndex).name());
        }
        out.append("COMMIT;\n");
        tableIndex++;
        if (tableIndex == tables.size()) {
            var _ = clientOutput.read(); // throws if the client failed
            out.append(trailer);
        }
    }

    private void beginValue(List<Column> columns) throws IOException {
        if (columnIndex == columns.size()) {
            out.append(");\n");
            columnIndex = -1;
            return;
        }
        out.append(columnIndex == 0 ? "" : ",");
        boolean isNull = readField().equals("1");
        Kind kind = columns.get(columnIndex).kind();
        if (isNull || kind == Kind.BITS) {
            out.append(readField());
            columnIndex++;
        } else {
            out.append(kind.isHex() ? "x'" : "'");
            inValue = true;
        }
    }

    /** The client already escapes NUL, tab, newline and backslash as SQL requires. */
    private void continueValue(Kind kind) throws IOException {
        while (out.length() < BLOCK_BYTES) {
            int b = readByte();
            if (b == '\t' || b == '\n') {
                out.append('\'');
                inValue = false;
                columnIndex++;
                return;
            }
            if (kind.isHex()) {
                HexFormat.of().toHexDigits(out, (byte) (b == '\\' ? unescape(readByte()) : b));
                continue;
            }
            switch (b) {
                case '\\' -> out.append('\\').append((char) readByte());
                case '\'' -> out.append("\\'");
                case '\r' -> out.append("\\r");
                default -> out.append((char) b);
            }
        }
    }

    /** The byte that the client prints as a backslash and this letter. */
    static int unescape(int letter) {
        return switch (letter) {
            case '0' -> 0;
            case 't' -> '\t';
            case 'n' -> '\n';
            default -> letter;
        };
    }

    private String readField() throws IOException {
        StringBuilder word = new StringBuilder();
        for (int b = readByte(); b != '\t' && b != '\n'; b = readByte()) {
            if (word.length() == MAX_FIELD_LENGTH) {
                throw unexpectedOutput();
            }
            word.append((char) b);
        }
        return word.toString();
    }

    private static JobFailed unexpectedOutput() {
        return new JobFailed("The database's client program printed unexpected output");
    }

    private int readByte() throws IOException {
        while (bufferPosition == bufferLimit) {
            bufferPosition = 0;
            bufferLimit = clientOutput.read(buffer);
            if (bufferLimit < 0) {
                throw new JobFailed("The database's client program has ended before the last row");
            }
        }
        return buffer[bufferPosition++] & 0xff;
    }

    @Override
    public void close() throws IOException {
        clientOutput.close();
    }
}
