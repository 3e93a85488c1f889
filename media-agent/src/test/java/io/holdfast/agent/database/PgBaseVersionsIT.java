package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST;
import static io.holdfast.agent.database.PostgresVersionsIT.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Base backups of the oldest and the newest PostgreSQL, with tablespaces, and of a standby. */
class PgBaseVersionsIT extends DatabaseServers {
    private static String target(PgTestServer server) {
        return "pgbase://" + client.dir + "/" + server.name + "copy?server:" + server.name;
    }

    private static String dumpOfCopy(PgTestServer server, String version) throws IOException {
        try (var copy = PgTestServer.start(client, version, server.name + "copy")) {
            return copy.dump("postgres");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void tablespacesAreRestoredApartFromTheOriginals(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.createTablespace("big");
            server.sql(
                    "postgres", "CREATE ROLE copier LOGIN REPLICATION; CREATE TABLE t TABLESPACE big AS SELECT 1 AS n");
            String original = server.dump("postgres");
            server.configure("user = copier\nscratch = $PWD");
            Backup backup = client.backup("pgbase://" + server.name).complete();
            assertThat(client.sh("ls")).doesNotContain("holdfast-scratch");
            server.sql("postgres", "UPDATE t SET n = 2; CHECKPOINT");

            assertThat(complete(client.restore(backup, target(server))).getMessage())
                    .contains("copy/tablespaces");
            assertThat(dumpOfCopy(server, version)).isEqualTo(original);
            assertThat(server.sql("postgres", "TABLE t")).isEqualTo("2");
        }
    }

    private static long timeline(PgTestServer server) throws IOException {
        return Long.parseLong(
                server.run("pg_controldata " + server.name + " | sed -n \"s/^Latest checkpoint's TimeLineID: *//p\""));
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void aRestoreTakesOneOfManyTimelinesWithATrueHistory(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 1 AS n");
            complete(client.restore(client.backup("pgbase://" + server.name).complete(), target(server)));
            try (var copy = PgTestServer.start(client, version, server.name + "copy")) {
                complete(client.restore(client.backup("pgbase://" + copy.name).complete(), target(copy)));
                try (var next = PgTestServer.start(client, version, copy.name + "copy")) {
                    long first = timeline(copy);
                    long second = timeline(next);
                    assertThat(List.of(first - 1, second - first)).allMatch(step -> step > 1_000);
                    assertThat(client.sh("cut -f1 %s/pg_*/%08X.history | grep .".formatted(next.name, second)))
                            .isEqualTo("1\n" + first);
                    assertThat(client.sh("cat %1$s/pg_*/*.history; ls %1$s".formatted(next.name)))
                            .doesNotContain("FFFFFFFF", "promote", ".signal");
                    assertThat(next.sql("postgres", "TABLE t")).isEqualTo("1");
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void aPlanSparesTheDumpedServerAndWritesToOneThatWasRebuiltFromIt(String version) throws Exception {
        try (var server = PgTestServer.create(client, version)) {
            server.sql("postgres", "CREATE TABLE t AS SELECT 1 AS n");
            Backup dump = client.backup(server.source("postgres")).complete();
            server.sql("postgres", "UPDATE t SET n = 2");

            requireThatAPlanSparesItsServer(dump, server.source("postgres"));

            assertThat(server.sql("postgres", "TABLE t")).isEqualTo("2");
            complete(client.restore(client.backup("pgbase://" + server.name).complete(), target(server)));
            try (var copy = PgTestServer.start(client, version, server.name + "copy")) {
                complete(client.restore(dump, copy.source("postgres"), DatabaseServers::byPlan));
                assertThat(copy.sql("postgres", "TABLE t")).isEqualTo("1");
            }
        }
    }

    @Test
    void aServerWithTablespacesComesBackAsItWasAtAMoment() throws Exception {
        try (var server = PgTestServer.create(client, NEWEST, "--wal-segsize=1")) {
            String source = "pgbase://" + server.name;
            server.configure("logs = $PWD/" + server.name + ".wal");
            Backup first = client.backup(source).complete();
            server.createTablespace("big");
            Backup second = client.after(first, source);
            assertThat(warnings(second.run())).contains("a tablespace was created");
            server.sql("postgres", "CREATE TABLE t TABLESPACE big AS SELECT 1 AS n");
            String original = server.dump("postgres");
            Instant moment = moment();
            server.sql("postgres", "DROP TABLE t");
            Backup third = client.after(second, source).complete();

            String target = target(server) + ",until:" + moment + ",tablespaces:" + client.dir + "/" + server.name;
            assertThat(failed(client.restore(third, target + ".big"))).contains("not empty");
            complete(client.restore(third, target + ".new"));
            assertThat(client.sh("readlink " + server.name + "copy/pg_tblspc/*"))
                    .contains(".new/");
            assertThat(dumpOfCopy(server, NEWEST)).isEqualTo(original);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST, NEWEST})
    void aStandbyIsBackedUpWithoutItsLogs(String version) throws Exception {
        try (var primary = PgTestServer.create(client, version)) {
            primary.sql("postgres", "CREATE TABLE t AS SELECT 1 AS n");
            primary.run("pg_basebackup -R -X fetch -c fast -D " + primary.name + "s");
            try (var standby = PgTestServer.start(client, version, primary.name + "s")) {
                standby.configure("logs = $PWD/" + primary.name + ".wal");
                Backup backup = client.backup("pgbase://" + standby.name);
                assertThat(warnings(backup.run())).contains("standby");

                complete(client.restore(backup, target(standby)));
                assertThat(dumpOfCopy(standby, version)).isEqualTo(primary.dump("postgres"));
            }
        }
    }
}
