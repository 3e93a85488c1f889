package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.RunningProgram;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The shared contract on a real MariaDB server, and what only MariaDB has. */
class MariaDbRestoreIT extends MariaDbFamilyContract {
    @BeforeAll
    static void start() throws IOException {
        startMariaDb("--binlog-ignore-db=unlogged");
        use("mariadb", "/usr/bin", "mariadb-dump", "EXECUTE, BINLOG MONITOR, SLAVE MONITOR");
        sql("GRANT GRANT OPTION ON *.* TO admin@localhost");
    }

    @Test
    void viewsThatAMigrationCreatedAreRestoredToAPointInTime() throws Exception {
        application("migrated", "migrator");
        Backup first = backup("migrated");
        sql(
                "USE migrated; CREATE DEFINER = migrator@localhost VIEW added AS SELECT twice(n) AS n FROM z GROUP BY 1; INSERT INTO t (n) VALUES (3)");
        String original = dump("migrated");
        Instant moment = moment();
        Backup second = client.after(first, as("backup", "migrated")).complete();
        sql("DROP DATABASE migrated");

        complete(client.restore(second, as("admin", "migrated") + ",until:" + moment));

        assertDump("migrated", original);
    }

    @Test
    void aLockedTableFailsTheRestoreAndLeavesTheTarget() throws Exception {
        application("busy", "worker");
        Backup backup = backup("busy");
        sql("DELETE FROM busy.child");
        String live = dump("busy");
        client.program(
                "hasty/mariadb", "sed 's/lock_wait_timeout = 60/lock_wait_timeout = 1/' | /usr/bin/mariadb \"$@\"");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/hasty) > agent/databases/mariadb@hasty.conf");
        ExternalProgram session =
                ExternalProgram.of("mariadb", "--no-defaults", "-nNS", client.dir + "/maria.sock", "busy");

        try (RunningProgram application = session.start(new JobMonitor((_, _, _) -> {}))) {
            application.send("BEGIN; SELECT COUNT(*) FROM child;\n");
            assertThat(application.readLine()).isEqualTo("0");
            assertThat(failed(client.restore(backup, as("hasty", "busy") + ",skip-failed", ClientMachine::overwrite)))
                    .contains("Lock wait");
        }

        assertDump("busy", live);
    }

    @Test
    void packagesAreRestored() throws Exception {
        sql("""
                CREATE DATABASE packed; USE packed; SET sql_mode = ORACLE;
                DELIMITER //
                CREATE PACKAGE p AS FUNCTION f RETURN INT; END//
                CREATE PACKAGE BODY p AS FUNCTION f RETURN INT AS BEGIN RETURN 1; END; END//
                """);
        String original = dump("packed");

        complete(overwrite(backup("packed"), "packed"));

        assertDump("packed", original);
    }

    @Test
    void aViewWhoseDefinerWasMissingAtTheBackupIsRestored() throws Exception {
        sql(
                "CREATE DATABASE orphan; USE orphan; CREATE TABLE t (x INT); CREATE DEFINER = gone@localhost VIEW v AS SELECT x FROM t");
        String original = dump("orphan");

        assertThat(warnings(overwrite(client.backup("mariadb://orphan").complete(), "orphan")))
                .contains("gone@localhost");

        assertDump("orphan", original);
    }

    @Test
    void aLogThatLeavesTheDatabaseOutOffersNoPointInTime() throws Exception {
        sql("CREATE DATABASE unlogged");
        assertNoPointInTime("unlogged", "binlog_ignore_db");
    }

    @Test
    void aReplicaThatDoesNotLogWhatItAppliesOffersNoPointInTime() throws Exception {
        sql("CREATE DATABASE replica; CHANGE MASTER TO MASTER_HOST = '127.0.0.1'");
        try {
            assertNoPointInTime("replica", "log_slave_updates");
        } finally {
            sql("RESET SLAVE ALL");
        }
    }

    private static void assertNoPointInTime(String database, String why) throws Exception {
        Backup first = backup(database);
        Instant moment = moment();
        Backup second = client.after(first, as("backup", database)).complete();

        assertThat(failed(client.restore(second, as("admin", database + "2") + ",until:" + moment)))
                .contains("has no logs");
        assertThat(second.run().log.toString()).contains(why);
    }

    @Test
    void replicationBetweenTwoBackupsIsAGapInTheLog() throws Exception {
        sql("CREATE DATABASE promoted");
        Backup first = backup("promoted");
        sql("SET GLOBAL gtid_slave_pos = CONCAT(@@gtid_binlog_pos, ',7-2-100')");

        Backup second = client.after(first, as("backup", "promoted"));

        assertThat(warnings(second.run())).contains("log_slave_updates");
        client.after(second, as("backup", "promoted")).complete();
    }

    @Test
    void aTableWithoutTransactionsLocksNoOtherDatabase() throws Exception {
        sql("CREATE DATABASE plain; CREATE TABLE plain.t ENGINE MyISAM SELECT 1 AS x");
        String globalLocks = "SHOW GLOBAL STATUS LIKE 'Com_flush'";
        String before = sql(globalLocks);
        Backup first = client.backup("mariadb://plain").complete();
        assertThat(sql(globalLocks)).isEqualTo(before);

        sql("INSERT INTO plain.t VALUES (2)");
        Instant moment = moment();
        Backup second = client.after(first, "mariadb://plain").complete();
        complete(client.restore(second, "mariadb://plain2?until:" + moment));
        assertThat(sql("SELECT x FROM plain2.t")).isEqualTo("1\n2");
    }

    @Test
    void aDumpThatStallsNamesTheServersTimeout() throws Exception {
        sql("CREATE DATABASE stalled; CREATE TABLE stalled.t SELECT REPEAT('x', 500) AS x FROM mysql.seq_1_to_10000");
        // Nothing reads the dump until the server has dropped its connection.
        client.program("stall/mariadb-dump", """
                cd %s; aborted() { mariadb --no-defaults -S maria.sock -e "SHOW STATUS LIKE 'Aborted_clients'"; }; before=$(aborted)
                { /usr/bin/mariadb-dump "$@"; echo $? > status; } | { while [ "$(aborted)" = "$before" ]; do sleep 0.2; done; cat; }
                exit $(cat status)
                """.formatted(client.dir));
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/stall) > agent/databases/mariadb@stall.conf");
        sql("SET GLOBAL net_write_timeout = 1");
        try {
            assertThat(failed(client.backup("mariadb://stalled?server:stall").run()))
                    .contains("storage", "SET GLOBAL net_write_timeout");
        } finally {
            sql("SET GLOBAL net_write_timeout = DEFAULT");
        }
    }
}
