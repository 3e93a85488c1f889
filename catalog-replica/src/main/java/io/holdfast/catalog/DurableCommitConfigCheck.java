package io.holdfast.catalog;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Checks that the database has a commit on disk when it returns. Both databases do so when configured as follows:
 *
 * <ul>
 *   <li><b>MariaDB</b>: innodb_flush_log_at_trx_commit is 1.
 *   <li><b>SQLite</b>: journal_mode is wal and synchronous is FULL, so that a commit is an fsync of the
 *       write-ahead log. The file's folder is fsynced once the file is there.
 * </ul>
 */
final class DurableCommitConfigCheck {
    private static final int SYNCHRONOUS_FULL = 2;

    private DurableCommitConfigCheck() {}

    /**
     * Checks a database that was just opened.
     *
     * @return product and version
     * @throws IOException when it could lose what it acknowledged
     */
    static String check(CatalogDatabaseConfig config, DataSource dataSource) throws IOException {
        try (Connection connection = dataSource.getConnection()) {
            if (config.isMariaDb()) {
                requireSetting(
                        config,
                        connection,
                        "SELECT @@GLOBAL.innodb_flush_log_at_trx_commit",
                        "innodb_flush_log_at_trx_commit",
                        "1");
            } else {
                requireSetting(config, connection, "PRAGMA journal_mode", "journal_mode", "wal");
                requireSetting(
                        config, connection, "PRAGMA synchronous", "synchronous", Integer.toString(SYNCHRONOUS_FULL));
                syncFolders(config.file());
            }
            DatabaseMetaData meta = connection.getMetaData();
            return meta.getDatabaseProductName() + " " + meta.getDatabaseProductVersion();
        } catch (SQLException e) {
            throw new IOException("Could not open " + config + ": " + e.getMessage(), e);
        }
    }

    /** Why an embedded database must be opened again, or null when a repeated write may succeed. */
    static @Nullable String fatalErrorOf(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLiteException e && isFatal(e.getResultCode())) {
                return e.getMessage();
            }
        }
        return null;
    }

    private static boolean isFatal(SQLiteErrorCode code) {
        return switch (code.code & 0xFF) {
            case 10, 11, 14, 26 -> true; // IOERR, CORRUPT, CANTOPEN, NOTADB
            default -> false;
        };
    }

    private static void requireSetting(
            CatalogDatabaseConfig config, Connection connection, String query, String setting, String wanted)
            throws SQLException, IOException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            String found = row.next() ? row.getString(1) : "not there";
            if (!wanted.equals(found)) {
                throw new IOException(
                        "%s would lose acknowledged rows: %s is %s. Set it to %s in the server's configuration"
                                .formatted(config, setting, found, wanted));
            }
        }
    }

    /** Makes the directory entries of the file and of its folder durable. */
    private static void syncFolders(Path file) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        for (int level = 0; folder != null && level < 2; level++) {
            DurableFile.syncFolder(folder);
            folder = folder.getParent();
        }
    }
}
