package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.ClientMachine.overwrite;
import static io.holdfast.agent.database.PostgresVersionsIT.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.service.AgentFixture;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A restore test loads each database into a confined scratch server, and says what it has proved. */
class ScratchServerIT extends DatabaseServers {
    static AgentFixture.Run restoreTest(Backup backup) {
        Path target = client.dir.resolve("test-" + UUID.randomUUID());
        return client.fixture.run(client.fixture
                .restoreOrder(backup.order(), backup.outcome(), target)
                .setOutput(client.fixture.agentId("WRITE:copy:test", target.toString()))
                .build());
    }

    static void assertLoaded(String... sources) {
        AgentFixture.Run test = restoreTest(client.backup(sources).complete());
        complete(test);
        assertThat(test.log)
                .map(line -> line.getPath() + " " + line.getMessage())
                .containsAll(Stream.of(sources)
                        .map(source -> source + " loaded into a scratch server")
                        .toList());
    }

    @Test
    void noErrorOverRowsQuotesThem() throws Exception {
        try (var server = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            server.configure("scratch = $PWD");
            server.sql("postgres", """
                    CREATE FUNCTION f(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN v; END $$;
                    CREATE TABLE t AS SELECT 'secret'::text AS v; CREATE INDEX by_f ON t (f(v));
                    CREATE OR REPLACE FUNCTION f(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RAISE 'No %', v; END $$\
                    """);
            Backup backup = client.backup(server.source("postgres")).complete();

            for (var run : List.of(client.restore(backup, server.source("copy")), restoreTest(backup))) {
                assertThat(run.outcome + " " + run.log)
                        .contains("INDEX by_f", "agent")
                        .doesNotContain("secret");
            }
        }
    }

    @Test
    void everyKindOfDatabaseIsLoaded() throws Exception {
        startMariaDb();
        maria("", SHOP.replace("$DB", "shop"));
        client.sh("sqlite3 notes.db 'CREATE TABLE t AS SELECT 1'");
        try (var server = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            server.configure("scratch = $PWD");
            server.sql("postgres", "CREATE ROLE app; CREATE DATABASE \"Büro 1\" OWNER app; CREATE TABLE t AS SELECT 1");
            assertLoaded(
                    server.source("postgres"),
                    server.source("Büro 1"),
                    "pgbase://" + server.name,
                    "mariadb://shop",
                    "sqlite://" + client.dir + "/notes.db");
            Backup shop = client.backup("mariadb://shop").complete();
            maria("shop", "DROP VIEW w");
            assertThat(complete(client.restore(shop, "mariadb://shop?test")).getMessage())
                    .contains("was loaded");
            assertThat(maria("shop", "SHOW TABLES").lines()).doesNotContain("w");
            assertThat(client.sh("ls")).doesNotContain("holdfast-scratch");
        }
    }

    @Test
    void theFlagTestLoadsATargetsBackupAndLeavesTheTargetAlone() throws Exception {
        client.sh("sqlite3 tested.db 'CREATE TABLE t AS SELECT 1'");
        try (var server = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 1");
            Map<String, Backup> backups = new HashMap<>();
            for (String source : List.of(
                    server.source("postgres"), "pgbase://" + server.name, "sqlite://" + client.dir + "/tested.db")) {
                backups.put(
                        source + (source.contains("?") ? ",test" : "?test"),
                        client.backup(source).complete());
            }
            server.sql("postgres", "UPDATE t SET \"?column?\" = 2");
            client.sh("sqlite3 tested.db 'DELETE FROM t'");

            backups.forEach((target, backup) -> assertThat(
                            complete(client.restore(backup, target, order -> overwrite(order.setElsewhere(true))))
                                    .getMessage())
                    .endsWith("was loaded into a scratch server"));

            assertThat(server.sql("postgres", "TABLE t")).isEqualTo("2");
            assertThat(client.sh("sqlite3 tested.db 'SELECT count(*) FROM t'")).isEqualTo("0");
            String target = "pgbase://" + server.name + "?test";
            assertThat(failed(client.restore(backups.get(target), target + ",until:2020-01-01T00:00:00Z")))
                    .contains("has no logs");
            server.configure("scratch-server = no");
            assertThat(warnings(client.restore(backups.get(target), target)))
                    .contains("was not tested", "switched off");
        }
    }

    @Test
    void aDumpSeesNothingOfTheMachineAndAnObjectThatFailsIsNamed() throws Exception {
        try (var server = PgTestServer.create(client, PgTestServer.NEWEST)) {
            server.sql("postgres", """
                    CREATE TABLE t (n int CONSTRAINT sees_the_agent CHECK ((pg_stat_file('%s/agent', true)).isdir IS NOT NULL));
                    INSERT INTO t VALUES (1);
                    """.formatted(client.dir));
            Backup backup = client.backup(server.source("postgres")).complete();
            complete(client.restore(backup, server.source("copy")));
            assertThat(warnings(restoreTest(backup))).contains("only with skip-failed", "sees_the_agent");

            server.configure("scratch-server = no");
            assertThat(restoreTest(backup).log.toString()).contains("not loaded into a server", "switched off");
            server.configure("programs = /none");
            assertThat(restoreTest(backup).log.toString()).contains("not loaded into a server", "not installed");
        }
    }

    @Test
    void aDumpThatDoesNotLoadFailsTheTest() throws Exception {
        try (var server = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            client.program("cut/pg_dump", PgTestServer.programs(PgTestServer.DEBIAN) + "/pg_dump \"$@\" | head -c 100");
            server.configure("programs = $PWD/cut");
            Backup backup = client.backup(server.source("postgres")).complete();
            server.configure("");
            assertThat(failed(restoreTest(backup))).contains("does not load into a scratch server");
            assertThat(failed(client.restore(backup, server.source("postgres") + ",test")))
                    .contains("does not load into a scratch server");
        }
    }
}
