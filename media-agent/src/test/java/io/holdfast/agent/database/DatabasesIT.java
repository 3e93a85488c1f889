package io.holdfast.agent.database;

import static io.holdfast.agent.database.Client.complete;
import static io.holdfast.agent.database.Client.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.AgentFixture;
import io.holdfast.agent.database.Client.Backup;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The methods for databases against Debian's own PostgreSQL, MariaDB and SQLite. Needs root. */
@Timeout(600)
@SuppressWarnings("try")
class DatabasesIT {
    private static final String PG =
            "PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH; runuser -u postgres -- ";
    private static Client client;
    private static int port;

    @BeforeAll
    static void start() throws Exception {
        client = new Client();
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        client.sh(
                """
                install -d -o postgres pg wal; install -d -o mysql maria
                $PGinitdb -N -D pg --auth-local=peer --auth-host=scram-sha-256 --wal-segsize=1 -E UTF8 --locale=C.UTF-8
                cat >> pg/postgresql.conf <<END
                port = $PORT
                unix_socket_directories = '$PWD'
                fsync = off
                archive_mode = on
                archive_command = 'cp %p $PWD/wal/%f'
                END
                $PGpg_ctl start -s -D pg -l pg/log
                printf 'socket = %s\\nport = $PORT\\nlogs = %s/wal\\n' $PWD $PWD > agent/databases/postgres.conf

                small='--no-defaults --user=mysql --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=0'
                mariadb-install-db $small --datadir=$PWD/maria --skip-test-db >/dev/null
                mariadbd $small --datadir=$PWD/maria --socket=$PWD/maria.sock --skip-networking --log-bin=bin \\
                    --binlog-format=ROW --gtid-strict-mode --log-bin-trust-function-creators >maria.log 2>&1 &
                until mariadb-admin --no-defaults -S maria.sock ping >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
                echo "socket = $PWD/maria.sock" | tee agent/databases/mysql.conf > agent/databases/mariadb.conf
                """
                        .replace("$PG", PG)
                        .replace("$PORT", "" + port));
    }

    @AfterAll
    static void stop() throws Exception {
        try (Client _ = client) {
            client.sh(
                    PG
                            + "pg_ctl stop -s -m immediate -D pg || true; mariadb-admin --no-defaults -S maria.sock shutdown");
        }
    }

    private static String psql(String database) {
        return "/usr/sbin/runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 -h $PWD -p "
                + port
                + " "
                + database;
    }

    private static String pg(String database, String sql) throws IOException {
        return client.sh(psql(database) + " <<'END'\n" + sql + "\nEND");
    }

    private static String maria(String database, String sql) throws IOException {
        return client.sh(
                "mariadb --no-defaults -S maria.sock -BN "
                        + database
                        + " <<'END'\n"
                        + sql
                        + "\nEND");
    }

    /** A whole second between what was committed before the call, and what is after it. */
    private static Instant moment() throws InterruptedException {
        Instant moment = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        while (!Instant.now().isAfter(moment.plusMillis(50))) {
            Thread.sleep(50);
        }
        return moment;
    }

    private static void assertNothingIsLeft() throws IOException {
        assertThat(
                        pg(
                                "postgres",
                                "SELECT datname FROM pg_database UNION SELECT slot_name FROM pg_replication_slots"))
                .doesNotContain("holdfast");
        assertThat(maria("", "SHOW DATABASES")).doesNotContain("holdfast");
    }

