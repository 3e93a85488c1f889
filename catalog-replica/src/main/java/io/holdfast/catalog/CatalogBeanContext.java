package io.holdfast.catalog;

import io.holdfast.common.MariaDbUrls;
import io.micronaut.context.ApplicationContext;
import io.micronaut.core.type.Argument;
import io.micronaut.data.connection.jdbc.advice.DelegatingDataSource;
import io.micronaut.inject.qualifiers.Qualifiers;
import io.micronaut.transaction.SynchronousTransactionManager;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;

/** The small application context of one database: a pool, a transaction manager, the repositories. */
final class CatalogBeanContext {
    private static final String DATA_SOURCE_NAME = "default";
    private static final String MIGRATIONS_LOCATION = "classpath:io/holdfast/catalog/migration/";

    /**
     * A commit is an fsync of the write-ahead log; readers and the writer do not wait for each other.
     */
    private static final String SQLITE_SETTINGS = "?journal_mode=WAL&synchronous=FULL&foreign_keys=true&busy_timeout=";

    /** Bounds a call to a server that has died or moved, which TCP alone would notice after hours. */
    private static final Duration MAX_STATEMENT_TIME = Duration.ofMinutes(10);

    private CatalogBeanContext() {}

    /**
     * Starts the context, and migrates the schema.
     *
     * @throws IOException as {@link CatalogDatabase#open}
     */
    static ApplicationContext start(CatalogDatabaseConfig config, String settings) throws IOException {
        ApplicationContext context = ApplicationContext.builder()
                .deduceEnvironment(false)
                .deduceCloudEnvironment(false)
                .enableDefaultPropertySources(false)
                .environmentPropertySource(false)
                .banner(false)
                .properties(properties(config, settings))
                .build();
        try {
            context.start();
            Flyway.configure()
                    .dataSource(dataSource(context))
                    .locations(MIGRATIONS_LOCATION + (config.isMariaDb() ? "mariadb" : "sqlite"))
                    .table("catalog_schema_history")
                    .load()
                    .migrate();
            return context;
        } catch (RuntimeException e) {
            context.close();
            throw new IOException("Could not open " + config + ": " + e.getMessage(), e);
        }
    }

    private static Map<String, Object> properties(CatalogDatabaseConfig config, String settings) {
        Map<String, Object> all = new HashMap<>();
        String prefix = "datasources." + DATA_SOURCE_NAME + ".";
        all.put(prefix + "url", url(config, settings));
        all.put(prefix + "username", config.user());
        all.put(prefix + "password", config.password());
        all.put(prefix + "driver-class-name", config.isMariaDb() ? "org.mariadb.jdbc.Driver" : "org.sqlite.JDBC");
        all.put(prefix + "dialect", "MYSQL");
        all.put(prefix + "maximum-pool-size", config.connections());
        all.put(prefix + "minimum-idle", 1);
        all.put(prefix + "pool-name", "catalog");
        all.put(prefix + "auto-commit", true);
        all.put(
                prefix + "transaction-isolation",
                config.isMariaDb() ? "TRANSACTION_READ_COMMITTED" : "TRANSACTION_SERIALIZABLE");
        all.put(
                prefix + "connection-timeout",
                Math.max(1000, config.lockTimeout().toMillis()));
        return all;
    }

    static String url(CatalogDatabaseConfig config, String settings) {
        String url = MariaDbUrls.withoutTlsOnLoopback(config.jdbcUrl());
        if (config.isMariaDb()) {
            return url
                    + (url.indexOf('?') < 0 ? "?" : "&")
                    + (url.contains("socketTimeout=")
                            ? ""
                            : "socketTimeout="
                                    + config.lockTimeout()
                                            .plus(MAX_STATEMENT_TIME)
                                            .toMillis()
                                    + "&")
                    + "sessionVariables=innodb_lock_wait_timeout="
                    + Math.max(1, config.lockTimeout().toSeconds());
        }
        return url + SQLITE_SETTINGS + config.lockTimeout().toMillis() + settings;
    }

    /** Returns the connection pool without its transaction-aware wrapper. */
    static DataSource dataSource(ApplicationContext context) {
        return DelegatingDataSource.unwrapDataSource(
                context.getBean(DataSource.class, Qualifiers.byName(DATA_SOURCE_NAME)));
    }

    @SuppressWarnings("unchecked")
    static SynchronousTransactionManager<Connection> transactionManager(ApplicationContext context) {
        return (SynchronousTransactionManager<Connection>) context.getBean(
                Argument.of(SynchronousTransactionManager.class, Connection.class),
                Qualifiers.byName(DATA_SOURCE_NAME));
    }
}
