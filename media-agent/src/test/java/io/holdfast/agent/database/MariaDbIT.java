package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Dumps of a real MariaDB, a client's own and a stranger's. */
@SuppressWarnings("try")
class MariaDbIT extends DatabaseServers {
    @BeforeAll
    static void start() throws IOException {
        startMariaDb();
    }

    @Test
    void aPlanDoesNotReplaceTheDataOfASharedServer() throws Exception {
        maria("", "CREATE DATABASE common; CREATE TABLE common.t AS SELECT 1 n");
        Backup backup = client.backup("mariadb://common").complete();
        maria("common", "UPDATE t SET n = 2");

        requireThatAPlanSparesItsServer(backup, "mariadb://common?shared");

        assertThat(maria("common", "SELECT n FROM t; DROP DATABASE common")).isEqualTo("2");
    }

    @Test
    void anErrorInAnotherLanguageQuotesNoRow() throws Exception {
        Backup backup = forged(
                "SET lc_messages = 'de_DE'; CREATE TABLE t (v VARCHAR(9) PRIMARY KEY); INSERT INTO t VALUES ('secret'), ('secret');");

        var run = client.restore(backup, "mariadb://twice");

        assertThat(failed(run)).contains("ERROR 1062", "constraint is violated");
        assertThat(run.outcome + " " + run.log).doesNotContain("secret");
    }

    @Test
    void mariaDbComesBackWithAllThatItHadUnderAnotherName() throws Exception {
        maria("", SHOP.replace("$DB", "shop"));
        maria(
                "shop",
                "CREATE TABLE a (i INT PRIMARY KEY, money INT, fill TEXT) SELECT seq AS i, 100 AS money, REPEAT(MD5(seq), 8) AS fill FROM seq_1_to_50000; CREATE TABLE z SELECT 0 + 0 AS money");
        Backup backup;
        try (var _ = client.meanwhile(
                "mariadb --no-defaults -S maria.sock shop -e 'BEGIN; UPDATE a SET money = money - 1 WHERE i = 7; UPDATE z SET money = money + 1; COMMIT'")) {
            backup = client.backup("mariadb://shop").complete();
        }
        String was = whole("shop");
        maria("shop", "INSERT INTO a VALUES (0, 0, 'moves no other row')");
        Outcome again = client.after(backup, "mariadb://shop").complete().outcome();
        assertThat(again.getTotals().getBytesNew()).isLessThan(again.getSourceBytes() * 3 / 4);
        maria("", "DROP DATABASE shop");

        assertThat(complete(client.restore(backup, "mariadb://shop copy")).getMessage())
                .contains("events are disabled: e.")
                .doesNotContain("original");
        assertThat(whole("'shop copy'")).isEqualTo(was);
        assertThat(maria("'shop copy'", "SELECT (SELECT sum(money) FROM a) + money, money > 0 FROM z"))
                .isEqualTo("5000000\t1");
        assertThat(maria("'shop copy'", "INSERT INTO t () VALUES (); SELECT count(*), max(id) > 2 FROM seen"))
                .isEqualTo("3\t1");
        assertNothingIsLeft();
    }

    @Test
    void aCopyBesideItsOriginalCannotChangeIt() throws Exception {
        maria("", """
                CREATE DATABASE till; USE till; CREATE TABLE t (n INT); CREATE TABLE log (n INT);
                CREATE TRIGGER far AFTER INSERT ON t FOR EACH ROW INSERT INTO till.log VALUES (1);
                CREATE TRIGGER near BEFORE INSERT ON t FOR EACH ROW INSERT INTO log VALUES (2);
                CREATE PROCEDURE wipe() DELETE FROM till.t\
                """);

        assertThat(client.restore(client.backup("mariadb://till").complete(), "mariadb://till2")
                        .outcome
                        .getMessage())
                .contains("are left out", "procedure wipe, trigger far");

        assertThat(maria("till2", "INSERT INTO t VALUES (0); SELECT * FROM log; SELECT count(*) FROM till.log"))
                .isEqualTo("2\n0");

        maria(
                "till",
                "CREATE FUNCTION f() RETURNS INT RETURN (SELECT count(*) FROM till.t); CREATE VIEW v AS SELECT f()");
        assertThat(failed(client.restore(client.backup("mariadb://till").complete(), "mariadb://till3")))
                .contains("view v", "skip-failed");
        maria("", "DROP DATABASE till; DROP DATABASE till2");
    }

