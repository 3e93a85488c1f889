package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Dumps and base backups of a real PostgreSQL. */
@SuppressWarnings("try")
class PostgresIT extends DatabaseServers {
    @BeforeAll
    static void start() throws IOException {
        startPostgres();
    }

    @Test
    void skipFailedRestoresAllButTheRowsOfAViewThatCannotBeRefreshed() throws Exception {
        pg("postgres", "CREATE DATABASE library");
        pg("library", """
                CREATE TABLE loans AS SELECT generate_series(1, 500) id;
                CREATE FUNCTION lent() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM loans';
                CREATE MATERIALIZED VIEW busy AS SELECT lent();
                """);
        Backup backup = client.backup("postgres://library").complete();

        assertThat(failed(client.restore(backup, "postgres://library2"))).contains("busy", "skip-failed");
        assertThat(client.restore(backup, "postgres://library2?skip-failed").logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("busy");

        assertThat(pg("library2", "REFRESH MATERIALIZED VIEW busy; TABLE busy")).isEqualTo("500");
    }

    @Test
    void postgresComesBackWithAllThatItHadUnderAnotherName() throws Exception {
        pg("postgres", """
                CREATE ROLE "Ann O'Hara"; CREATE ROLE reader;
                CREATE DATABASE "host=x orders" OWNER "Ann O'Hara" TEMPLATE template0 ENCODING LATIN1 LOCALE 'C';
                ALTER DATABASE "host=x orders" SET search_path = "$user", shop, public;
                ALTER ROLE reader IN DATABASE "host=x orders" SET work_mem = '7MB';
                REVOKE ALL ON DATABASE "host=x orders" FROM PUBLIC; GRANT CONNECT ON DATABASE "host=x orders" TO reader;
                """);
        String orders = "\"dbname='host=x orders'\"";
        pg(orders, """
                CREATE TABLE a AS SELECT i, 100 AS money, repeat(md5(i::text), 8) AS fill FROM generate_series(1, 60000) i;
                CREATE TABLE z AS SELECT 0 AS money; ALTER TABLE a ADD PRIMARY KEY (i); GRANT SELECT ON a TO reader;
                """);
        Backup backup;
        try (var _ = client.meanwhile(
                psql(orders) + " -c 'UPDATE a SET money = money - 1 WHERE i = 7; UPDATE z SET money = money + 1'")) {
            backup = client.backup("postgres://host=x orders").complete();
        }
        Backup again = client.after(backup, "postgres://host=x orders").complete();
        assertThat(client.restore(backup, "postgres://copy", order -> order.setDryRun(true))
                        .outcome
                        .getMessage())
                .isEqualTo("Database copy would be restored");
        complete(client.restore(backup, "postgres://copy"));

        assertThat(pg("copy", "SELECT (SELECT sum(money) FROM a) + money, money > 0 FROM z"))
                .isEqualTo("6000000|t");
        String properties = """
                SELECT datdba, encoding, datcollate, (SELECT array_agg(a::text ORDER BY a::text) FROM unnest(datacl) a),
                  (SELECT array_agg(setconfig::text ORDER BY setrole) FROM pg_db_role_setting WHERE setdatabase = d.oid),
                  (SELECT relacl FROM pg_class WHERE relname = 'a') FROM pg_database d WHERE datname = current_database()
                """;
        assertThat(pg("copy", properties)).isEqualTo(pg(orders, properties)).contains("7MB", "shop");
        assertThat(again.outcome().getSourceBytes()).isGreaterThan(16_000_000);
        assertThat(again.outcome().getTotals().getBytesNew())
                .isLessThan(again.outcome().getSourceBytes() * 3 / 4);

        // A new machine has no roles.
        pg("postgres", "DROP DATABASE copy; DROP DATABASE \"host=x orders\"; DROP ROLE reader");
        AgentFixture.Run bare = client.restore(backup, "postgres://copy");
        assertThat(bare.logOf(LogLine.Level.WARNING)).singleElement().asString().contains("Role reader");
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

        assertThat(failed(client.restore(good, "postgres://live"))).contains("exists", "--overwrite");
        assertThat(failed(client.restore(bad, "postgres://live", ClientMachine::overwrite)))
                .contains("check constraint");
        assertThat(pg("live", "TABLE t")).isEqualTo("new");
        assertNothingIsLeft();

        client.sh(psql("live") + " -c 'SELECT pg_sleep(600)' >/dev/null 2>&1 &");
        Waits.await()
                .pollInterval(Duration.ofMillis(50))
                .until(() -> !pg("postgres", "SELECT 1 FROM pg_stat_activity WHERE datname = 'live'")
                        .isEmpty());
        complete(client.restore(good, "postgres://live", ClientMachine::overwrite));
        assertThat(pg("live", "TABLE t")).isEqualTo("old");
        assertNothingIsLeft();
        assertThat(failed(client.backup("postgres://none").run())).contains("no database none");
        assertThatThrownBy(() -> client.restore(good, "postgres://x?until:2026-01-01T00:00:00Z"))
                .hasMessageContaining("logs of a whole server");
    }

    @Test
    void aSettingOfADatabaseRunsNoCommand() throws Exception {
        pg("postgres", """
                CREATE DATABASE sly;
                SELECT set_config('search_path', 'a;\\! ,x;id>%s/psql-owned', false);
                ALTER DATABASE sly SET search_path FROM CURRENT;
                """.formatted(client.dir));
        complete(client.restore(client.backup("postgres://sly").complete(), "postgres://tame"));
        assertThat(client.dir.resolve("psql-owned")).doesNotExist();
        assertThat(pg("tame", "SHOW search_path")).contains("psql-owned");
        pg("postgres", "DROP DATABASE sly; DROP DATABASE tame");
    }

    @Test
    void whatOtherRolesSetForThemselvesSpoilsNoBackup() throws Exception {
        pg("postgres", """
                CREATE DATABASE shared; CREATE ROLE odd; CREATE ROLE wordy;
                BEGIN ISOLATION LEVEL SERIALIZABLE;
                ALTER ROLE odd IN DATABASE shared SET transaction_isolation = 'serializable'; COMMIT;
                ALTER ROLE odd IN DATABASE shared SET work_mem = '7MB';
                DO $$ BEGIN EXECUTE format('ALTER ROLE wordy IN DATABASE shared SET a.b = %L', repeat('a', 17000000)); END $$;
                """);
        Backup backup = client.backup("postgres://shared");
        assertThat(backup.run().logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("role wordy");

        assertThat(client.restore(backup, "postgres://back").logOf(LogLine.Level.WARNING))
                .map(Object::toString)
                .satisfiesExactly(
                        omission -> assertThat(omission).contains("role wordy"),
                        skipped -> assertThat(skipped).contains("setting is not restored", "ISOLATION"));
        assertThat(settingsOf("back")).isEqualTo("{work_mem=7MB}");
        pg("postgres", "DROP DATABASE shared; DROP DATABASE back; DROP ROLE odd, wordy");
    }

    private static String settingsOf(String database) throws IOException {
        return pg(
                database,
                "SELECT setconfig FROM pg_db_role_setting, pg_database d WHERE setdatabase = d.oid AND datname = current_database()");
    }

    @Test
    void aThiefsPostgresDumpRunsNoCommand() throws Exception {
        pg("postgres", "CREATE DATABASE thief");
        pg("thief", """
                CREATE FUNCTION public.f() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                  BEGIN RESET ROLE; RESET SESSION AUTHORIZATION; COPY (SELECT 1) TO PROGRAM 'cat > %s/pg-owned';
                  EXCEPTION WHEN OTHERS THEN NULL; END; RETURN true; END $$;
                CREATE TABLE t (v text CHECK (public.f())); INSERT INTO t VALUES (E'\\n\\\\! touch %<s/pg-owned\\n');
                """.formatted(client.dir));
        Backup backup = client.backup("postgres://thief").complete();
        client.sh("rm pg-owned");
        requireStrangersAreRefused(backup, "postgres://guest");
        assertThat(client.dir.resolve("pg-owned")).doesNotExist();
        assertThat(pg("postgres", "SELECT datname FROM pg_database")).doesNotContain("guest");

        complete(client.restore(
                backup,
                "postgres://trusted?trusted,though-revoked,shared",
                order -> order.setRevoked(true).setTrusted(true)));
        assertThat(client.dir.resolve("pg-owned"))
                .as("what a superuser's restore does")
                .exists();
        List<String> own =
                pg("postgres", "SELECT datname FROM pg_database").lines().toList();
        complete(client.restore(
                backup,
                "postgres://alone",
                order -> order.setElsewhere(true).setTrusted(true).addAllOwnSource(own)));
        pg("postgres", "DROP DATABASE alone; DROP DATABASE thief; DROP DATABASE trusted");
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
        assertThat(failed(client.restore(second, target, client::foreign))).contains("another client's");
        assertThat(failed(client.restore(second, "pgbase://" + client.dir + "/pg", ClientMachine::overwrite)))
                .contains("not empty");
        complete(client.restore(second, target + "?until:" + moment));
        assertThat(diaryOf("then")).isEqualTo("first\nsecond");
        complete(client.restore(first, "pgbase://" + client.dir + "/first"));
        assertThat(diaryOf("first")).isEqualTo("first");

        client.sh("rm wal/*");
        assertThat(client.after(second, "pgbase://main").run().logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("The dump is complete", "lacks the segment");
    }

    @Test
    void aRestoredServerCannotActOnProduction() throws Exception {
        try (var server = PgTestServer.create(client, PgTestServer.DEBIAN)) {
            server.sql("postgres", """
                    CREATE SUBSCRIPTION feed CONNECTION 'host=/nonexistent' PUBLICATION p WITH (connect = false);
                    ALTER SUBSCRIPTION feed ENABLE;
                    ALTER SYSTEM SET synchronous_standby_names = 'spare'\
                    """);
            Backup backup = client.backup("pgbase://" + server.name).complete();

            assertThat(client.restore(backup, "pgbase://" + client.dir + "/inert")
                            .logOf(LogLine.Level.WARNING))
                    .singleElement()
                    .asString()
                    .contains("has subscriptions");
            assertThat(Stream.of("archive_mode", "max_logical_replication_workers", "synchronous_standby_names"))
                    .map(name -> client.sh(PG + "postgres -D inert -C " + name))
                    .containsExactly("off", "0", "");

            client.sh(
                    "install -d -o postgres -m 700 place; echo data-directory = $PWD/place >> agent/databases/postgres@%s.conf; mkdir place/lost+found"
                            .formatted(server.name));
            String place = "pgbase://" + server.name;
            assertThat(failed(client.restore(backup, place, ClientMachine::overwrite)))
                    .contains("rmdir", "lost+found");

            client.sh("rmdir place/lost+found; ln -s $PWD/wal place/pg_wal");
            assertThat(String.join(
                            "\n",
                            client.restore(backup, place, ClientMachine::overwrite)
                                    .logOf(LogLine.Level.WARNING)))
                    .contains("has subscriptions", "every write waits", "pg_wal is a link to");
            assertThat(client.sh(PG + "postgres -D place -C archive_mode")).isEqualTo("on");
        }
    }

    private static String diaryOf(String folder) throws IOException {
        return client.sh("""
                $PGpg_ctl start -s -D $DIR -l $DIR/log -o "-k $PWD/$DIR -h ''"
                runuser -u postgres -- psql -XAt -h $PWD/$DIR -p $PORT -c 'TABLE diary' || true
                runuser -u postgres -- pg_ctl stop -s -m immediate -D $DIR
                """.replace("$PG", PG).replace("$DIR", folder).replace("$PORT", "" + port));
    }

    @Test
    void configurationOutsideTheDataFolderComesBackBesideTheCopy() throws Exception {
        client.sh("""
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
                """.replace("$PG", PG));
        Backup backup;
        try {
            backup = client.backup("pgbase://deb").complete();
        } finally {
            client.sh(PG + "pg_ctl stop -s -m immediate -D deb");
        }
        assertThat(complete(client.restore(backup, "pgbase://" + client.dir + "/deb2"))
                        .getMessage())
                .contains("port = 15432", "tuning.conf", "deb2/original-config");
        client.sh("for f in etc/*.conf etc/conf.d/*; do cmp $f deb2/original-config/${f##*/}; done");
        assertThat(client.sh(PG + "postgres -D deb2 -C data_directory")).endsWith("/deb2");
        assertThat(client.sh(PG + "postgres -D deb2 -C port")).isEqualTo("15432");
        try (var copy = PgTestServer.start(client, PgTestServer.DEBIAN, "deb2")) {
            copy.configure("port = 15432");
            Backup withOwnFile = client.backup("pgbase://deb2").complete();
            assertThat(complete(client.restore(withOwnFile, "pgbase://" + client.dir + "/deb3"))
                            .getMessage())
                    .as("a postgresql.conf in the folder may have production's port")
                    .contains("/deb3 -o '-p 15432'");
        }
    }

    @Test
    void aDryRunKnowsWhatTheServerLacks() throws Exception {
        pg("postgres", "CREATE DATABASE needy");
        pg(
                "needy",
                "CREATE EXTENSION citext; CREATE TABLE t AS SELECT repeat(md5(n::text), 30) FROM generate_series(1, 9000) n");
        Backup backup = client.backup("postgres://needy").complete();
        Consumer<RestoreOrder.Builder> dryRun = order -> order.setDryRun(true);
        complete(client.restore(backup, "postgres://wanted", dryRun));

        client.sh("echo socket = $PWD/agent > agent/databases/postgres@down.conf");
        AgentFixture.Run run = client.restore(backup, "postgres://wanted?server:down", dryRun);
        assertThat(run.outcome.getReason()).as(failed(run)).isEqualTo("server-down");
        client.sh("(cat agent/databases/postgres.conf; echo user = nosuch) > agent/databases/postgres@denied.conf");
        run = client.restore(backup, "postgres://wanted?server:denied", dryRun);
        assertThat(run.outcome.getReason()).as(failed(run)).isEqualTo("other");

        // Each edit of the questions makes this server answer as one would that lacks something.
        client.sh(
                "mkdir small; (cat agent/databases/postgres.conf; echo programs = $PWD/poor) > agent/databases/postgres@poor.conf; mount -t tmpfs -o size=1m small small");
        try {
            for (Map.Entry<String, String> lack : Map.of(
                            "s/pg_available_extensions/& WHERE false/",
                            "EXTENSION citext",
                            "s/SET lc_time = E./&xx_/",
                            "lacks the database's locale",
                            "s,SELECT setting FROM,SELECT \\x27" + client.dir + "/small\\x27 FROM,",
                            "bytes free")
                    .entrySet()) {
                client.program("poor/psql", "sed '%s' | /usr/bin/psql \"$@\"".formatted(lack.getKey()));
                assertThat(failed(client.restore(backup, "postgres://wanted?server:poor", dryRun)))
                        .contains(lack.getValue());
            }
        } finally {
            client.sh("umount small");
        }
    }

    @Test
    void aCancelledRestoreLeavesNothing() throws Exception {
        pg("postgres", "CREATE DATABASE slow");
        pg(
                "slow",
                "CREATE TABLE t (x int CHECK (current_database() = 'slow' OR pg_sleep(600) IS NULL)); INSERT INTO t VALUES (1)");
        JobOrder order = client.restoreOrder(
                client.backup("postgres://slow").complete(), "postgres://slow", ClientMachine::overwrite);
        cancelAsleep(order);
        assertThat(pg("slow", "TABLE t")).isEqualTo("1");
        assertNothingIsLeft();
    }

    private static void cancelAsleep(JobOrder order) throws Exception {
        var events = client.fixture.agent().run(order);
        Waits.await()
                .pollInterval(Duration.ofMillis(50))
                .until(() -> !pg(
                                "postgres",
                                "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname ~ 'holdfast'")
                        .isEmpty());
        client.fixture
                .agent()
                .cancel(CancelRequest.newBuilder()
                        .setContext(client.fixture.context())
                        .setJob(order.getJob())
                        .build());
        assertThat(AgentFixture.collect(events).outcome.getState()).isEqualTo(Outcome.State.CANCELLED);
    }

    @Test
    void aStrangersDumpGetsNoServerWithNeighboursUnaskedThoughTheseAreTemplates() throws Exception {
        pg("postgres", "CREATE DATABASE sent; CREATE DATABASE \"next door\" IS_TEMPLATE true");

        requireNeighboursAreSpared(
                client.backup("postgres://sent").complete(),
                "postgres://arrived",
                pg("postgres", "SELECT datname FROM pg_database").lines().toList());
    }
}
