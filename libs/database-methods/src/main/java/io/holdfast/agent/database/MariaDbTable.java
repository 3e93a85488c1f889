package io.holdfast.agent.database;

import static io.holdfast.agent.database.MariaDbClientRunner.quoteIdentifier;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A table whose rows are dumped.
 *
 * @param columns the stored columns, without generated ones
 * @param isPlain whether an {@code INSERT} needs no column list
 * @param hasHistory whether its system-versioned history is dumped, too
 */
record MariaDbTable(String name, List<Column> columns, boolean isPlain, boolean hasHistory) {
    /** These engines show other tables' rows. The dump program skips them, too. */
    private static final Set<String> PROXY_ENGINES =
            Set.of("MRG_MYISAM", "MRG_ISAM", "FEDERATED", "CONNECT", "OQGRAPH", "SPIDER", "VP");

    private static final String TABLES_QUERY = """
            SELECT HEX(table_name), HEX(table_type), HEX(COALESCE(engine, '')) FROM information_schema.tables
            WHERE table_schema = DATABASE() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1\
            """;

    /** Matches text columns whose character set may not survive a round trip through UTF-8. */
    private static final String LEGACY_CHARSET_CONDITION = """
            (data_type NOT IN ('enum', 'set') AND COALESCE(character_set_name, 'binary')
              NOT IN ('binary', 'latin1', 'utf8', 'utf8mb3', 'utf8mb4', 'ucs2', 'utf16', 'utf16le', 'utf32'))\
            """;

    private static final String COLUMNS_QUERY = """
            SELECT HEX(table_name), HEX(column_name), HEX(data_type), HEX(CONCAT(numeric_scale IS NULL)), HEX(extra),
              HEX(COALESCE(generation_expression, '')), HEX(CONCAT(%s))
            FROM information_schema.columns WHERE table_schema = DATABASE() ORDER BY 1, ordinal_position\
            """.formatted(LEGACY_CHARSET_CONDITION);

    private static final String ANY_INEXACT_QUERY =
            "SELECT 1 FROM information_schema.columns WHERE table_schema = DATABASE() AND (data_type = 'float' OR %s) LIMIT 1"
                    .formatted(LEGACY_CHARSET_CONDITION);

    private static final Pattern BINARY_TYPES =
            Pattern.compile(".*(binary|blob|geom.*|point|linestring|polygon|vector)");

    /** How a value is encoded in the dump. */
    enum Kind {
        TEXT,
        BYTES,
        /** Text, as the bytes that the server keeps. */
        LEGACY_TEXT,
        /** Dumped as a number, because a string would be interpreted as its bytes. */
        BITS,
        /** As a DOUBLE, which holds it exactly. The server writes six digits of a FLOAT that has no scale. */
        FLOAT;

        boolean isHex() {
            return this == BYTES || this == LEGACY_TEXT;
        }
    }

    record Column(String name, Kind kind) {
        /** Selects a null flag and the value, because the client prints NULL and 'NULL' alike. */
        private String selectExpression() {
            String column = quoteIdentifier(name);
            return column
                    + " IS NULL, "
                    + switch (kind) {
                        case FLOAT -> column + " * 1e0";
                        case BITS -> column + " + 0";
                        case LEGACY_TEXT -> "CAST(" + column + " AS BINARY)";
                        case TEXT, BYTES -> column;
                    };
        }
    }

    /** A cheap check for whether the database may have an {@linkplain #isInexact inexact} table. */
    static boolean mayBeInexact(MariaDbClientRunner server, String database, JobMonitor monitor) throws IOException {
        return !server.sql(monitor, database, ANY_INEXACT_QUERY).isEmpty();
    }

    static List<MariaDbTable> listAll(MariaDbClientRunner server, String database, JobMonitor monitor)
            throws IOException {
        boolean takesHistory = !server.sql(monitor, "SHOW VARIABLES LIKE 'system_versioning_insert_history'")
                .isEmpty();
        Map<String, List<List<String>>> columns = server.queryRows(monitor, database, COLUMNS_QUERY).stream()
                .collect(Collectors.groupingBy(List::getFirst));
        List<MariaDbTable> tables = new ArrayList<>();
        for (List<String> table : server.queryRows(monitor, database, TABLES_QUERY)) {
            if (!PROXY_ENGINES.contains(table.get(2).toUpperCase(Locale.ROOT))) {
                tables.add(of(
                        table.getFirst(),
                        columns.getOrDefault(table.getFirst(), List.of()),
                        takesHistory && table.get(1).equals("SYSTEM VERSIONED")));
            }
        }
        return tables;
    }

    private static MariaDbTable of(String name, List<List<String>> described, boolean hasHistory) throws JobFailed {
        List<Column> columns = new ArrayList<>();
        boolean plain = !hasHistory;
        boolean namesPeriod = false;
        for (List<String> column : described) {
            String type = column.get(2);
            boolean generated = !column.get(5).isEmpty();
            boolean period = hasHistory && column.get(5).matches("ROW (START|END)");
            if (period && !type.equals("timestamp")) {
                throw new JobFailed(
                        "Table %s keeps its history by transactions, which no dump can hold".formatted(name));
            }
            namesPeriod |= period;
            plain &= !generated && !column.get(4).contains("INVISIBLE");
            if (period || !generated) {
                boolean coded = column.get(6).equals("1");
                columns.add(new Column(
                        column.get(1),
                        coded ? Kind.LEGACY_TEXT : kind(type, column.get(3).equals("1"))));
            }
        }
        if (hasHistory && !namesPeriod) {
            columns.addAll(List.of(new Column("row_start", Kind.TEXT), new Column("row_end", Kind.TEXT)));
        }
        return new MariaDbTable(name, columns, plain, hasHistory);
    }

    private static Kind kind(String type, boolean hasNoScale) {
        return switch (type) {
            case "float" -> hasNoScale ? Kind.FLOAT : Kind.TEXT;
            case "bit" -> Kind.BITS;
            default -> BINARY_TYPES.matcher(type).matches() ? Kind.BYTES : Kind.TEXT;
        };
    }

    /** Whether the dump program could change some of its values. */
    boolean isInexact() {
        return columns.stream().anyMatch(column -> column.kind() == Kind.FLOAT || column.kind() == Kind.LEGACY_TEXT);
    }

    /** Returns a query for all rows, each prefixed with a marker field. */
    String selectQuery(String marker) {
        return "SELECT '%s'%s FROM %s%s"
                .formatted(
                        marker,
                        columns.stream().map(c -> ", " + c.selectExpression()).collect(Collectors.joining()),
                        quoteIdentifier(name),
                        hasHistory ? " FOR SYSTEM_TIME ALL" : "");
    }

    String insertPrefix() {
        String names =
                columns.stream().map(c -> quoteIdentifier(c.name())).collect(Collectors.joining(", ", " (", ")"));
        return "INSERT INTO " + quoteIdentifier(name) + (isPlain ? "" : names) + " VALUES (";
    }
}