    @Test
    void mariaDbIsReplacedOnlyOnRequestAndOnlyByWhatIsWhole() throws Exception {
        maria("", SHOP.replace("$DB", "live"));
        String was = whole("live");
        Backup good = client.backup("mariadb://live").complete();
        maria("live", "INSERT INTO t (v) VALUES ('new'); CREATE TABLE later (x INT) ENGINE = MyISAM");
        String is = whole("live");
        Backup locking = client.backup("mysql://live").complete();
        complete(client.restore(locking, "mysql://live2"));
        assertThat(maria("live2", "SELECT * FROM w")).isEqualTo("6");
        assertThat(locking.run().log.toString()).contains("writers wait");

        assertThat(failed(client.restore(good, "mariadb://live"))).contains("exists");
        assertThat(failed(client.restore(
                        forged("CREATE TABLE t (x INT); nonsense;"), "mariadb://live", ClientMachine::overwrite)))
                .contains("table t", "ERROR 1064")
                .doesNotContain("nonsense");
        assertThat(whole("live")).isEqualTo(is);

        maria("live", "CREATE TABLE gone (x INT); CREATE VIEW broken AS SELECT x FROM gone; DROP TABLE gone");
        // The tables have changed places when the code is found not to load.
        client.program(
                "flaky/mariadb",
                "case \"$*\" in *--database=live*) sed 's/CREATE OR REPLACE ALGORITHM/nonsense/';; *) cat; esac | /usr/bin/mariadb \"$@\"");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/flaky) > agent/databases/mariadb@flaky.conf");
        assertThat(failed(client.restore(good, "mariadb://live?server:flaky", ClientMachine::overwrite)))
                .contains("view w", "ERROR 1064")
                .doesNotContain("nonsense");
        assertThat(whole("live")).isEqualTo(is);
        assertThat(maria("live", "SHOW TABLES")).contains("later", "broken").doesNotContain("holdfast");
        assertNothingIsLeft();

