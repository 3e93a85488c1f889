package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.common.Waits;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Restores over each kind of database are taken back, and so are their undos. */
class DatabaseUndoIT extends DatabaseServers {
    @BeforeAll
    static void start() throws Exception {
        startPostgres();
        startMariaDb();
    }

    private interface Sql {
        String run(String statement) throws Exception;
    }

    private static void requireUndo(String source, Sql sql) throws Exception {
        sql.run("CREATE TABLE t AS SELECT 1 AS x");
        Backup backup = client.backup(source).complete();
        sql.run("INSERT INTO t VALUES (2)");
        String sum = "SELECT sum(x) FROM t";

        UndoableRestore restore = UndoableRestore.of(client, backup, source);
        assertThat(sql.run(sum)).isEqualTo("1");
        sql.run("INSERT INTO t VALUES (10)");
        UndoableRestore undo = restore.undo();
        assertThat(sql.run(sum)).isEqualTo("3");
        undo.undo();
        assertThat(sql.run(sum)).isEqualTo("11");
        assertNothingIsLeft();
    }

    @Test
    void postgres() throws Exception {
        pg("postgres", "CREATE DATABASE shop");
        requireUndo("postgres://shop", statement -> pg("shop", statement));
    }

    @Test
    void mariaDb() throws Exception {
        maria("", "CREATE DATABASE shop");
        requireUndo("mariadb://shop", statement -> maria("shop", statement));
    }

    @Test
    void aViewThatADroppedTableHasBrokenDoesNotStopTheRestore() throws Exception {
        maria("", "CREATE DATABASE garage");
        maria("garage", "CREATE TABLE bills (x int); CREATE VIEW owed AS SELECT x FROM bills");
        Backup backup = client.backup("mariadb://garage").complete();
        maria(
                "garage",
                "DROP TABLE bills; CREATE TABLE later AS SELECT 5 AS x; CREATE VIEW whole AS SELECT x FROM later");

        UndoableRestore restore = UndoableRestore.of(client, backup, "mariadb://garage");
        assertThat(maria("garage", "SELECT count(*) FROM owed")).isEqualTo("0");
        restore.undo();
        assertThat(maria("garage", "SELECT x FROM whole")).isEqualTo("5");
        maria("", "DROP DATABASE garage");
    }

    @Test
    void aProgram() throws Exception {
        client.program("agent/exec/own/backup", "sqlite3 %s/own.db .dump".formatted(client.dir));
        client.program("agent/exec/own/restore", "rm %1$s/own.db; sqlite3 %1$s/own.db".formatted(client.dir));
        requireUndo("exec://own", statement -> client.sh("sqlite3 own.db '" + statement + "'"));
    }

    @Test
    void aDataFolderIsMovedBackAndDeletedInTime() throws Exception {
        String version = PgTestServer.NEWEST;
        try (var server = PgTestServer.create(client, version)) {
            String source = "pgbase://" + server.name;
            String stop = "pg_ctl stop -ws -D " + server.name;
            server.sql("postgres", "CREATE TABLE t AS SELECT 1 AS x");
            Backup base = client.backup(source).complete();
            server.sql("postgres", "INSERT INTO t VALUES (2)");
            server.run(stop);

            UndoableRestore restore = UndoableRestore.of(client, base, source);
            var _ = PgTestServer.start(client, version, server.name);
            assertThat(server.sql("postgres", "SELECT sum(x) FROM t")).isEqualTo("1");
            server.run(stop);
            UndoableRestore undo = restore.undo();
            assertThat(client.sh("ls -d " + server.name + ".holdfast-old-*").lines())
                    .hasSize(1);
            undo.expire();

            assertThat(client.sh("ls")).doesNotContain("holdfast-old");
            var _ = PgTestServer.start(client, version, server.name);
            assertThat(server.sql("postgres", "SELECT sum(x) FROM t")).isEqualTo("3");
        }
    }

    @Test
    void aRepeatDropsWhatAKilledRestoreHasLeft() throws Exception {
        pg("postgres", "CREATE DATABASE slow");
        pg("slow", "CREATE TABLE t (x int CHECK (current_database() = 'slow' OR pg_sleep(600) IS NULL))");
        Backup quick = client.backup("postgres://slow").complete();
        pg("slow", "INSERT INTO t VALUES (1)");
        var stuck = client.fixture
                .agent()
                .run(client.restoreOrder(client.backup("postgres://slow").complete(), "postgres://copy", _ -> {}));
        Waits.await()
                .until(() -> !pg("postgres", "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                        .isEmpty());

        complete(client.restore(quick, "postgres://copy"));
        assertThat(pg("postgres", "SELECT datname FROM pg_database"))
                .as("a running restore is left alone")
                .contains("holdfast_new");
        client.sh("echo 1 ended >$(ls agent/restoring/*)");
        complete(client.restore(quick, "postgres://copy", ClientMachine::overwrite));

        assertNothingIsLeft();
        AgentFixture.collect(stuck);
    }
}
