package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.DEBIAN;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dumps of the oldest and the newest PostgreSQL. A restore is right when its dump equals the original's. */
class PostgresVersionsIT extends DatabaseServers {
    private static final String LIBRARY = """
            CREATE ROLE keeper LOGIN CREATEDB; CREATE ROLE "Front Desk"; CREATE ROLE staff;
            CREATE ROLE webapp LOGIN CONNECTION LIMIT 7 VALID UNTIL '2099-01-01' IN ROLE "Front Desk";
            GRANT staff TO webapp WITH ADMIN OPTION; COMMENT ON ROLE webapp IS 'it''s the app';
            ALTER ROLE webapp SET search_path = "$user", loans, public;
            CREATE DATABASE library OWNER keeper; ALTER DATABASE library SET timezone = 'Europe/Lisbon';
            ALTER ROLE keeper IN DATABASE library SET work_mem = '7MB';
            \\c library keeper
            CREATE SCHEMA loans; GRANT USAGE ON SCHEMA loans TO "Front Desk";
            ALTER DEFAULT PRIVILEGES IN SCHEMA loans GRANT SELECT ON TABLES TO "Front Desk";
            CREATE TABLE loans.books (id serial PRIMARY KEY, title text, cover oid, weight float8);
            CREATE TABLE public.notes (book int REFERENCES loans.books);
            CREATE FUNCTION loans.shout() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.title = NEW.title || '!'; RETURN NEW; END $$;
            CREATE TRIGGER shout BEFORE INSERT ON loans.books FOR EACH ROW EXECUTE PROCEDURE loans.shout();
            INSERT INTO loans.books (title, cover, weight) VALUES ('Emma', lo_from_bytea(0, 'jpeg'), 1.0 / 3);
            CREATE VIEW loans.titles AS SELECT title FROM loans.books;
            CREATE MATERIALIZED VIEW loans.counted AS SELECT count(*) FROM loans.titles;
            """;

    static String warnings(AgentFixture.Run run) {
        assertThat(run.outcome.getState())
                .as("%s %s", run.outcome.getMessage(), run.log)
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        return run.logOf(LogLine.Level.WARNING).toString();
    }

