package io.holdfast.catalog;

import java.nio.file.Path;
import java.time.Duration;

/**
 * The connection settings of a catalog database.
 *
 * @param jdbcUrl {@code jdbc:sqlite:PATH} or {@code jdbc:mariadb://HOST:PORT/DATABASE}; Holdfast appends the settings it needs
 * @param user ignored by SQLite
 * @param password never logged, and absent from {@link #toString()}
 * @param connections the size of the connection pool, 2 to 64
 * @param lockTimeout how long a write waits for the previous one
 */
public record CatalogDatabaseConfig(
        String jdbcUrl, String user, String password, int connections, Duration lockTimeout) {
    private static final String SQLITE_PREFIX = "jdbc:sqlite:";
    private static final String MARIADB_PREFIX = "jdbc:mariadb:";

    public CatalogDatabaseConfig {
        if (!jdbcUrl.startsWith(SQLITE_PREFIX) && !jdbcUrl.startsWith(MARIADB_PREFIX)) {
            throw new IllegalArgumentException(
                    "Catalog database '%s'; expected jdbc:sqlite:PATH or jdbc:mariadb://HOST:PORT/DATABASE"
                            .formatted(jdbcUrl));
        }
        if (jdbcUrl.startsWith(SQLITE_PREFIX)
                && (!jdbcUrl.startsWith(SQLITE_PREFIX + "/") || jdbcUrl.indexOf('?') >= 0)) {
            throw new IllegalArgumentException(
                    "Catalog database '%s'; expected an absolute path without '?': settings are Holdfast's"
                            .formatted(jdbcUrl));
        }
        if (connections < 2 || connections > 64) {
            throw new IllegalArgumentException("Catalog database connections " + connections + "; expected 2 to 64");
        }
    }

    /** The default: an embedded database in {@code folder/catalog.db}. One process at a time. */
    public static CatalogDatabaseConfig embedded(Path folder) {
        return of(SQLITE_PREFIX + folder.toAbsolutePath().normalize().resolve("catalog.db"), "", "");
    }

    /** A database by its URL, with the default limits. */
    public static CatalogDatabaseConfig of(String jdbcUrl, String user, String password) {
        return new CatalogDatabaseConfig(jdbcUrl, user, password, 8, Duration.ofSeconds(20));
    }

    boolean isMariaDb() {
        return jdbcUrl.startsWith(MARIADB_PREFIX);
    }

    /** The embedded database's file. */
    Path file() {
        return Path.of(jdbcUrl.substring(SQLITE_PREFIX.length()));
    }

    /** Omits the URL's parameters, which can hold the password of a key store. */
    @Override
    public String toString() {
        return "catalog database " + jdbcUrl.split("\\?", 2)[0] + (user.isEmpty() ? "" : " as " + user);
    }
}