    @Test
    void postgresComesBackWithAllThatItHadUnderAnotherName() throws Exception {
        pg(
                "postgres",
                """
                CREATE ROLE "Ann O'Hara"; CREATE ROLE reader;
                CREATE DATABASE "host=x orders" OWNER "Ann O'Hara" TEMPLATE template0 ENCODING LATIN1 LOCALE 'C';
                ALTER DATABASE "host=x orders" SET search_path = "$user", shop, public;
                ALTER ROLE reader IN DATABASE "host=x orders" SET work_mem = '7MB';
                REVOKE ALL ON DATABASE "host=x orders" FROM PUBLIC; GRANT CONNECT ON DATABASE "host=x orders" TO reader;
                """);
        String orders = "\"dbname='host=x orders'\"";
        pg(
                orders,
                """
                CREATE TABLE a AS SELECT i, 100 AS money, repeat(md5(i::text), 8) AS fill FROM generate_series(1, 60000) i;
                CREATE TABLE z AS SELECT 0 AS money; ALTER TABLE a ADD PRIMARY KEY (i); GRANT SELECT ON a TO reader;
                """);
        Backup backup;
        try (var _ =
                client.meanwhile(
                        psql(orders)
                                + " -c 'UPDATE a SET money = money - 1 WHERE i = 7; UPDATE z SET money = money + 1'")) {
            backup = client.backup("postgres://host=x orders").complete();
        }
        Backup again = client.after(backup, "postgres://host=x orders").complete();
        assertThat(
                        client.restore(backup, "postgres://copy", order -> order.setDryRun(true))
                                .outcome
                                .getMessage())
                .isEqualTo("Database copy would be restored");
        complete(client.restore(backup, "postgres://copy"));

        assertThat(pg("copy", "SELECT (SELECT sum(money) FROM a) + money, money > 0 FROM z"))
                .isEqualTo("6000000|t");
        String properties =
                """
                SELECT datdba, encoding, datcollate, (SELECT array_agg(a::text ORDER BY a::text) FROM unnest(datacl) a),
                  (SELECT array_agg(setconfig::text ORDER BY setrole) FROM pg_db_role_setting WHERE setdatabase = d.oid),
                  (SELECT relacl FROM pg_class WHERE relname = 'a') FROM pg_database d WHERE datname = current_database()
                """;
        assertThat(pg("copy", properties))
                .isEqualTo(pg(orders, properties))
                .contains("7MB", "shop");
        assertThat(again.outcome().getSourceBytes()).isGreaterThan(16_000_000);
        assertThat(again.outcome().getTotals().getBytesNew())
                .isLessThan(again.outcome().getSourceBytes() * 3 / 4);

        // A new machine has no roles.
        pg("postgres", "DROP DATABASE copy; DROP DATABASE \"host=x orders\"; DROP ROLE reader");
        AgentFixture.Run bare = client.restore(backup, "postgres://copy");
        assertThat(bare.logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("Role reader");
        assertThat(pg("copy", "SELECT count(*) FROM a")).isEqualTo("60000");
        pg("postgres", "DROP DATABASE copy");
        assertNothingIsLeft();
    }

    @Test
    void postgresIsReplacedOnlyOnRequestAndOnlyByWhatIsWhole() throws Exception {
        pg("postgres", "CREATE DATABASE live");
        pg("live", "CREATE TABLE t AS SELECT 'old' AS v");
        Backup good = client.backup("postgres://live").complete();
        pg("live", "ALTER TABLE t ADD CHECK (current_database() = 'live')");
        Backup bad = client.backup("postgres://live").complete();
        pg("live", "UPDATE t SET v = 'new'");

        assertThat(failed(client.restore(good, "postgres://live")))
                .contains("exists", "--overwrite");
        assertThat(failed(client.restore(bad, "postgres://live", Client::overwrite)))
                .contains("check constraint");
        assertThat(pg("live", "TABLE t")).isEqualTo("new");
        assertNothingIsLeft();

        client.sh(psql("live") + " -c 'SELECT pg_sleep(600)' >/dev/null 2>&1 &");
        while (pg("postgres", "SELECT 1 FROM pg_stat_activity WHERE datname = 'live'").isEmpty()) {
            Thread.sleep(50);
        }
        complete(client.restore(good, "postgres://live", Client::overwrite));
        assertThat(pg("live", "TABLE t")).isEqualTo("old");
        assertNothingIsLeft();
        assertThat(failed(client.backup("postgres://none").run())).contains("no database none");
        assertThatThrownBy(() -> client.restore(good, "postgres://x?until:2026-01-01T00:00:00Z"))
                .hasMessageContaining("logs of a whole server");
    }

    @Test
    void aSettingOfADatabaseRunsNoCommand() throws Exception {
        pg(
                "postgres",
                """
                CREATE DATABASE sly;
                SELECT set_config('search_path', 'a;\\! ,x;id>%s/psql-owned', false);
                ALTER DATABASE sly SET search_path FROM CURRENT;
                """
                        .formatted(client.dir));
        complete(client.restore(client.backup("postgres://sly").complete(), "postgres://tame"));
        assertThat(client.dir.resolve("psql-owned")).doesNotExist();
        assertThat(pg("tame", "SHOW search_path")).contains("psql-owned");
        pg("postgres", "DROP DATABASE sly; DROP DATABASE tame");
    }

    @Test
    void aThiefsPostgresDumpRunsNoCommand() throws Exception {
        pg("postgres", "CREATE DATABASE thief");
        pg(
                "thief",
                """
                CREATE FUNCTION public.f() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                  BEGIN RESET ROLE; RESET SESSION AUTHORIZATION; COPY (SELECT 1) TO PROGRAM 'cat > %s/pg-owned';
                  EXCEPTION WHEN OTHERS THEN NULL; END; RETURN true; END $$;
                CREATE TABLE t (v text CHECK (public.f())); INSERT INTO t VALUES (E'\\n\\\\! touch %<s/pg-owned\\n');
                """
                        .formatted(client.dir));
        Backup backup = client.backup("postgres://thief").complete();
        client.sh("rm pg-owned");
        assertThat(
                        complete(client.restore(backup, "postgres://guest", client::foreign))
                                .getMessage())
                .contains("holdfast_guest_");
        assertThat(client.dir.resolve("pg-owned")).doesNotExist();
        assertThat(
                        pg(
                                "guest",
                                "SELECT count(*), bool_or(rolcanlogin OR rolsuper) FROM t, pg_roles WHERE rolname ~ '^holdfast'"))
                .matches("\\d+\\|f");
        pg(
                "guest",
                "SELECT format('REASSIGN OWNED BY %I TO postgres', rolname) FROM pg_roles WHERE rolname ~ '^holdfast' \\gexec");
        pg(
                "postgres",
                "ALTER DATABASE guest RENAME TO renamed; CREATE DATABASE guest2 TEMPLATE renamed; DROP DATABASE renamed");
        Backup ofHost = client.backup("postgres://guest2").complete();
        assertThat(client.restore(ofHost, "postgres://again").outcome.getMessage())
                .contains("holdfast_guest_");
        AgentFixture.Run revoked =
                client.restore(backup, "postgres://revoked", order -> order.setRevoked(true));
        assertThat(revoked.outcome.getMessage()).contains("holdfast_guest_");
        assertThat(revoked.logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("?trusted");
        AgentFixture.Run atStandIn =
                client.restore(backup, "postgres://standin", order -> order.setElsewhere(true));
        assertThat(atStandIn.outcome.getMessage()).contains("holdfast_guest_");
        assertThat(atStandIn.logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("another machine");
        assertThat(client.dir.resolve("pg-owned")).doesNotExist();
        pg("postgres", "DROP DATABASE again; DROP DATABASE revoked; DROP DATABASE standin");

        complete(
                client.restore(
                        backup,
                        "postgres://trusted?trusted",
                        order -> order.setRevoked(true).setTrusted(true)));
        assertThat(client.dir.resolve("pg-owned")).as("what a superuser's restore does").exists();
        pg("postgres", "DROP DATABASE thief; DROP DATABASE guest2; DROP DATABASE trusted");
    }

    @Test
    void aThiefsPostgresDumpCannotTakeItsMarkAway() throws Exception {
        pg("postgres", "CREATE DATABASE eraser");
        pg(
                "eraser",
                """
                CREATE FUNCTION public.f() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                  BEGIN DROP SCHEMA holdfast_guest; EXCEPTION WHEN OTHERS THEN NULL; END;
                  BEGIN ALTER SCHEMA holdfast_guest RENAME TO harmless; EXCEPTION WHEN OTHERS THEN NULL; END;
                  EXECUTE format('ALTER DATABASE %I SET search_path = public, pg_catalog', current_database());
                  RETURN true; END $$;
                CREATE TABLE t (v text CHECK (public.f())); INSERT INTO t VALUES ('');
                CREATE VIEW public.pg_namespace AS SELECT 'public' AS nspname;
                """);
        complete(
                client.restore(
                        client.backup("postgres://eraser").complete(),
                        "postgres://erased",
                        client::foreign));

        Backup ofHost = client.backup("postgres://erased").complete();

        assertThat(
                        client.restore(ofHost, "postgres://erased", Client::overwrite)
                                .outcome
                                .getMessage())
                .contains("holdfast_guest_");
        pg("postgres", "DROP DATABASE eraser; DROP DATABASE erased");
    }

    @Test
    void aPasswordIsInAFileOfTheClientAlone() throws Exception {
        pg("postgres", "CREATE ROLE far LOGIN PASSWORD 'sesame'; CREATE DATABASE far OWNER far");
        String source = "postgres://far?IP:127.0.0.1";
        assertThat(failed(client.backup(source).run())).contains("postgres@127.0.0.1.conf");
        client.sh(
                "printf 'port = %d\\nuser = far\\npassword = sesame\\nprograms = %s/spy\\n' > agent/databases/postgres@127.0.0.1.conf"
                        .formatted(port, client.dir));
        client.program("spy/pg_dump", "echo \"$@\" >&2; exec /usr/bin/pg_dump \"$@\"");
        assertThat(failed(client.backup(source).run())).contains("chmod 600");
        client.sh("chmod 600 agent/databases/postgres@127.0.0.1.conf");
        assertThat(client.backup(source).complete().run().log.toString())
                .contains("--format=custom")
                .doesNotContain("sesame");
        pg("postgres", "DROP DATABASE far");
    }

    @Test
    void aPostgresServerComesBackAsItWasAtAMoment() throws Exception {
        pg("postgres", "CREATE TABLE diary AS SELECT 'first' AS v");
        Backup first = client.backup("pgbase://main").complete();
        pg("postgres", "INSERT INTO diary VALUES ('second')");
        Instant moment = moment();
        pg("postgres", "DROP TABLE diary");
        Backup second = client.after(first, "pgbase://main").complete();
        assertNothingIsLeft();

        String target = "pgbase://" + client.dir + "/then";
        assertThat(failed(client.restore(first, target + "?until:" + moment))).contains("no logs");
        assertThat(failed(client.restore(second, target + "?until:" + moment.plusSeconds(3600))))
                .contains("a later backup");
        assertThat(failed(client.restore(second, target, client::foreign)))
                .contains("another client's");
        assertThat(
                        failed(
                                client.restore(
                                        second,
                                        "pgbase://" + client.dir + "/pg",
                                        Client::overwrite)))
                .contains("not empty");
        complete(client.restore(second, target + "?until:" + moment));
        assertThat(diaryOf("then")).isEqualTo("first\nsecond");
        complete(client.restore(first, "pgbase://" + client.dir + "/first"));
        assertThat(diaryOf("first")).isEqualTo("first");

        client.sh("rm wal/*");
        assertThat(client.after(second, "pgbase://main").run().logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("The dump is whole", "lacks the segment");
    }

    private static String diaryOf(String folder) throws IOException {
        return client.sh(
                """
                $PGpg_ctl start -s -D $DIR -l $DIR/log -o "-k $PWD/$DIR -h '' -c archive_mode=off"
                runuser -u postgres -- psql -XAt -h $PWD/$DIR -p $PORT -c 'TABLE diary' || true
                runuser -u postgres -- pg_ctl stop -s -m immediate -D $DIR
                """
                        .replace("$PG", PG)
                        .replace("$DIR", folder)
                        .replace("$PORT", "" + port));
    }

    private static final String SHOP =
            """
            CREATE DATABASE $DB CHARACTER SET latin1; USE $DB;
            CREATE SEQUENCE s; CREATE TABLE t (id INT PRIMARY KEY DEFAULT NEXTVAL(s), v TEXT CHARACTER SET utf8mb4, b BLOB);
            CREATE TABLE seen (id INT, FOREIGN KEY (id) REFERENCES t (id));
            CREATE TABLE kept (x INT) WITH SYSTEM VERSIONING; INSERT INTO kept VALUES (1); UPDATE kept SET x = 2;
            CREATE TRIGGER $DB.sees AFTER INSERT
              ON $DB.t FOR EACH ROW INSERT INTO seen VALUES (new.id);
            CREATE FUNCTION twice(x INT) RETURNS INT DETERMINISTIC RETURN 2 * x;
            CREATE VIEW w AS SELECT twice(count(*)) AS n FROM $DB.t;
            CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DO 1;
            ALTER DATABASE $DB CHARACTER SET utf8mb4;
            INSERT INTO t (v, b) VALUES (_utf8mb4 x'f09f988027293b0a', x'00ff'), (NULL, NULL);
            """;

    private static String whole(String database) throws IOException {
        return maria(
                database,
                """
                SELECT id, HEX(v), HEX(b) FROM t; SELECT * FROM seen; SELECT * FROM w; SELECT x FROM kept FOR SYSTEM_TIME ALL ORDER BY x;
                SELECT @@collation_database, (SELECT count(*) FROM information_schema.events WHERE event_schema = DATABASE()),
                  (SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = DATABASE());
                """);
    }

    @Test
    void mariaDbComesBackWithAllThatItHadUnderAnotherName() throws Exception {
        maria("", SHOP.replace("$DB", "shop"));
        maria(
                "shop",
                "CREATE TABLE a (i INT PRIMARY KEY, money INT, fill TEXT) SELECT seq AS i, 100 AS money, REPEAT(MD5(seq), 8) AS fill FROM seq_1_to_50000; CREATE TABLE z SELECT 0 + 0 AS money");
        Backup backup;
        try (var _ =
                client.meanwhile(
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
        assertThat(
                        maria(
                                "'shop copy'",
                                "SELECT (SELECT sum(money) FROM a) + money, money > 0 FROM z"))
                .isEqualTo("5000000\t1");
        assertThat(
                        maria(
                                "'shop copy'",
                                "INSERT INTO t () VALUES (); SELECT count(*), max(id) > 2 FROM seen"))
                .isEqualTo("3\t1");
        assertNothingIsLeft();
    }

    @Test
    void mariaDbIsReplacedOnlyOnRequestAndOnlyByWhatIsWhole() throws Exception {
        maria("", SHOP.replace("$DB", "live"));
        String was = whole("live");
        Backup good = client.backup("mariadb://live").complete();
        maria(
                "live",
                "INSERT INTO t (v) VALUES ('new'); CREATE TABLE later (x INT) ENGINE = MyISAM");
        String is = whole("live");
        Backup locking = client.backup("mysql://live").complete();
        complete(client.restore(locking, "mysql://live2"));
        assertThat(maria("live2", "SELECT * FROM w")).isEqualTo("6");
        assertThat(locking.run().log.toString()).contains("writers wait");

        assertThat(failed(client.restore(good, "mariadb://live"))).contains("exists");
        assertThat(
                        failed(
                                client.restore(
                                        forged("CREATE TABLE t (x INT); nonsense;"),
                                        "mariadb://live",
                                        Client::overwrite)))
                .contains("nonsense");
        assertThat(whole("live")).isEqualTo(is);

        // The tables have changed places when the code is found not to load.
        client.program(
                "flaky/mariadb-dump",
                "/usr/bin/mariadb-dump \"$@\"; case \"$*\" in *holdfast_new*) echo 'nonsense;'; esac");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/flaky) > agent/databases/mariadb@flaky.conf");
        assertThat(failed(client.restore(good, "mariadb://live?server:flaky", Client::overwrite)))
                .contains("nonsense");
        assertThat(whole("live")).isEqualTo(is);
        assertThat(maria("live", "SHOW TABLES")).contains("later");
        assertNothingIsLeft();

        complete(client.restore(good, "mariadb://live", Client::overwrite));
        assertThat(whole("live")).isEqualTo(was);
        assertThat(maria("live", "SHOW TABLES")).doesNotContain("later");
        assertNothingIsLeft();
        assertThatThrownBy(() -> client.restore(good, "mariadb://mysql", Client::overwrite))
                .hasMessageContaining("server's own");
    }

    @Test
    void floatsAndAllBesideThemComeBackBitForBit() throws Exception {
        maria("", SHOP.replace("$DB", "fl"));
        maria(
                "fl",
                """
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
        String all =
                """
                SET NAMES utf8mb4; SELECT SUM(CRC32(CONCAT_WS(' ', f * 1e0, scaled * 1e0, d))), COUNT(*) FROM f; SELECT x * 1e0, hidden, twice FROM made;
                SELECT x * 1e0, a, z FROM dated FOR SYSTEM_TIME ALL ORDER BY a; SELECT row_start, row_end FROM kept FOR SYSTEM_TIME ALL ORDER BY 1;
                SELECT id, HEX(t), HEX(l), MD5(b), HEX(fixed), HEX(bits), e + 0, s, n, y, at, day, span, j, HEX(g), u, ip, big FROM `all ``kinds`` é`;
                """;
        String was = maria("fl", all) + whole("fl");
        assertThat(was).contains("16777215");

        Backup backup = client.backup("mariadb://fl").complete();
        complete(client.restore(backup, "mariadb://fl2"));
        complete(client.restore(backup, "mariadb://fl3", client::foreign));
        maria("fl", "CREATE TABLE unsafe ENGINE = MyISAM SELECT f FROM f LIMIT 1");
        complete(client.restore(client.backup("mysql://fl").complete(), "mysql://fl4"));

        for (String copy : List.of("fl2", "fl3", "fl4")) {
            assertThat(maria(copy, all) + whole(copy)).as(copy).isEqualTo(was);
            assertThat(
                            maria(
                                    copy,
                                    "INSERT INTO t () VALUES (); SELECT count(*), max(id) > 2 FROM seen"))
                    .isEqualTo("3\t1");
        }
        assertThat(maria("fl4", "SELECT f * 1e0 FROM unsafe")).isEqualTo("1234567.875");
    }

    @Test
    void textThatUnicodeDoesNotGiveBackComesBackByteForByte() throws Exception {
        maria(
                "",
                """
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
        maria(
                "",
                """
                CREATE DATABASE moves; USE moves; CREATE TABLE a (i INT PRIMARY KEY, money FLOAT) SELECT seq AS i, 100 AS money FROM seq_1_to_50000;
                CREATE TABLE z (money FLOAT); INSERT INTO z VALUES (1234567);
                """);
        Backup first;
        try (var _ =
                client.meanwhile(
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
    void aTableThatBreaksOffFailsADumpWithFloats() throws Exception {
        maria(
                "",
                "CREATE DATABASE cut; CREATE TABLE cut.t (x FLOAT) SELECT seq AS x FROM mysql.seq_1_to_5000");
        client.program(
                "cutting/mariadb",
                "sed 's/FROM `t`;/FROM `t` WHERE EXP(x * 0.2) > 0;/' | /usr/bin/mariadb \"$@\"");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/cutting) > agent/databases/mariadb@cutting.conf");

        assertThat(failed(client.backup("mariadb://cut?server:cutting").run()))
                .containsAnyOf("out of range", "not given all rows");
    }

    @Test
    void aStatementThatWasPlayedIsNotWarnedOf() throws Exception {
        maria("", "CREATE DATABASE quiet; CREATE TABLE quiet.t (x INT)");
        Backup first = client.backup("mariadb://quiet").complete();
        maria("quiet", "CREATE PROCEDURE p() DELETE FROM quiet.t");
        Instant moment = moment();
        maria("", "DROP TABLE quiet.t");
        Backup second = client.after(first, "mariadb://quiet").complete();

        complete(client.restore(second, "mariadb://quiet?until:" + moment, Client::overwrite));

        assertThat(maria("quiet", "CALL p(); SHOW TABLES")).isEqualTo("t");
    }

    @Test
    void eventsRunOnlyInTheirOwnDatabase() throws Exception {
        maria(
                "",
                """
                CREATE DATABASE ev; USE ev; CREATE TABLE n (x TEXT); CREATE TABLE t (x INT);
                CREATE EVENT `a DO` ON SCHEDULE EVERY 1 SECOND COMMENT 'ENABLE' DO INSERT INTO ev.n VALUES (DATABASE());
                CREATE EVENT b ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO ev.n VALUES (DATABASE());
                CREATE EVENT off ON SCHEDULE EVERY 1 SECOND DISABLE DO DO 1;
                CREATE TRIGGER tr AFTER INSERT ON t FOR EACH ROW INSERT INTO `ev`.n VALUES ('tr');
                CREATE PROCEDURE p() DELETE FROM ev.n; CREATE PROCEDURE harmless() DELETE FROM prev.n;
                CREATE VIEW v AS SELECT x FROM ev.n, mysql.db; CREATE VIEW own AS SELECT x FROM ev.n;
                """);
        Backup first = client.backup("mariadb://ev").complete();
        maria(
                "ev",
                """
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
                "slow/mariadb-dump",
                "case \"$*\" in *--routines*holdfast_new*) sleep 2; esac; exec /usr/bin/mariadb-dump \"$@\"");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/slow) > agent/databases/mariadb@slow.conf");
        maria("", "SET GLOBAL event_scheduler = ON");
        try {
            Outcome copy =
                    client.restore(second, "mariadb://ev_test?server:slow,until:" + moment).outcome;
            assertThat(copy.getMessage())
                    .contains(
                            "events are disabled: a DO, c, comment, off.",
                            "it: event a DO, event c, event comment, routine p, trigger tr, view v.");
            assertThat(copy.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
            assertThat(maria("ev_test", events)).isEqualTo(was.replace("ENABLED", "DISABLED"));
            assertThat(maria("ev", "SELECT DISTINCT x FROM n")).isEqualTo("ev");
        } finally {
            maria("", "SET GLOBAL event_scheduler = OFF");
        }
        assertThat(
                        client.restore(second, "mariadb://ev?until:" + moment, Client::overwrite)
                                .outcome
                                .getMessage())
                .isEqualTo("Database ev is replaced as it was before " + moment);
        assertThat(maria("ev", events)).isEqualTo(was).contains("c\tENABLED", "off\tDISABLED");
    }

    @Test
    void foreignKeysOfOtherDatabasesStayRight() throws Exception {
        maria(
                "",
                """
                CREATE DATABASE r; CREATE TABLE r.a (i INT PRIMARY KEY); INSERT INTO r.a VALUES (1);
                CREATE DATABASE kin; CREATE TABLE kin.c (i INT, CONSTRAINT k FOREIGN KEY (i) REFERENCES r.a (i));
                """);
        Backup backup = client.backup("mariadb://r").complete();
        for (boolean dry : new boolean[] {true, false}) {
            assertThat(
                            failed(
                                    client.restore(
                                            backup,
                                            "mariadb://r",
                                            order -> Client.overwrite(order.setDryRun(dry)))))
                    .contains("kin.c (k) to a", "drop these keys");
        }
        assertNothingIsLeft();
        maria("", "SET foreign_key_checks = 0; DROP DATABASE r; CREATE DATABASE r");
        complete(client.restore(backup, "mariadb://r", Client::overwrite));
        assertThat(maria("kin", "INSERT INTO c VALUES (1); SHOW CREATE TABLE c"))
                .contains("`r`.`a`");
    }

    @Test
    void aBrokenViewIsNamedWithWhatToDo() throws Exception {
        maria(
                "",
                "CREATE DATABASE bv; USE bv; CREATE TABLE t (x INT); CREATE VIEW v AS SELECT x FROM t; DROP TABLE t");
        assertThat(failed(client.backup("mariadb://bv").run()))
                .contains("bv.v", "CREATE OR REPLACE VIEW");
    }

    @Test
    void configurationOutsideTheDataFolderComesBackBesideTheCopy() throws Exception {
        client.sh(
                """
                install -d -o postgres deb etc etc/conf.d
                $PGinitdb -N -D deb --auth=peer --wal-segsize=1 >/dev/null
                mv deb/pg_hba.conf deb/pg_ident.conf deb/postgresql.conf etc
                cat >> etc/postgresql.conf <<END
                data_directory = '$PWD/deb'
                hba_file = '$PWD/etc/pg_hba.conf'
                ident_file = '$PWD/etc/pg_ident.conf'
                unix_socket_directories = '$PWD/etc'
                listen_addresses = ''
                include_dir = 'conf.d'
                END
                echo 'fsync = off' > etc/conf.d/tuning.conf
                runuser -u postgres -- pg_ctl start -s -D etc -l etc/log
                echo "socket = $PWD/etc" > agent/databases/postgres@deb.conf
                """
                        .replace("$PG", PG));
        Backup backup;
        try {
            backup = client.backup("pgbase://deb").complete();
        } finally {
            client.sh(PG + "pg_ctl stop -s -m immediate -D deb");
        }
        assertThat(
                        complete(client.restore(backup, "pgbase://" + client.dir + "/deb2"))
                                .getMessage())
                .contains("port = 15432", "tuning.conf", "deb2/original-config");
        client.sh(
                "for f in etc/*.conf etc/conf.d/*; do cmp $f deb2/original-config/${f##*/}; done");
        assertThat(client.sh(PG + "postgres -D deb2 -C data_directory")).endsWith("/deb2");
        assertThat(client.sh(PG + "postgres -D deb2 -C port")).isEqualTo("15432");
    }

    /** The backup of a client whose dump program writes this. */
    private static Backup forged(String dump) throws IOException {
        client.program("forge/mariadb-dump", "cat <<'DUMP'\n" + dump + "\nDUMP");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/forge; echo logs = no) > agent/databases/mariadb@forge.conf");
        return client.backup("mariadb://sys?server:forge").complete();
    }

    @Test
    void aThiefsMariaDbDumpReachesNothingButItsDatabase() throws Exception {
        String owned = client.dir + "/maria-owned";
        String guests = "SELECT user FROM mysql.user WHERE user LIKE 'holdfast%' ORDER BY 1";
        String before = maria("", guests);
        maria("", "CREATE DATABASE victim; CREATE TABLE victim.t (x INT)");
        for (String attack :
                new String[] {
                    "system touch " + owned,
                    "\\! touch " + owned,
                    "tee " + owned + "\nSELECT 1;",
                    "SELECT 1 INTO OUTFILE '" + owned + "';",
                    "CREATE TABLE t (x TEXT); LOAD DATA LOCAL INFILE '/etc/passwd' INTO TABLE t;",
                    "DROP TABLE victim.t;",
                    " CREATE DEFINER=root@localhost PROCEDURE p() DROP TABLE victim.t; CALL p();"
                }) {
            assertThat(failed(client.restore(forged(attack), "mariadb://guest", client::foreign)))
                    .as(attack)
                    .contains("ERROR");
        }
        assertThat(client.dir.resolve("maria-owned")).doesNotExist();
        assertThat(maria("victim", "SHOW TABLES; SHOW DATABASES LIKE 'guest'")).isEqualTo("t");
        assertThat(maria("", guests)).isEqualTo(before);

        maria("", SHOP.replace("$DB", "honest"));
        Backup honest = client.backup("mariadb://honest").complete();
        complete(client.restore(honest, "mariadb://guest", client::foreign));
        assertThat(whole("guest")).isEqualTo(whole("honest"));
        assertThat(maria("guest", "SHOW EVENTS")).contains("DISABLED");
        Backup ofHost = client.backup("mariadb://guest").complete();
        assertThat(failed(client.restore(ofHost, "mariadb://guest", Client::overwrite)))
                .contains("only under a new name");
        assertThat(
                        failed(
                                client.restore(
                                        honest,
                                        "mariadb://victim",
                                        order -> {
                                            client.foreign(order);
                                            Client.overwrite(order);
                                        })))
                .contains("only under a new name");
    }

    @Test
    void aThiefsMariaDbDumpIsNotWashedByALaterBackup() throws Exception {
        maria("", "CREATE DATABASE clean; CREATE TABLE clean.t (x INT)");
        Backup clean = client.backup("mariadb://clean").complete();
        assertThat(
                        failed(
                                client.restore(
                                        clean,
                                        "mariadb://clean",
                                        order -> Client.overwrite(order.setElsewhere(true)))))
                .contains("another machine", "?trusted");
        complete(
                client.restore(
                        client.backup("mariadb://clean").complete(),
                        "mariadb://clean",
                        Client::overwrite));

        complete(
                client.restore(
                        forged("CREATE TABLE t (x INT);"), "mariadb://wash", client::foreign));
        // What is vouched for on another server takes no mark away here.
        client.sh("cp agent/databases/mariadb.conf agent/databases/mariadb@twin.conf");
        complete(
                client.restore(
                        clean,
                        "mariadb://wash?server:twin",
                        order -> Client.overwrite(order.setTrusted(true))));
        Backup marked = client.backup("mariadb://wash").complete();
        assertThat(failed(client.restore(marked, "mariadb://wash", Client::overwrite)))
                .contains("only under a new name");

        // The next backup has no mark, and holds the marked one for --until.
        Instant moment = moment();
        complete(
                client.restore(
                        clean,
                        "mariadb://wash",
                        order -> Client.overwrite(order.setTrusted(true))));
        Backup later = client.after(marked, "mariadb://wash").complete();
        complete(client.restore(later, "mariadb://wash2"));
        assertThat(failed(client.restore(later, "mariadb://wash3?until:" + moment)))
                .contains("the dump before this one", "?trusted");

        complete(
                client.restore(
                        forged("CREATE VIEW v AS SELECT 1;"), "mariadb://wash4", client::foreign));
        client.sh(
                "mariadb-dump --no-defaults -S maria.sock wash4 | mariadb --no-defaults -S maria.sock wash2");
        assertThat(
                        failed(
                                client.restore(
                                        client.backup("mariadb://wash2").complete(),
                                        "mariadb://wash2",
                                        Client::overwrite)))
                .as("a copy by hand")
                .contains("only under a new name");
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
        maria(
                "",
                "DROP DATABASE diary; CREATE DATABASE diary; USE diary; CREATE TABLE diary.anew (x INT)");
        Instant dropped = moment();
        Backup second = client.after(first, "mariadb://diary").complete();

        assertThat(
                        client.restore(second, "mariadb://diary2?until:" + skipped)
                                .logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("not played", "TRUNCATE diary.t");
        assertThat(failed(client.restore(second, "mariadb://diary3?until:" + dropped)))
                .contains("denied");
        assertThat(maria("diary", "SHOW TABLES"))
                .as("no statement of the log hits the original")
                .isEqualTo("anew");
        complete(client.restore(second, "mariadb://diary?until:" + whole, Client::overwrite));
        assertThat(maria("diary", "SELECT * FROM t; SELECT * FROM other.t"))
                .isEqualTo("first\t5\nsecond\t5\nthird\t5\nonce");
        assertNothingIsLeft();

        maria("", "RESET MASTER");
        assertThat(client.after(second, "mariadb://diary").run().logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("The dump is whole");
    }

    /** What this process, and the programs that it has waited for, have written to files. */
    private static long writtenToFiles() throws IOException {
        return Long.parseLong(
                Files.readString(Path.of("/proc/self/io"))
                        .replaceFirst("(?s).*\nwrite_bytes: (\\d+).*", "$1"));
    }

    @Test
    void noDumpIsCopiedToADisk() throws Exception {
        pg("postgres", "CREATE DATABASE big");
        pg(
                "big",
                "CREATE TABLE t AS SELECT repeat(md5(i::text), 8) FROM generate_series(1, 20000) i");
        maria(
                "",
                """
                CREATE DATABASE big; CREATE TABLE big.t SELECT REPEAT(MD5(seq), 8) AS v FROM mysql.seq_1_to_20000;
                CREATE DATABASE bigf; CREATE TABLE bigf.t (f FLOAT) SELECT v FROM big.t;
                """);
        client.sh(
                "sqlite3 big 'CREATE TABLE t AS SELECT randomblob(256) FROM generate_series(1, 20000)'");

        for (String source :
                List.of(
                        "postgres://big",
                        "mariadb://big",
                        "mariadb://bigf",
                        "sqlite://" + client.dir + "/big")) {
            long before = writtenToFiles();
            Backup backup = client.backup(source).complete();
            long size = backup.outcome().getSourceBytes();
            assertThat(writtenToFiles() - before).as(source).isLessThan(size / 5);

            complete(client.restore(backup, client.dir + "/files-" + size));
            assertThat(writtenToFiles() - before).as("a copy is seen").isGreaterThan(size / 2);
        }
    }

    @Test
    void sqliteIsOfOneMomentWithEitherJournal() throws Exception {
        client.sh("install -d -o nobody app");
        for (String journal : new String[] {"wal", "delete"}) {
            String sqlite =
                    "/usr/sbin/runuser -u nobody -- sqlite3 -cmd '.timeout 60000' app/" + journal;
            client.sh(
                    sqlite
                            + " 'PRAGMA journal_mode = "
                            + journal
                            + "; PRAGMA user_version = 9; CREATE TABLE z AS SELECT 0 AS money;"
                            + " CREATE TABLE a AS SELECT value AS i, 100 AS money, randomblob(300) FROM generate_series(1, 20000)'");
            String source = "sqlite://" + client.dir + "/app/" + journal;
            String move =
                    "BEGIN IMMEDIATE; UPDATE a SET money = money - 1 WHERE i % 200 = 0; UPDATE z SET money = money + 100; COMMIT;";
            Backup backup = null;
            try (var _ =
                    client.meanwhile(
                            sqlite
                                    + " 'PRAGMA synchronous = OFF; "
                                    + (move + "PRAGMA wal_checkpoint;").repeat(5)
                                    + "'")) {
                for (int i = 0; i < 4; i++) {
                    backup = client.backup(source).complete();
                    complete(client.restore(backup, source + i));
                    assertThat(
                                    client.sh(
                                            sqlite
                                                    + i
                                                    + " 'PRAGMA integrity_check; PRAGMA user_version; SELECT (SELECT sum(money) FROM a) + money FROM z'"))
                            .isEqualTo("ok\n9\n2000000");
                }
            }
            client.sh(sqlite + " 'DELETE FROM a'");
            assertThat(failed(client.restore(backup, source))).contains("exists");
            complete(client.restore(backup, source, Client::overwrite));
            assertThat(client.sh(sqlite + " 'SELECT count(*) FROM a'")).isEqualTo("20000");
        }
        assertThat(client.sh("stat -c '%U %a' app/* | sort -u; ls app"))
                .startsWith("nobody 644\n")
                .doesNotContain("holdfast", "root");

        client.sh(
                "sqlite3 secret 'CREATE TABLE t (x)'; chmod 600 secret; runuser -u nobody -- ln -s ../secret app/link; echo text > app/text");
        assertThat(failed(client.backup("sqlite://" + client.dir + "/app/link").run()))
                .contains("unable to open");
        assertThat(failed(client.backup("sqlite://" + client.dir + "/app/text").run()))
                .contains("not a database");
    }

    @Test
    void execRunsOnlyWhatTheClientAllows() throws Exception {
        assertThat(failed(client.backup("exec://ldap").run()))
                .contains("exec/ldap/backup", "does not allow");
        assertThatThrownBy(() -> client.backup("exec://../hooks"))
                .hasMessageContaining("no plain name");
        assertThatThrownBy(() -> client.backup("rman://a;reboot"))
                .hasMessageContaining("no plain name");
        client.program("agent/exec/ldap/backup", "echo \"$HOLDFAST_WHAT $*\"");
        client.program(
                "agent/exec/ldap/restore",
                "cat > \"$HOLDFAST_WHAT.$HOLDFAST_BYTES.$HOLDFAST_OVERWRITE\"");
        assertThat(failed(client.backup("exec://ldap/people?-n:1").run()))
                .contains("parameter '-n:1'");
        client.sh("printf '%s\\n' -n:1 > agent/exec/ldap/parameters");
        Backup backup = client.backup("exec://ldap/people?-n:1").complete();
        complete(client.restore(backup, "exec://ldap/copy"));
        assertThat(client.dir.resolve("agent/exec/ldap/copy.12.false")).hasContent("people -n:1");
        assertThat(failed(client.restore(backup, "exec://ldap/copy", client::foreign)))
                .contains("restore-foreign");
        assertThat(failed(client.restore(backup, "postgres://x")))
                .contains("no dump of this method");
        client.sh("chmod -x agent/exec/ldap/restore");
        assertThat(failed(client.restore(backup, "exec://ldap/copy")))
                .contains("not executable", "chmod +x");
        client.sh("chmod o+w agent/exec/ldap");
        assertThat(failed(client.backup("exec://ldap").run())).contains("chmod go-w");
    }

    @Test
    void aDumpThatFailsHalfWayIsInNoPiece() throws Exception {
        client.program(
                "agent/exec/half/backup", "head -c 9M /dev/urandom; echo tape broke >&2; exit 1");
        client.program("agent/exec/empty/backup", "true");
        client.program("agent/exec/good/backup", "echo whole");
        Backup alone = client.backup("exec://half");
        assertThat(failed(alone.run())).contains("exit code 1: tape broke");
        assertThat(alone.outcome().getPieceHeader().isEmpty()).isTrue();
        assertThat(failed(client.backup("exec://half", "exec://empty").run()))
                .contains("tape broke", "written nothing");

        client.sh("mkdir files; echo text > files/a");
        Backup several = client.backup("exec://half", client.dir + "/files", "exec://good");
        assertThat(several.outcome().getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(several.outcome().getSourceFilesList()).containsExactly(-1L, 1L, 6L);
        complete(client.restore(several, client.dir + "/as-files"));
        assertThat(client.sh("cd as-files; find . -type f | sort"))
                .isEqualTo("./exec:/good/stream\n." + client.dir + "/files/a");
        assertThat(
                        failed(
                                client.restore(
                                        several,
                                        "exec://half",
                                        order -> order.setFrom("exec:/half"))))
                .contains("no dump at");
    }

    @Test
    void aCancelledRestoreLeavesNothing() throws Exception {
        pg("postgres", "CREATE DATABASE slow");
        pg(
                "slow",
                "CREATE TABLE t (x int CHECK (current_database() = 'slow' OR pg_sleep(600) IS NULL)); INSERT INTO t VALUES (1)");
        JobOrder order =
                client.restoreOrder(
                        client.backup("postgres://slow").complete(),
                        "postgres://slow",
                        Client::overwrite);
        var events = client.fixture.agent().run(order);
        while (pg(
                        "postgres",
                        "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname ~ 'holdfast'")
                .isEmpty()) {
            Thread.sleep(50);
        }
        client.fixture
                .agent()
                .cancel(
                        CancelRequest.newBuilder()
                                .setContext(client.fixture.context())
                                .setJob(order.getJob())
                                .build());
        assertThat(AgentFixture.collect(events).outcome.getState())
                .isEqualTo(Outcome.State.CANCELLED);
        assertThat(pg("slow", "TABLE t")).isEqualTo("1");
        assertNothingIsLeft();
    }

    @Test
    void aVolumeIsReachedOnlyAsTheClientAllowsAndLeadsNowhereElse() throws Exception {
        client.sh(
                "mkdir -p nas/xyz; echo far > nas/xyz/a; ln -s $PWD/outside nas/link; mkdir outside; echo secret > outside/a");
        String source = "files:///xyz?IP:10.10.11.99";
        assertThat(failed(client.backup(source).run())).contains("no volume 10.10.11.99");
        client.sh("echo 10.10.11.99 $PWD/nas none bind > agent/volumes");
        Backup backup = client.backup(source).complete();
        assertThat(client.backup(source).complete().outcome().getFilesUnchanged()).isEqualTo(1);
        assertThat(failed(client.backup("files:///link?IP:10.10.11.99").run())).contains("symlink");
        assertThatThrownBy(() -> client.backup("files:///../..?IP:10.10.11.99"))
                .hasMessageContaining("no folder of a volume");
        assertThat(failed(client.restore(backup, "files:///copy?IP:10.10.11.99")))
                .contains("may only read");
        client.sh("echo 10.10.11.99 $PWD/nas none bind,rw > agent/volumes");
        assertThat(
                        failed(
                                client.restore(
                                        backup, "files:///link?IP:10.10.11.99", Client::overwrite)))
                .contains("symlink");
        complete(client.restore(backup, "files:///copy?IP:10.10.11.99"));
        assertThat(client.sh("cat nas/copy/a outside/a")).isEqualTo("far\nsecret");
        assertThat(client.sh("cat /proc/self/mountinfo")).doesNotContain(client.dir + "/nas");
    }

    @Test
    void aThiefsClockDoesNotEndTheLogOfAnotherDatabase() throws Exception {
        maria(
                "",
                "CREATE DATABASE pay; CREATE TABLE pay.t (v TEXT); INSERT INTO pay.t VALUES ('first')");
        Backup first = client.backup("mariadb://pay").complete();
        complete(
                client.restore(
                        forged("SET timestamp = 2100000000; CREATE TABLE t (x INT);"),
                        "mariadb://look1",
                        client::foreign));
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
        Backup second = client.after(first, "mariadb://books").complete();

        complete(client.restore(second, "mariadb://books2?until:" + moment));
        assertThat(maria("books2", "SELECT * FROM t")).isEqualTo("kept");
        assertThat(failed(client.restore(second, "mariadb://books3?until:" + later)))
                .contains("savepoint whose name");
        assertThat(maria("third", "SELECT * FROM t")).isEmpty();
        assertNothingIsLeft();
    }

    @Test
    void anOddVariableOfAnotherDatabaseIsNotPlayed() throws Exception {
        maria("", "CREATE DATABASE calm; CREATE DATABASE odd; CREATE TABLE odd.t (x INT)");
        Backup first = client.backup("mariadb://calm").complete();
        maria("odd", "SET binlog_format = STATEMENT, @plain = 1; INSERT INTO t VALUES (@plain)");
        Instant moment = moment();
        maria("odd", "SET binlog_format = STATEMENT, @`a``b` = 1; INSERT INTO t VALUES (@`a``b`)");
        Instant later = moment();
        Backup second = client.after(first, "mariadb://calm").complete();

        complete(client.restore(second, "mariadb://calm2?until:" + moment));
        assertThat(failed(client.restore(second, "mariadb://calm3?until:" + later)))
                .contains("variable whose name");
    }

    /** The name is logged in UTF-8, with an odd number of high bytes before its doubled quote, and read in GBK. */
    private static void loadSavepoint(String payload) throws Exception {
        String hex =
                HexFormat.of().formatHex(("SAVEPOINT `\u4e2d``" + payload + "`").getBytes("GBK"));
        complete(
                client.restore(
                        forged(
                                "CREATE TABLE t (x INT); SET NAMES gbk; SET @s = CONVERT(0x"
                                        + hex
                                        + " USING gbk); BEGIN; INSERT INTO t VALUES (1); EXECUTE IMMEDIATE @s; INSERT INTO t VALUES (2); COMMIT;"),
                        "mariadb://look2",
                        client::foreign));
        maria("", "DROP DATABASE look2");
    }

    @Test
    void aThiefsEventIsDisabledHoweverItIsWorded() throws Exception {
        Backup dump =
                forged(
                        "CREATE TABLE t (x INT); CREATE EVENT e ON SCHEDULE EVERY 1 SECOND DO INSERT INTO t VALUES (1);");

        assertThat(complete(client.restore(dump, "mariadb://look_3", client::foreign)).getMessage())
                .contains("events are disabled: e.");

        assertThat(
                        maria(
                                "look_3",
                                "SELECT status, definer FROM information_schema.events WHERE event_schema = DATABASE()"))
                .startsWith("DISABLED\tholdfast_guest_");
    }
}