    private static void dryRun(RestoreOrder.Builder order) {
        ClientMachine.overwrite(order.setDryRun(true));
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void anOwnersBackupBringsTheApplicationBackOnANewServer(String version) throws Exception {
        try (var old = PgTestServer.create(client, version);
                var fresh = PgTestServer.create(client, version)) {
            old.sql("postgres", LIBRARY);
            String original = old.dump("library");
            old.configure("user = keeper");
            Backup backup = client.backup(old.source("library")).complete();

            assertThat(warnings(client.restore(backup, fresh.source("library"))))
                    .contains("ALTER ROLE webapp PASSWORD");
            assertThat(fresh.dump("library")).isEqualTo(original);
            assertThat(fresh.dumpRoles()).isEqualTo(old.dumpRoles());
            assertThat(fresh.sql("library webapp", "TABLE titles")).isEqualTo("Emma!");

            old.sql("library", "DROP SCHEMA loans CASCADE");
            complete(client.restore(backup, old.source("library"), ClientMachine::overwrite));
            assertThat(old.dump("library")).isEqualTo(original);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void anAdministratorWhoIsNoSuperuserRestores(String version) throws Exception {
        try (var old = PgTestServer.create(client, version);
                var fresh = PgTestServer.create(client, version)) {
            old.sql("postgres", LIBRARY);
            Backup backup = client.backup(old.source("library")).complete();
            fresh.sql("postgres", "CREATE ROLE dba LOGIN CREATEROLE");
            fresh.configure("user = dba");
            assertThat(failed(client.restore(backup, fresh.source("library"), PostgresVersionsIT::dryRun)))
                    .contains("ALTER ROLE dba CREATEDB");

            fresh.sql("postgres", "ALTER ROLE dba CREATEDB");
            assertThat(warnings(client.restore(backup, fresh.source("library"))))
                    .doesNotContain("not restored");
            assertThat(fresh.dump("library")).isEqualTo(old.dump("library"));
            assertThat(fresh.sql("library webapp", "TABLE titles")).isEqualTo("Emma!");
        }
    }

    @Test
    void rolesThatExistAreNotChanged() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST)) {
            server.sql("postgres", LIBRARY);
            Backup backup = client.backup(server.source("library")).complete();
            server.sql("postgres", "REVOKE \"Front Desk\" FROM webapp; ALTER ROLE webapp NOLOGIN");
            String roles = server.dumpRoles();

            assertThat(warnings(client.restore(backup, server.source("copy"))))
                    .contains("GRANT", "Front Desk", "TO webapp");
            assertThat(server.dumpRoles()).isEqualTo(roles);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void theDatabasePostgresIsRestoredInPlaceAndAfterItWasDropped(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 7 AS n");
            String original = server.dump("postgres");
            Backup backup = client.backup(server.source("postgres")).complete();
            server.sql("postgres", "DELETE FROM t");
            complete(client.restore(backup, server.source("postgres"), ClientMachine::overwrite));
            assertThat(server.dump("postgres")).isEqualTo(original);

            server.sql("template1", "DROP DATABASE postgres");
            complete(client.restore(backup, server.source("copy")));
            complete(client.restore(backup, server.source("postgres")));
            assertThat(server.dump("postgres")).isEqualTo(original);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, DEBIAN})
    void programsThatAreNewerThanTheServerRestore(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", LIBRARY);
            String original = server.dump("library");
            Backup byOwnPrograms = client.backup(server.source("library")).complete();
            server.configure("programs = " + PgTestServer.programs(NEWEST));
            Backup byNewer = client.backup(server.source("library"));

            for (Backup backup : List.of(byOwnPrograms, byNewer)) {
                complete(client.restore(backup, server.source("library"), ClientMachine::overwrite));
                assertThat(server.dump("library")).isEqualTo(original);
            }
            assertThat(warnings(byNewer.run())).contains("pg_dump 18 is newer");
            server.configure("");
            assertThat(failed(client.restore(byNewer, server.source("library"), PostgresVersionsIT::dryRun)))
                    .contains("PostgreSQL 18");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void theDataCanBeHadWithoutAnObjectThatCannotBeCreated(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", """
                    CREATE DATABASE shop;
                    \\c shop
                    CREATE TABLE t AS SELECT 1 AS n;
                    CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1';
                    CREATE INDEX by_f ON t (f(n));
                    CREATE OR REPLACE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 0';
                    """);
            Backup backup = client.backup(server.source("shop")).complete();
            server.sql("shop", "DROP INDEX by_f; UPDATE t SET n = 2");

            assertThat(failed(client.restore(backup, server.source("shop"), ClientMachine::overwrite)))
                    .contains("INDEX by_f", "division by zero", "skip-failed");
            assertThat(server.sql("shop", "TABLE t; SELECT datname FROM pg_database WHERE datname ~ 'holdfast'"))
                    .isEqualTo("2");

            assertThat(warnings(
                            client.restore(backup, server.source("shop") + ",skip-failed", ClientMachine::overwrite)))
                    .contains("INDEX by_f", "is kept as holdfast_old_");
            assertThat(server.sql("shop", "TABLE t")).isEqualTo("1");
        }
    }

    @Test
    void aLostConnectionIsNeverSkipped() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST)) {
            server.sql("postgres", """
                    CREATE TABLE t (n int CHECK (current_database() = 'postgres' OR pg_terminate_backend(pg_backend_pid())));
                    INSERT INTO t VALUES (1); CREATE INDEX ON t (n);
                    """);
            Backup backup = client.backup(server.source("postgres")).complete();
            assertThat(failed(client.restore(
                            backup, server.source("postgres") + ",skip-failed", ClientMachine::overwrite)))
                    .contains("connection");
            assertThat(server.sql("postgres", "TABLE t")).isEqualTo("1");
        }
    }

    @Test
    void aBrokenDatabaseIsReplaced() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST)) {
            server.sql("postgres", LIBRARY);
            String original = server.dump("library");
            Backup backup = client.backup(server.source("library")).complete();
            String oid = server.sql(
                    "postgres",
                    "CHECKPOINT; UPDATE pg_database SET datconnlimit = -2 WHERE datname = 'library' RETURNING oid");
            client.sh("rm " + server.name + "/base/" + oid + "/*");

            complete(client.restore(backup, server.source("library"), ClientMachine::overwrite));
            assertThat(server.dump("library")).isEqualTo(original);
        }
    }

    @Test
    void aDatabaseKeepsItsLocaleProviderAndRules() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST, "--locale-provider=icu --icu-locale=sv")) {
            for (String locale : List.of(
                    "libc", "builtin BUILTIN_LOCALE 'C.UTF-8'", "icu ICU_LOCALE 'und' ICU_RULES '&z < ''/'' < a'")) {
                server.sql("postgres", "CREATE DATABASE sorted TEMPLATE template0 LOCALE_PROVIDER " + locale);
                String original = server.dump("sorted");
                complete(client.restore(
                        client.backup(server.source("sorted")).complete(),
                        server.source("sorted"),
                        ClientMachine::overwrite));
                assertThat(server.dump("sorted")).isEqualTo(original);
                server.sql("postgres", "DROP DATABASE sorted");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void tablespacesAreKeptOrNamedAsMissing(String version) throws Exception {
        try (var old = PgTestServer.create(client, version);
                var fresh = PgTestServer.create(client, version)) {
            old.createTablespace("big");
            old.createTablespace("fast");
            old.sql("postgres", "CREATE DATABASE scans TABLESPACE big");
            old.sql("scans", "CREATE TABLE t TABLESPACE fast AS SELECT 7 AS n");
            String original = old.dump("scans");
            Backup backup = client.backup(old.source("scans")).complete();

            complete(client.restore(backup, old.source("scans"), ClientMachine::overwrite));
            assertThat(old.dump("scans")).isEqualTo(original);
            assertThat(warnings(client.restore(backup, fresh.source("scans"), PostgresVersionsIT::dryRun)))
                    .contains("Tablespace big", "Tablespace fast");
            assertThat(warnings(client.restore(backup, fresh.source("scans"))))
                    .contains("Tablespace big", "Tablespace fast");
            assertThat(fresh.sql("scans", "TABLE t")).isEqualTo("7");
        }
    }

    @Test
    void logicalReplicationIsNamedBeforeAnythingIsReplaced() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST)) {
            server.sql("postgres", "CREATE ROLE keeper LOGIN; CREATE DATABASE mirror OWNER keeper");
            server.sql("mirror", """
                    CREATE SUBSCRIPTION feed CONNECTION 'dbname=none' PUBLICATION p WITH (connect = false);
                    SELECT pg_create_logical_replication_slot('changes', 'pgoutput');
                    """);
            Backup backup = client.backup(server.source("mirror")).complete();

            assertThat(failed(client.restore(backup, server.source("mirror"), PostgresVersionsIT::dryRun)))
                    .contains("DROP SUBSCRIPTION feed", "pg_drop_replication_slot('changes')");
            assertThat(warnings(client.restore(backup, server.source("copy")))).contains("feed", "ENABLE");
            server.configure("user = keeper");
            assertThat(warnings(client.backup(server.source("mirror")).run())).contains("subscription feed");
        }
    }
}
