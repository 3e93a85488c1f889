package io.holdfast.agent.database;

import static io.holdfast.agent.database.PgClientRunner.quoteIdentifier;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Creates, replaces and drops a database from outside, so that none of this depends on its health. */
record PgDatabaseAdmin(PgClientRunner postgres, String name) {
    /** Autovacuum's sessions may be beyond this user's rights; the server ends those itself. */
    private static final String END_SESSIONS_SQL = """
            DECLARE other int; BEGIN
              PERFORM pg_stat_clear_snapshot();
              FOR other IN SELECT pid FROM pg_stat_activity WHERE datname = $name LOOP
                BEGIN PERFORM pg_terminate_backend(other); EXCEPTION WHEN insufficient_privilege THEN NULL; END;
              END LOOP;
            END\
            """;

    /** One transaction. A rename bars new sessions while it waits for the old ones; one may slip in just before. */
    private static final String SWAP_SQL = """
            SET lock_timeout = '60s';
            DO $$ BEGIN
              FOR try IN 1..5 LOOP
                $endSessions;
                BEGIN
                  EXECUTE format('ALTER DATABASE %I RENAME TO $old', $name);
                  EXIT;
                EXCEPTION WHEN object_in_use THEN
                  IF try = 5 THEN RAISE; END IF;
                END;
              END LOOP;
              EXECUTE format('ALTER DATABASE $new RENAME TO %I', $name);
            END $$\
            """;

    /** Clears the template flag first, because a template cannot be dropped. */
    private static final String DROP_SQL = """
            DO $$ BEGIN
              IF EXISTS (SELECT FROM pg_database WHERE datname = $name AND datistemplate) THEN
                EXECUTE format('ALTER DATABASE %I IS_TEMPLATE false', $name);
              END IF;
              $endSessions;
            END $$;
            DROP DATABASE IF EXISTS
            """;

    private static final String MISSING_PRIVILEGES_QUERY = """
            SELECT statement FROM pg_roles, LATERAL (
              SELECT format('ALTER ROLE %I CREATEDB', rolname) WHERE NOT rolcreatedb
              UNION ALL SELECT format('ALTER ROLE %I CREATEROLE', rolname) WHERE $createsRoles AND NOT rolcreaterole
              UNION ALL SELECT format('GRANT %I TO %I', pg_get_userbyid(datdba), rolname) FROM pg_database
                WHERE datname = $name AND NOT pg_has_role(datdba, 'USAGE')) missing(statement)
            WHERE rolname = current_user AND NOT rolsuper\
            """;

    private static final String BLOCKERS_QUERY = """
            SELECT format('SELECT pg_drop_replication_slot(%L)', slot_name) FROM pg_replication_slots WHERE database = $name
            UNION ALL SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts WHERE database = $name\
            """;

    private String expand(String template) {
        return template.replace("$endSessions", END_SESSIONS_SQL).replace("$name", PgClientRunner.textExpression(name));
    }

    private List<String> queryRows(JobMonitor monitor, String query) throws IOException {
        return postgres.sql(monitor, expand(query)).lines().toList();
    }

    boolean exists(JobMonitor monitor) throws IOException {
        return !queryRows(monitor, "SELECT 1 FROM pg_database WHERE datname = $name")
                .isEmpty();
    }

    List<String> subscriptions(JobMonitor monitor) throws IOException {
        return postgres.version().atLeast(10)
                ? queryRows(
                        monitor,
                        "SELECT quote_ident(subname) FROM pg_subscription, pg_database d WHERE subdbid = d.oid AND datname = $name")
                : List.of();
    }

    /** Checks, before anything is loaded, that a restored database can safely take this name. */
    void requireRestorable(JobMonitor monitor, boolean createsRoles) throws IOException {
        if (postgres.isStandby(monitor)) {
            throw JobFailed.refusal(
                    "Nothing was restored: this server is a standby. Restore on its primary, or promote it first");
        }
        List<String> rights =
                queryRows(monitor, MISSING_PRIVILEGES_QUERY.replace("$createsRoles", Boolean.toString(createsRoles)));
        if (!rights.isEmpty()) {
            throw new JobFailed(
                    "Nothing was restored: the user in %s lacks privileges. Name an administrator there, or run: %s"
                            .formatted(postgres.server().file(), String.join("; ", rights)));
        }
        List<String> attached = new ArrayList<>(queryRows(monitor, BLOCKERS_QUERY));
        subscriptions(monitor).forEach(subscription -> attached.add("DROP SUBSCRIPTION " + subscription));
        if (!attached.isEmpty()) {
            throw JobFailed.refusal(
                    "Nothing was restored: database %s has subscriptions, logical replication slots or prepared transactions, which would stay with the replaced one. Restore under another name with --target, or first run in it: %s"
                            .formatted(name, String.join("; ", attached)));
        }
    }

    /** Creates an empty database that only its owner can access. */
    void create(JobMonitor monitor, String options) throws IOException {
        try {
            postgres.sql(
                    monitor,
                    "CREATE DATABASE %1$s TEMPLATE template0 %2$s; REVOKE ALL ON DATABASE %1$s FROM PUBLIC"
                            .formatted(quoteIdentifier(name), options));
        } catch (JobFailed e) {
            throw new JobFailed(
                    "Nothing was restored: the server cannot create a database like the original. " + e.getMessage());
        }
    }

    void renameTo(JobMonitor monitor, PgDatabaseAdmin target) throws IOException {
        postgres.sql(
                monitor,
                "ALTER DATABASE %s RENAME TO %s".formatted(quoteIdentifier(name), quoteIdentifier(target.name())));
    }

    /**
     * Ends this database's sessions, renames it to {@code old}, and gives its name to {@code staging}. Neither name may need
     * quoting.
     */
    void swap(JobMonitor monitor, PgDatabaseAdmin staging, PgDatabaseAdmin old) throws IOException {
        try {
            postgres.sql(monitor, expand(SWAP_SQL.replace("$old", old.name()).replace("$new", staging.name())));
        } catch (JobFailed e) {
            throw new JobFailed(
                    "Database %s cannot be replaced. Stop the programs that use it, or restore under another name with --target. %s"
                            .formatted(name, e.getMessage()));
        }
    }

    void drop(JobMonitor monitor) throws IOException {
        postgres.sql(monitor, expand(DROP_SQL) + quoteIdentifier(name));
    }

    /**
     * Drops a half-restored database. Its subscriptions would block that; they are detached first so that the original's slots
     * survive.
     */
    void discard(JobMonitor monitor) throws IOException {
        for (String subscription : subscriptions(monitor)) {
            postgres.psql(name)
                    .runForText(
                            monitor,
                            "ALTER SUBSCRIPTION %1$s SET (slot_name = NONE); DROP SUBSCRIPTION %1$s;"
                                    .formatted(subscription));
        }
        drop(monitor);
    }
}