        complete(client.restore(good, "mariadb://live", ClientMachine::overwrite));
        assertThat(whole("live")).isEqualTo(was);
        assertThat(maria("live", "SHOW TABLES")).doesNotContain("later");
        assertNothingIsLeft();
        assertThatThrownBy(() -> client.restore(good, "mariadb://mysql", ClientMachine::overwrite))
                .hasMessageContaining("a system database");
    }

    @Test
    void floatsAndAllBesideThemComeBackBitForBit() throws Exception {
        maria("", SHOP.replace("$DB", "fl"));
        maria("fl", """
                SET NAMES utf8mb4; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
                CREATE TABLE f (f FLOAT, scaled FLOAT(12,3), d DOUBLE); CREATE VIEW v AS SELECT f FROM f;
                INSERT INTO f VALUES (1234567.875, 1234567.875, 1234567.875), (3.4028234e38, 0, 1e308), (1.4e-45, NULL, 5e-324), (-0e0, 1, -0e0), (NULL, 2, 3);
                INSERT INTO f SELECT (RAND(1) - 0.5) * POW(10, seq % 70 - 35.0), RAND(2), RAND(3) FROM seq_1_to_20000;
                CREATE TABLE `all ``kinds`` é` (id INT AUTO_INCREMENT PRIMARY KEY, t TEXT, l VARCHAR(300) CHARACTER SET latin1, b LONGBLOB, fixed BINARY(3),
                  bits BIT(64), e ENUM('2', '1', 'NULL'), s SET('a', 'b'), n DECIMAL(40,20), y YEAR, at TIMESTAMP(6) NULL, day DATE, span TIME(3),
                  j JSON, g GEOMETRY, u UUID, ip INET6, big BIGINT UNSIGNED);
                SELECT GROUP_CONCAT(CHAR(seq) ORDER BY seq SEPARATOR '') INTO @bytes FROM seq_0_to_255;
                INSERT INTO `all ``kinds`` é` VALUES (0, CONCAT(CONVERT(LEFT(@bytes, 128) USING utf8mb4), '😀\\r\\n\\\\'), @bytes, REPEAT(@bytes, 2000), 'a',
                  ~0, '1', 'a,b', 12345678901234567890.12345678901234567891, 0, '2026-03-29 02:30:00.123456', '0000-00-00', '-838:59:58.5',
                  '{"a": "\\\\""}', ST_GeomFromText('POINT(1.5 9)', 4326), UUID(), '::1', ~0);
                INSERT INTO `all ``kinds`` é` (t, l, b, e, bits) VALUES ('NULL', '', '', 'NULL', 9), (NULL, NULL, 'NULL', NULL, NULL);
                CREATE TABLE made (x FLOAT, hidden INT INVISIBLE, twice DOUBLE AS (2 * x) STORED); INSERT INTO made (x, hidden) VALUES (16777215, 7);
                CREATE TABLE dated (x FLOAT, a TIMESTAMP(6) AS ROW START, z TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (a, z)) WITH SYSTEM VERSIONING;
                INSERT INTO dated (x) VALUES (16777215); UPDATE dated SET x = 16777213;
                CREATE TABLE nothing (x FLOAT);
                """);
        String all = """
                SET NAMES utf8mb4; SELECT SUM(CRC32(CONCAT_WS(' ', f * 1e0, scaled * 1e0, d))), COUNT(*) FROM f; SELECT x * 1e0, hidden, twice FROM made;
                SELECT x * 1e0, a, z FROM dated FOR SYSTEM_TIME ALL ORDER BY a; SELECT row_start, row_end FROM kept FOR SYSTEM_TIME ALL ORDER BY 1;
                SELECT id, HEX(t), HEX(l), MD5(b), HEX(fixed), HEX(bits), e + 0, s, n, y, at, day, span, j, HEX(g), u, ip, big FROM `all ``kinds`` é`;
                """;
        String was = maria("fl", all) + whole("fl");
        assertThat(was).contains("16777215");

        Backup backup = client.backup("mariadb://fl").complete();
        complete(client.restore(backup, "mariadb://fl2"));
        complete(client.restore(backup, "mariadb://fl3?shared", order -> client.foreign(order.setTrusted(true))));
        maria("fl", "CREATE TABLE unsafe ENGINE = MyISAM SELECT f FROM f LIMIT 1");
        complete(client.restore(client.backup("mysql://fl").complete(), "mysql://fl4"));

        for (String copy : List.of("fl2", "fl3", "fl4")) {
            assertThat(maria(copy, all) + whole(copy)).as(copy).isEqualTo(was);
            assertThat(maria(copy, "INSERT INTO t () VALUES (); SELECT count(*), max(id) > 2 FROM seen"))
                    .isEqualTo("3\t1");
        }
        assertThat(maria("fl4", "SELECT f * 1e0 FROM unsafe")).isEqualTo("1234567.875");
    }

    @Test
    void textThatUnicodeDoesNotGiveBackComesBackByteForByte() throws Exception {
        maria("", """
                CREATE DATABASE coded; USE coded;
                CREATE TABLE t (a VARCHAR(9) CHARACTER SET ascii, w TEXT CHARACTER SET cp1250, j CHAR(9) CHARACTER SET cp932,
                  s TINYTEXT CHARACTER SET sjis, e ENUM('2', '1') CHARACTER SET greek, u TEXT CHARACTER SET utf16);
                INSERT INTO t VALUES (x'c3a4', x'c58100090a0d275c', x'8790ed40', x'955c8790', '1', 'a'), ('', 'NULL', NULL, '', NULL, NULL);
                """);
        String all = "SELECT HEX(a), HEX(w), HEX(j), HEX(s), e, HEX(u) FROM t";
        String was = maria("coded", all);
        assertThat(was).startsWith("C3A4\tC58100090A0D275C\t8790ED40\t955C8790\t1\t0061");

        complete(client.restore(client.backup("mariadb://coded").complete(), "mariadb://coded2"));

        assertThat(maria("coded2", all)).isEqualTo(was);
    }

    @Test
    void aDumpWithFloatsIsOfOneMomentAndItsLogsFindTheirRows() throws Exception {
        maria("", """
                CREATE DATABASE moves; USE moves; CREATE TABLE a (i INT PRIMARY KEY, money FLOAT) SELECT seq AS i, 100 AS money FROM seq_1_to_50000;
                CREATE TABLE z (money FLOAT); INSERT INTO z VALUES (1234567);
                """);
        Backup first;
        try (var _ = client.meanwhile(
                "mariadb --no-defaults -S maria.sock moves -e 'BEGIN; UPDATE a SET money = money - 1 WHERE i = 7; UPDATE z SET money = money + 1; COMMIT'")) {
            first = client.backup("mariadb://moves").complete();
        }
        String sums = "SELECT (SELECT sum(money) FROM a) + money, money * 1e0 FROM z";
        String was = maria("moves", sums);
        Instant moment = moment();
        maria("moves", "DELETE FROM z");
        Backup second = client.after(first, "mariadb://moves").complete();

        complete(client.restore(first, "mariadb://moves2"));
        assertThat(maria("moves2", sums)).startsWith("6234567\t");
        complete(client.restore(second, "mariadb://moves3?until:" + moment));
        assertThat(maria("moves3", sums)).isEqualTo(was);
    }

    @Test
    void aBackupAfterAMoveHasNoChunkOfTheOldDedupDomain() throws Exception {
        maria("", "CREATE DATABASE moved; CREATE TABLE moved.t SELECT seq FROM mysql.seq_1_to_5000");
        Backup first = client.backup("mariadb://moved").complete();
        maria("moved", "DELETE FROM t WHERE seq = 7");
        UUID payroll = UUID.randomUUID();
        SecureRandom random = new SecureRandom();
        ClientKeys shared = client.fixture.keys;
        client.fixture.keys =
                shared.movedTo(payroll, ClientKeys.newSecret(random), TestKeys.RECOVERY.getPublic(), List.of(), random);

        Outcome second;
        try {
            second = client.after(first, "mariadb://moved").complete().outcome();
        } finally {
            client.fixture.keys = shared;
        }

        Deque<ChunkId> frames = new ArrayDeque<>(List.of(WireCodec.chunkId(second.getPieceHeader())));
        while (!frames.isEmpty()) {
            byte[] frame = client.fixture.store.read(frames.pop());
            Frame.Header header = Frame.parse(frame, 0, frame.length);
            assertThat(header.domain()).isEqualTo(payroll);
            frames.addAll(header.children());
        }
    }

    @Test
    void aTableThatBreaksOffFailsADumpWithFloats() throws Exception {
        maria("", "CREATE DATABASE cut; CREATE TABLE cut.t (x FLOAT) SELECT seq AS x FROM mysql.seq_1_to_5000");
        client.program(
                "cutting/mariadb", "sed 's/FROM `t`;/FROM `t` WHERE EXP(x * 0.2) > 0;/' | /usr/bin/mariadb \"$@\"");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/cutting) > agent/databases/mariadb@cutting.conf");

        assertThat(failed(client.backup("mariadb://cut?server:cutting").run()))
                .containsAnyOf("out of range", "not return all rows");
    }

    @Test
    void eventsRunOnlyInTheirOwnDatabase() throws Exception {
        maria("", """
                CREATE DATABASE ev; USE ev; CREATE TABLE n (x TEXT); CREATE TABLE t (x INT);
                CREATE EVENT `a DO` ON SCHEDULE EVERY 1 SECOND COMMENT 'ENABLE' DO INSERT INTO ev.n VALUES (DATABASE());
                CREATE EVENT b ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO ev.n VALUES (DATABASE());
                CREATE EVENT off ON SCHEDULE EVERY 1 SECOND DISABLE DO DO 1;
                CREATE TRIGGER tr AFTER INSERT ON t FOR EACH ROW INSERT INTO `ev`.n VALUES ('tr');
                CREATE PROCEDURE p() DELETE FROM ev.n; CREATE PROCEDURE harmless() DELETE FROM prev.n;
                CREATE VIEW v AS SELECT x FROM ev.n, mysql.db; CREATE VIEW own AS SELECT x FROM ev.n;
                """);
        Backup first = client.backup("mariadb://ev").complete();
        maria("ev", """
                alter
                  event b rename to comment enable;
                create event c on schedule every 1 second do INSERT INTO ev.n VALUES (DATABASE());
                """);
        Instant moment = moment();
        Backup second = client.after(first, "mariadb://ev").complete();
        String events =
                "SELECT event_name, status FROM information_schema.events WHERE event_schema = DATABASE() ORDER BY 1";
        String was = maria("ev", events);
        // Each database that a restore builds lives long enough for an event to fire.
        client.program(
                "slow/mariadb",
                "/usr/bin/mariadb \"$@\" || exit; case \"$*\" in *holdfast_guest*|*--force=0*) sleep 1.1; esac");
        client.sh("(cat agent/databases/mariadb.conf; echo programs = $PWD/slow) > agent/databases/mariadb@slow.conf");
        maria("", "SET GLOBAL event_scheduler = ON");
        try {
            Outcome copy = client.restore(second, "mariadb://ev_test?server:slow,until:" + moment).outcome;
            assertThat(copy.getMessage())
                    .contains(
                            "events are disabled: a DO, c, comment, off.",
                            "cannot change it: procedure p, trigger tr.",
                            "read or change it: event a DO, event c, event comment.");
            assertThat(maria("ev_test", "SHOW CREATE VIEW v"))
                    .contains("`ev_test`.`n`")
                    .doesNotContain("`ev`");
            assertThat(copy.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
            assertThat(maria("ev_test", events)).isEqualTo(was.replace("ENABLED", "DISABLED"));
            assertThat(maria("ev", "SELECT DISTINCT x FROM n")).isEqualTo("ev");
        } finally {
            maria("", "SET GLOBAL event_scheduler = OFF");
        }
        var inPlace = client.restore(second, "mariadb://ev?until:" + moment, ClientMachine::overwrite);
        assertThat(inPlace.log.toString()).contains("removed their definer: comment.");
        assertThat(inPlace.outcome.getMessage()).isEqualTo("Database ev is replaced as it was before " + moment);
        assertThat(maria("ev", events)).isEqualTo(was).contains("c\tENABLED", "off\tDISABLED");
    }

    @Test
    void foreignKeysOfOtherDatabasesStayRight() throws Exception {
        maria("", """
                CREATE DATABASE r; CREATE TABLE r.a (i INT PRIMARY KEY); INSERT INTO r.a VALUES (1);
                CREATE DATABASE kin; CREATE TABLE kin.c (i INT, CONSTRAINT k FOREIGN KEY (i) REFERENCES r.a (i));
                """);
        Backup backup = client.backup("mariadb://r").complete();
        for (boolean dry : new boolean[] {true, false}) {
            assertThat(failed(client.restore(
                            backup, "mariadb://r", order -> ClientMachine.overwrite(order.setDryRun(dry)))))
                    .contains("kin.c (k) to a", "drop these keys");
        }
        assertNothingIsLeft();
        maria("", "SET foreign_key_checks = 0; DROP DATABASE r; CREATE DATABASE r");
        complete(client.restore(backup, "mariadb://r", ClientMachine::overwrite));
        assertThat(maria("kin", "INSERT INTO c VALUES (1); SHOW CREATE TABLE c"))
                .contains("`r`.`a`");
    }

    @Test
    void aBrokenViewIsNamedWithWhatToDo() throws Exception {
        maria("", "CREATE DATABASE bv; USE bv; CREATE TABLE t (x INT); CREATE VIEW v AS SELECT x FROM t; DROP TABLE t");
        assertThat(failed(client.backup("mariadb://bv").run())).contains("bv.v", "CREATE OR REPLACE VIEW");
    }

    @Test
    void aThiefsDumpReachesNoServerUnlessItIsVouchedFor() throws Exception {
        maria("", "CREATE DATABASE victim; CREATE TABLE victim.t (x INT)");
        Backup his = forged("DROP TABLE victim.t;");

        requireStrangersAreRefused(his, "mariadb://guest");
        requireStrangersAreRefused(his, "mysql://guest");
        assertThat(maria("victim", "SHOW TABLES; SHOW DATABASES LIKE 'guest'")).isEqualTo("t");
        complete(client.restore(his, client.dir + "/to-read", client::foreign));
        assertThat(client.sh("cat to-read/dump.sql")).isEqualTo("DROP TABLE victim.t;");

        complete(client.restore(his, "mariadb://guest?shared", order -> client.foreign(order.setTrusted(true))));
        assertThat(maria("victim", "SHOW TABLES"))
                .as("what an administrator's restore does")
                .isEmpty();
    }

    @Test
    void noDumpCommandsTheClientProgram() throws Exception {
        String owned = client.dir + "/maria-owned";
        for (String attack : List.of(
                "system touch " + owned,
                "\\! touch " + owned,
                "tee " + owned + "\nSELECT 1;",
                "CREATE TABLE t (x TEXT); LOAD DATA LOCAL INFILE '/etc/passwd' INTO TABLE t;")) {
            assertThat(failed(client.restore(forged(attack), "mariadb://sly")))
                    .as(attack)
                    .contains("ERROR");
        }
        assertThat(client.dir.resolve("maria-owned")).doesNotExist();
    }

    /** Java reads the name of that table as the name of that view. */
    @Test
    void aNameThatIsNoTextLeadsToNoView() throws Exception {
        String dump = """
                SET NAMES utf8mb3;
                EXECUTE IMMEDIATE CONCAT('CREATE TABLE `', _utf8mb3 x'EDA080', '` (x INT)');
                EXECUTE IMMEDIATE CONCAT('CREATE VIEW `', _utf8mb3 x'EFBFBD', '` AS SELECT 1');
                """;

        assertThat(failed(client.restore(forged(dump), "mariadb://alias"))).contains("not UTF-8");
        assertThat(maria("", "SHOW DATABASES").lines()).doesNotContain("alias");
    }

    @Test
    void aStrangersDumpGetsNoServerWithNeighboursUnasked() throws Exception {
        maria("", "CREATE DATABASE `next door`");

        requireNeighboursAreSpared(
                forged("CREATE TABLE t (x INT);"),
                "mariadb://arrived",
                maria("", "SHOW DATABASES").lines().toList());
    }

    @Test
    void aNeighbourThatComesAfterTheFirstLookIsSeen() throws Exception {
        Backup his = forged("CREATE TABLE t (x INT);");
        List<String> all = maria("", "SHOW DATABASES").lines().toList();
        client.program(
                "race/mariadb",
                "sed 's/CREATE DATABASE .holdfast_new/CREATE DATABASE latecomer; &/' | /usr/bin/mariadb \"$@\"");
        client.sh("(cat agent/databases/mariadb.conf; echo programs = $PWD/race) > agent/databases/mariadb@race.conf");

        assertThat(failed(client.restore(
                        his,
                        "mariadb://raced?server:race",
                        order -> order.setElsewhere(true).setTrusted(true).addAllOwnSource(all))))
                .contains("other databases (latecomer)");
        assertNothingIsLeft();
    }

    @Test
    void aQuotedPasswordIsReadAsInMyCnf() throws Exception {
        maria("", "CREATE DATABASE club; CREATE USER dumper@localhost; GRANT ALL ON *.* TO dumper@localhost");
        client.sh("""
                umask 077; cat agent/databases/mariadb.conf - >agent/databases/mariadb@club.conf <<'END'
                [client]
                ; for backups
                user = dumper
                logs = no
                password = "a #\\sb" # ours
                END
                """);
        maria("", "ALTER USER dumper@localhost IDENTIFIED BY 'a # b'");
        client.backup("mariadb://club?server:club").complete();

        client.sh("echo '[mysqld]' >>agent/databases/mariadb@club.conf");
        assertThat(failed(client.backup("mariadb://club?server:club").run())).contains("[mysqld]");
    }
}
