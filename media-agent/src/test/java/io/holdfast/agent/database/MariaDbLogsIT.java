package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores to a moment from the log that all users of a real MariaDB share, and their XA transactions. */
class MariaDbLogsIT extends DatabaseServers {
    @BeforeAll
    static void start() throws IOException {
        startMariaDb();
    }

    @Test
    void mariaDbComesBackAsItWasAtAMoment() throws Exception {
        maria(
                "",
                "CREATE DATABASE diary; CREATE DATABASE other; CREATE TABLE other.t (v TEXT); USE diary; CREATE TABLE t (v TEXT); INSERT INTO t VALUES ('first')");
        Backup first = client.backup("mariadb://diary").complete();
        maria(
                "",
                "INSERT INTO diary.t VALUES ('second'); INSERT INTO other.t VALUES ('once'); FLUSH LOGS; USE diary; ALTER TABLE t ADD n INT DEFAULT 5; INSERT INTO t (v) VALUES ('third')");
        Instant whole = moment();
        maria("", "TRUNCATE diary.t");
        Instant skipped = moment();
        maria("", "DROP DATABASE diary; CREATE DATABASE diary; USE diary; CREATE TABLE diary.anew (x INT)");
        Instant dropped = moment();
        Backup second = client.after(first, "mariadb://diary").complete();

        assertThat(client.restore(second, "mariadb://diary2?until:" + skipped).logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("not replayed")
                .endsWith("TRUNCATE diary.t");
        assertThat(failed(client.restore(second, "mariadb://diary3?until:" + dropped)))
                .contains("denied");
        assertThat(maria("diary", "SHOW TABLES"))
                .as("no statement of the log hits the original")
                .isEqualTo("anew");
        complete(client.restore(second, "mariadb://diary?until:" + whole, ClientMachine::overwrite));
        assertThat(maria("diary", "SELECT * FROM t; SELECT * FROM other.t"))
                .isEqualTo("first\t5\nsecond\t5\nthird\t5\nonce");
        assertNothingIsLeft();

        maria("", "RESET MASTER");
        assertThat(client.after(second, "mariadb://diary").run().logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("The dump is complete");
    }

    @Test
    void aSequenceThatTheLogMissesIsNotRestoredBehindItsRows() throws Exception {
        maria(
                "",
                "CREATE DATABASE counted; USE counted; CREATE SEQUENCE s; CREATE TABLE t (id INT DEFAULT NEXTVAL(s))");
        Backup first = client.backup("mariadb://counted").complete();
        maria("counted", "INSERT INTO t VALUES (); ALTER TABLE t ALTER id DROP DEFAULT");
        Instant inserted = moment();
        Backup second = client.after(first, "mariadb://counted").complete();

        assertThat(failed(client.restore(second, "mariadb://counted2?until:" + inserted)))
                .contains("log");
        assertThat(maria("", "SHOW DATABASES LIKE 'counted2'")).isEmpty();
    }

    @Test
    void aDumpShowsWhatTheLogMissesAsItsServerDoes() throws Exception {
        maria("", """
                CREATE DATABASE parent; USE parent; CREATE TABLE p (id INT PRIMARY KEY);
                CREATE TABLE c (id INT COMMENT 'no nextval(s)', FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE);
                CREATE DATABASE child; CREATE TABLE child.c (id INT, FOREIGN KEY (id) REFERENCES parent.p (id) ON UPDATE SET NULL);
                CREATE DATABASE numbered; USE numbered; CREATE SEQUENCE s; CREATE TABLE t (id INT DEFAULT (NEXT VALUE FOR s))\
                """);

        assertThat(unloggedInDump("parent")).isEmpty();
        assertThat(unloggedInDump("child").orElseThrow()).contains("table c cascades");
        assertThat(unloggedInDump("numbered").orElseThrow()).contains("table t has a DEFAULT NEXTVAL");
    }

    private Optional<String> unloggedInDump(String database) throws IOException {
        String dump = client.sh("mariadb-dump --no-defaults -S maria.sock " + database);
        return BinlogCoverageCheck.findUnloggedChanges(new ByteArrayInputStream(dump.getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void aBackupHoldsNoRowOfTheNeighbour() throws Exception {
        maria("", "CREATE DATABASE his; CREATE TABLE his.t (v TEXT); CREATE DATABASE hers");
        Backup first = client.backup("mariadb://his").complete();
        maria("hers", """
                CREATE TABLE t (v LONGTEXT) COMMENT 'salary'; INSERT INTO t VALUES (REPEAT('salary', 100000));
                INSERT INTO his.t VALUES ('own row');
                XA START 'x'; INSERT INTO t VALUES ('salary'); XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x';
                SET binlog_format = STATEMENT, @v = 'salary'; INSERT INTO t VALUES (@v);
                CREATE TABLE u (v TEXT) COMMENT 'his.salary'; CREATE VIEW w AS SELECT v, 'salary' FROM his.t;
                CREATE USER salary IDENTIFIED BY 'salary'; DROP USER salary\
                """);
        Backup second = client.after(first, "mariadb://his").complete();
        complete(client.restore(second, client.dir.resolve("loot").toString()));
        assertThat(client.sh("grep -rl salary loot || true")).isEmpty();
        assertThat(
                        client.sh(
                                "mariadb-binlog --no-defaults -v $(find loot -path '*/logs/*') > decoded; grep -a -B3 'own row' decoded"))
                .contains("INSERT INTO `his`.`t`");
    }

    @ParameterizedTest
    @ValueSource(strings = {"OFF", "ON"})
    void aSharedTransactionOrSessionLeavesNoRowOfTheNeighbourAndNoPassword(String compress) throws Exception {
        maria("", """
                SET GLOBAL log_bin_compress_min_len = 10, GLOBAL log_bin_compress = %s;
                CREATE OR REPLACE DATABASE mine; CREATE TABLE mine.t (v TEXT); CREATE OR REPLACE DATABASE hr; CREATE TABLE hr.t (v LONGTEXT);
                CREATE TRIGGER mine.tells AFTER INSERT ON mine.t FOR EACH ROW INSERT INTO hr.t VALUES (REVERSE('egaw'))\
                """.formatted(compress));
        Backup first = client.backup("mariadb://mine").complete();
        maria("mine", """
                BEGIN; INSERT INTO hr.t VALUES (REPEAT('wage', 100000)); INSERT INTO t VALUES ('one'); DELETE FROM hr.t LIMIT 1; COMMIT;
                UPDATE t, hr.t h SET t.v = 'two', h.v = 'wage!';
                UPDATE hr.t h, t SET t.v = CONCAT(t.v, '+'), h.v = 'wage?';
                CREATE USER u IDENTIFIED BY 'wage'; GRANT SELECT ON hr.* TO u IDENTIFIED BY 'wage'; /*!50700 ALTER USER u IDENTIFIED BY 'wage' */;
                SET STATEMENT max_statement_time = 9 FOR CREATE OR REPLACE USER u IDENTIFIED BY 'wage'; DROP USER u;
                CREATE TABLE hr.more COMMENT 'wage' AS SELECT 'wage' v; ALTER TABLE `hr`.more COMMENT 'wage.'; CREATE PROCEDURE hr.p() SELECT 'wage';
                CREATE TABLE user (password TEXT); INSERT INTO t VALUES ('three')\
                """);
        Instant moment = moment();
        Backup second = client.after(first, "mariadb://mine").complete();
        maria("", "SET GLOBAL log_bin_compress = OFF");

        complete(client.restore(second, client.dir.resolve("shared" + compress).toString()));
        assertThat(client.sh("mariadb-binlog --no-defaults -v $(find shared%s -path '*/logs/*')".formatted(compress)))
                .contains("three")
                .doesNotContain("wage");
        assertThat(client.sh("grep -rl wage shared%s || true".formatted(compress)))
                .isEmpty();
        String others = maria("hr", "SELECT * FROM t");
        complete(client.restore(second, "mariadb://mine?until:" + moment, ClientMachine::overwrite));
        assertThat(maria("mine", "SELECT * FROM t; SHOW TABLES")).isEqualTo("two+\nthree\nt\nuser");
        assertThat(maria("hr", "SELECT * FROM t")).isEqualTo(others);
    }

    @Test
    void aStatementThatWasPlayedIsNotWarnedOf() throws Exception {
        maria("", "CREATE DATABASE quiet; CREATE TABLE quiet.t (x INT)");
        Backup first = client.backup("mariadb://quiet").complete();
        maria("quiet", "CREATE PROCEDURE p() DELETE FROM quiet.t");
        Instant moment = moment();
        maria("", "DROP TABLE quiet.t");
        Backup second = client.after(first, "mariadb://quiet").complete();

        complete(client.restore(second, "mariadb://quiet?until:" + moment, ClientMachine::overwrite));

        assertThat(maria("quiet", "CALL p(); SHOW TABLES")).isEqualTo("t");
    }

    @Test
    void aThiefsClockDoesNotEndTheLogOfAnotherDatabase() throws Exception {
        maria("", "CREATE DATABASE pay; CREATE TABLE pay.t (v TEXT); INSERT INTO pay.t VALUES ('first')");
        Backup first = client.backup("mariadb://pay").complete();
        complete(client.restore(forged("SET timestamp = 2100000000; CREATE TABLE t (x INT);"), "mariadb://look1"));
        maria("", "DROP DATABASE look1; INSERT INTO pay.t VALUES ('second')");
        Instant moment = moment();
        maria(
                "",
                "INSERT INTO pay.t VALUES ('late'); SET timestamp = 1000; INSERT INTO pay.t VALUES ('backdated'); FLUSH LOGS; INSERT INTO pay.t VALUES ('next log')");
        Backup second = client.after(first, "mariadb://pay").complete();

        complete(client.restore(second, "mariadb://pay2?until:" + moment));

        assertThat(maria("pay2", "SELECT GROUP_CONCAT(v) FROM t")).isEqualTo("first,second");
    }

    @Test
    void aThiefsSavepointRunsNothingInTheRestoreOfAnotherDatabase() throws Exception {
        maria(
                "",
                "CREATE DATABASE books; CREATE TABLE books.t (v TEXT); CREATE TABLE books.m (x INT) ENGINE MyISAM; CREATE DATABASE third; CREATE TABLE third.t (v TEXT)");
        Backup first = client.backup("mariadb://books").complete();
        // A table without transactions makes the server log what is rolled back.
        maria(
                "books",
                "BEGIN; INSERT INTO t VALUES ('kept'); SAVEPOINT Own; INSERT INTO t VALUES ('undone'); INSERT INTO m VALUES (1); ROLLBACK TO own; COMMIT");
        String payload =
                "; CREATE OR REPLACE DEFINER=root@localhost PROCEDURE p() INSERT INTO third.t VALUES (CURRENT_USER()); CALL p(); UPDATE t SET v = 0x7468696566; COMMIT; #";
        loadSavepoint(payload);
        Instant moment = moment();
        loadSavepoint("\n/*!*/;\n" + payload);
        Instant later = moment();
        maria("books", "BEGIN; INSERT INTO t VALUES ('odd'); SAVEPOINT `a\nb`; INSERT INTO t VALUES ('odd'); COMMIT");
        Instant afterOwn = moment();
        Backup second = client.after(first, "mariadb://books").complete();

        complete(client.restore(second, "mariadb://books2?until:" + moment));
        assertThat(maria("books2", "SELECT * FROM t")).isEqualTo("kept");
        complete(client.restore(second, "mariadb://books3?until:" + later));
        assertThat(maria("books3", "SELECT * FROM t")).isEqualTo("kept");
        assertThat(failed(client.restore(second, "mariadb://books4?until:" + afterOwn)))
                .contains("savepoint whose name");
        assertThat(maria("third", "SELECT * FROM t")).isEmpty();
        assertNothingIsLeft();
    }

    /** The name is logged in UTF-8, with an odd number of high bytes before its doubled quote, and read in GBK. */
    private static void loadSavepoint(String payload) throws Exception {
        String hex = HexFormat.of().formatHex(("SAVEPOINT `\u4e2d``" + payload + "`").getBytes(Charset.forName("GBK")));
        complete(client.restore(
                forged(
                        "CREATE TABLE t (x INT); SET NAMES gbk; SET @s = CONVERT(0x"
                                + hex
                                + " USING gbk); BEGIN; INSERT INTO t VALUES (1); EXECUTE IMMEDIATE @s; INSERT INTO t VALUES (2); COMMIT;"),
                "mariadb://look2"));
        maria("", "DROP DATABASE look2");
    }

    @Test
    void anOddVariableStopsOnlyItsOwnDatabase() throws Exception {
        maria("", "CREATE DATABASE calm; CREATE TABLE calm.t (x INT); CREATE DATABASE odd; CREATE TABLE odd.t (x INT)");
        Backup first = client.backup("mariadb://calm").complete();
        String odd = "SET binlog_format = STATEMENT, @`a``b` = 1; INSERT INTO t VALUES (@`a``b`)";
        maria("odd", odd);
        maria("calm", "SET binlog_format = STATEMENT, @plain = 7; INSERT INTO t VALUES (@plain)");
        Instant moment = moment();
        maria("calm", odd);
        Instant later = moment();
        Backup second = client.after(first, "mariadb://calm").complete();

        complete(client.restore(second, "mariadb://calm2?until:" + moment));
        assertThat(maria("calm2", "SELECT * FROM t")).isEqualTo("7");
        assertThat(failed(client.restore(second, "mariadb://calm3?until:" + later)))
                .contains("variable whose name");
    }

    /** Leaves an XA transaction prepared, which has put its name into a table. */
    private static void prepare(String name, String table) throws IOException {
        maria("", xa(name, "INSERT INTO " + table + " VALUES ('" + name + "')"));
    }

    private static String xa(String name, String statements) {
        return "XA START '%1$s'; %2$s; XA END '%1$s'; XA PREPARE '%1$s';".formatted(name, statements);
    }

    @Test
    void xaTransactionsOfOtherDatabasesAreLeftOut() throws Exception {
        maria(
                "",
                "CREATE DATABASE near; CREATE TABLE near.t (v TEXT); CREATE DATABASE far; CREATE TABLE far.t (v TEXT)");
        Backup first = client.backup("mariadb://near").complete();
        complete(client.restore(
                forged("CREATE TABLE t (x INT); " + xa("a", "INSERT INTO t VALUES (1)") + " XA COMMIT 'a';"),
                "mariadb://look4"));
        prepare("across", "far.t");
        prepare("undone", "far.t");
        prepare("open", "far.t");
        maria(
                "",
                "INSERT INTO near.t VALUES ('one'); FLUSH LOGS; XA COMMIT 'across'; XA ROLLBACK 'undone'; INSERT INTO near.t VALUES ('two')");
        Instant moment = moment();
        Backup second = client.after(first, "mariadb://near").complete();

        complete(client.restore(second, "mariadb://near2?until:" + moment));

        assertThat(maria("near2", "SELECT GROUP_CONCAT(v) FROM t")).isEqualTo("one,two");
        assertThat(maria("far", "XA COMMIT 'open'; XA RECOVER; SELECT GROUP_CONCAT(v) FROM t"))
                .isEqualTo("across,open");
    }

    @ParameterizedTest
    @ValueSource(strings = {"binlog_checksum = CRC32", "binlog_checksum = NONE, GLOBAL log_bin_compress = ON"})
    void itsOwnXaTransactionsAreInWhenTheyWereCommittedInTime(String settings) throws Exception {
        maria("", "SET GLOBAL log_bin_compress_min_len = 10, GLOBAL " + settings);
        maria(
                "",
                "CREATE OR REPLACE DATABASE bank; CREATE TABLE bank.t (v LONGTEXT, KEY k (v(8))); CREATE OR REPLACE DATABASE beside; CREATE TABLE beside.t (v TEXT)");
        prepare("dumped", "bank.t");
        maria("", "XA COMMIT 'dumped'");
        prepare("early", "bank.t");
        Backup first = client.backup("mariadb://bank").complete();
        maria(
                "",
                xa(
                                "huge",
                                "INSERT INTO beside.t SELECT seq FROM mysql.seq_1_to_50000; SAVEPOINT s; INSERT INTO bank.t VALUES (REPEAT('huge', 1000000))")
                        + " XA COMMIT 'huge'");
        for (String name : List.of("across", "undone", "late", "open")) {
            prepare(name, "bank.t");
        }
        maria("", "FLUSH LOGS; XA COMMIT 'early'; XA COMMIT 'across'; XA ROLLBACK 'undone'");
        maria("", xa("undone", "INSERT INTO beside.t VALUES ('same name')") + " XA COMMIT 'undone'");
        maria(
                "bank",
                "UPDATE t FORCE INDEX (k) SET v = 'across!' WHERE v = 'across'; XA START 'x'; INSERT INTO t VALUES ('phase'); XA END 'x'; XA COMMIT 'x' ONE PHASE");
        Instant moment = moment();
        maria("", "XA COMMIT 'late'");
        Backup second = client.after(first, "mariadb://bank").complete();

        Outcome run = client.restore(second, "mariadb://bank2?until:" + moment, ClientMachine::overwrite).outcome;
        maria("", "XA ROLLBACK 'open'; SET GLOBAL binlog_checksum = CRC32, GLOBAL log_bin_compress = OFF");

        assertThat(run.getState()).as(run.getMessage()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(maria("bank2", "XA RECOVER; SELECT GROUP_CONCAT(LEFT(v, 8) ORDER BY v), MAX(LENGTH(v)) FROM t"))
                .isEqualTo("across!,dumped,early,hugehuge,phase\t4000000");
        assertThat(maria("beside", "SELECT COUNT(*) FROM t")).isEqualTo("50001");
    }

    @Test
    void anXaTransactionFromBeforeTheLogsIsWarnedOf() throws Exception {
        maria("", "CREATE DATABASE aged; CREATE TABLE aged.t (v TEXT)");
        prepare("old", "aged.t");
        maria("", "FLUSH LOGS");
        Backup first = client.backup("mariadb://aged").complete();
        maria("", "XA COMMIT 'old'");
        Instant moment = moment();
        Backup second = client.after(first, "mariadb://aged").complete();

        assertThat(client.restore(second, "mariadb://aged2?until:" + moment).logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("XA transaction", "missing");
    }

    @Test
    void theLogsAreFetchedThoughABrokenViewStopsTheDump() throws Exception {
        maria("", "CREATE DATABASE garage; USE garage; CREATE TABLE t AS SELECT 1 x; CREATE VIEW v AS SELECT x FROM t");
        Backup first = client.backup("mariadb://garage").complete();
        maria("garage", "INSERT INTO t VALUES (2)");
        Instant whole = moment();
        maria("garage", "DROP TABLE t");

        Backup logs = client.after(first, "mariadb://garage");

        assertThat(logs.outcome().getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(logs.outcome().getSourceFilesList()).as("no good backup").containsExactly(-1L);
        assertThat(failed(client.restore(logs, "mariadb://garage2"))).contains("only logs", "--until");
        complete(client.restore(logs, "mariadb://garage2?until:" + whole));
        assertThat(maria("garage2", "SELECT sum(x) FROM v")).isEqualTo("3");

        maria("", "RESET MASTER");
        assertThat(failed(client.after(first, "mariadb://garage").run())).contains("garage.v");
    }
}
