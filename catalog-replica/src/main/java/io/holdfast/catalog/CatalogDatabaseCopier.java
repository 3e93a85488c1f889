package io.holdfast.catalog;

import io.holdfast.chunk.Frame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Migrates a catalog to another SQLite or MariaDB database: all rows and its identity, so that replication continues where it was.
 * Needs exclusive use of both databases. Time is linear in the rows; memory is constant.
 *
 * <p>The copy is one transaction, verified by reading it back. The caller then switches to the new database, and the old one keeps
 * its rows under a new identity (SCHEMA.md, rule 5). A migration interrupted before the switch may be repeated.
 */
public final class CatalogDatabaseCopier {
    /** All tables of the schema, each before those that refer to it. */
    static final List<String> TABLES = List.of(
            "piece",
            "piece_optional",
            "piece_tombstone",
            "outbox",
            "repl_applied",
            "repl_aside",
            "history_run",
            "history_day",
            "history_store",
            "history_event",
            "fence");

    private static final int BATCH_SIZE = 1_000;

    private CatalogDatabaseCopier() {}

    /** Durably switches the node to the new database. */
    @FunctionalInterface
    public interface Turn {
        /** Called once, when the new database has every row. */
        void switchOver() throws IOException;
    }

    /** An order-independent checksum of a table: its row count, and the sum of the rows' hashes. */
    private record Checksum(long rows, BigInteger hashes) {}

    private interface RowConsumer {
        void accept(List<Object> row) throws SQLException;
    }

    /**
     * Copies the catalog, and switches to the copy.
     *
     * @param to an empty database, or the target of an interrupted run of the same move
     * @param progress receives progress messages
     * @return the row count of each table
     * @throws IOException with a message that says which database is in use
     */
    public static Map<String, Long> move(
            CatalogDatabaseConfig from, CatalogDatabaseConfig to, Consumer<String> progress, Turn cutover)
            throws IOException {
        String next = "The old database is intact, and still in use; repeat the move.";
        try (CatalogDatabase old = CatalogDatabase.open(from);
                CatalogDatabase fresh = CatalogDatabase.open(to);
                Connection source = old.connection();
                Connection target = fresh.connection()) {
            if (old.incarnation().equals(fresh.incarnation())) {
                requireDistinct(source, target, to);
            } else {
                requireEmpty(target, to);
            }
            Map<String, Long> rows = copyAllTables(source, target, progress);
            cutover.switchOver();
            next = "The new database has every row, and is in use. Delete the old one: it must not be used again.";
            update(source, "UPDATE fence SET database_id = '" + UUID.randomUUID() + "'");
            return rows;
        } catch (SQLException e) {
            throw new IOException("Moving " + from + " to " + to + " failed: " + e.getMessage() + ". " + next, e);
        }
    }

    /** Fails if both URLs lead to the same database, which a write to one and a read from the other reveals. */
    private static void requireDistinct(Connection source, Connection target, CatalogDatabaseConfig to)
            throws SQLException, IOException {
        Checksum before = scanTable(source, "fence", _ -> {});
        update(target, "UPDATE fence SET transactions = transactions + 1");
        if (!scanTable(source, "fence", _ -> {}).equals(before)) {
            throw new IOException("The catalog is in " + to + " already; nothing was moved.");
        }
    }

    private static void requireEmpty(Connection target, CatalogDatabaseConfig to) throws SQLException, IOException {
        for (String table : TABLES) {
            if (!table.equals("fence") && scanTable(target, table, _ -> {}).rows() > 0) {
                throw new IOException(
                        "Nothing was moved: %s has rows in table %s. Name an empty database.".formatted(to, table));
            }
        }
    }

    private static Map<String, Long> copyAllTables(Connection source, Connection target, Consumer<String> progress)
            throws SQLException {
        Map<String, Long> rows = new LinkedHashMap<>();
        target.setAutoCommit(false); // closing without a commit rolls back
        for (String table : TABLES.reversed()) {
            update(target, "DELETE FROM " + table);
        }
        for (String table : TABLES) {
            Checksum sent = copyTable(source, target, table, progress);
            progress.accept("Table " + table + ": comparing " + sent.rows() + " rows");
            if (!scanTable(target, table, _ -> {}).equals(sent)) {
                throw new SQLException("table " + table + " does not read back as it was written");
            }
            rows.put(table, sent.rows());
        }
        target.commit();
        return rows;
    }

    private static Checksum copyTable(Connection source, Connection target, String table, Consumer<String> progress)
            throws SQLException {
        String placeholders;
        try (Statement query = source.createStatement();
                ResultSet none = query.executeQuery("SELECT * FROM " + table + " LIMIT 0")) {
            placeholders =
                    String.join(", ", Collections.nCopies(none.getMetaData().getColumnCount(), "?"));
        }
        try (PreparedStatement insert =
                target.prepareStatement("INSERT INTO " + table + " VALUES (" + placeholders + ")")) {
            AtomicLong count = new AtomicLong();
            Checksum sum = scanTable(source, table, row -> {
                for (int i = 0; i < row.size(); i++) {
                    insert.setObject(i + 1, row.get(i));
                }
                insert.addBatch();
                if (count.incrementAndGet() % BATCH_SIZE == 0) {
                    insert.executeBatch();
                    progress.accept("Table " + table + ": " + count + " rows copied");
                }
            });
            insert.executeBatch();
            return sum;
        }
    }

    private static Checksum scanTable(Connection database, String table, RowConsumer consumer) throws SQLException {
        long rows = 0;
        BigInteger hashes = BigInteger.ZERO;
        try (Statement query = database.createStatement()) {
            query.setFetchSize(BATCH_SIZE);
            try (ResultSet found = query.executeQuery("SELECT * FROM " + table)) {
                int columns = found.getMetaData().getColumnCount();
                while (found.next()) {
                    List<Object> row = new ArrayList<>(columns);
                    for (int i = 1; i <= columns; i++) {
                        row.add(
                                switch (found.getObject(i)) {
                                    case Number number -> number.longValue();
                                    case String text -> text;
                                    default -> found.getBytes(i);
                                });
                    }
                    consumer.accept(row);
                    rows++;
                    hashes = hashes.add(hash(row));
                }
            }
        }
        return new Checksum(rows, hashes);
    }

    private static BigInteger hash(List<Object> row) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (Object value : row) {
            byte[] bytes = value instanceof byte[] raw ? raw : value.toString().getBytes(StandardCharsets.UTF_8);
            all.writeBytes(
                    ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
            all.writeBytes(bytes);
        }
        return new BigInteger(Frame.id(all.toByteArray()).bytes());
    }

    private static void update(Connection database, String sql) throws SQLException {
        try (Statement statement = database.createStatement()) {
            statement.executeUpdate(sql);
        }
    }
}
