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
import java.time.Instant;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Dumps and base backups of a real PostgreSQL. */
@SuppressWarnings("try")
class PostgresIT extends DatabaseServers {
    @BeforeAll
    static void start() throws IOException {
        startPostgres();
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
    void whatOtherRolesSetForThemselvesSpoilsNoBackup() throws Exception {
        pg(
                "postgres",
                """
                CREATE DATABASE shared; CREATE ROLE odd; CREATE ROLE wordy; CREATE ROLE holdfast_guest_1;
                BEGIN ISOLATION LEVEL SERIALIZABLE;
                ALTER ROLE odd IN DATABASE shared SET transaction_isolation = 'serializable'; COMMIT;
                ALTER ROLE odd IN DATABASE shared SET work_mem = '7MB';
                ALTER ROLE holdfast_guest_1 IN DATABASE shared SET work_mem = '8MB';
                DO $$ BEGIN EXECUTE format('ALTER ROLE wordy IN DATABASE shared SET a.b = %L', repeat('a', 17000000)); END $$;
                """);
        Backup backup = client.backup("postgres://shared");
        assertThat(backup.run().logOf(LogLine.Level.WARNING))
                .hasSize(2)
                .asString()
                .contains("role wordy", "role holdfast_guest_1");

        assertThat(client.restore(backup, "postgres://back").logOf(LogLine.Level.WARNING))
                .singleElement()
                .asString()
                .contains("setting is not restored", "ISOLATION");
        assertThat(settingsOf("back")).isEqualTo("{work_mem=7MB}");
        pg(
                "postgres",
                "DROP DATABASE shared; DROP DATABASE back; DROP ROLE odd, wordy, holdfast_guest_1");
    }

    @Test
    void aThiefsPostgresDumpLeavesNothingInOtherDatabases() throws Exception {
        pg("postgres", "CREATE DATABASE neighbour; CREATE DATABASE pest");
        pg(
                "pest",
                """
                CREATE FUNCTION public.f() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                  IF current_database() <> 'pest' THEN
                    ALTER ROLE CURRENT_USER IN DATABASE neighbour SET work_mem = '9MB';
                    EXECUTE format('ALTER DATABASE %I IS_TEMPLATE true', current_database());
                  END IF; RETURN true; END $$;
                CREATE TABLE t (v text CHECK (public.f())); INSERT INTO t VALUES ('');
                """);
        Backup good = client.backup("postgres://pest").complete();
        pg(
                "pest",
                "CREATE TABLE u (v text CHECK (current_database() = 'pest')); INSERT INTO u VALUES ('')");
        Backup bad = client.backup("postgres://pest").complete();

        assertThat(failed(client.restore(bad, "postgres://loaded", client::foreign)))
                .contains("check constraint");
        assertNothingIsLeft();
        complete(client.restore(good, "postgres://loaded", client::foreign));
        assertThat(settingsOf("neighbour")).isEmpty();
        pg(
                "postgres",
                "ALTER DATABASE loaded IS_TEMPLATE false; DROP DATABASE loaded; DROP DATABASE pest; DROP DATABASE neighbour");
    }

    @Test
    void aStrangersDumpGetsNoServerWithNeighboursUnasked() throws Exception {
        pg("postgres", "CREATE DATABASE sent; CREATE DATABASE \"next door\" IS_TEMPLATE true");
        Backup backup = client.backup("postgres://sent").complete();

        requireNeighboursAreSpared(
                backup,
                "postgres",
                pg(
                                "postgres",
                                "SELECT datname FROM pg_database WHERE oid > 10000 AND datname !~ '^(postgres|template.)$'")
                        .lines()
                        .toList());

        pg(
                "postgres",
                "ALTER DATABASE \"next door\" IS_TEMPLATE false; DROP DATABASE \"next door\"; DROP DATABASE sent; DROP DATABASE arrived; DROP DATABASE vouched");
    }

    private static String settingsOf(String database) throws IOException {
        return pg(
                database,
                "SELECT setconfig FROM pg_db_role_setting, pg_database d WHERE setdatabase = d.oid AND datname = current_database()");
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

    /** Comments alone can make the program take gigabytes, and one default can make it print 50. */
    @Test
    void theDumpOfAGuestsDatabaseHasBounds() throws Exception {
        pg("postgres", "CREATE DATABASE wordy");
        client.program(
                "meter/pg_dump", "echo \"memory $(ulimit -d)\" >&2; exec /usr/bin/pg_dump \"$@\"");
        client.sh(
                "(cat agent/databases/postgres.conf; echo programs = $PWD/meter) > agent/databases/postgres@meter.conf");
        String source = "postgres://wordy?server:meter";
        assertThat(client.backup(source).complete().run().log.toString())
                .contains("memory unlimited");

        pg("wordy", "CREATE SCHEMA holdfast_guest");

        assertThat(client.backup(source).complete().run().log.toString())
                .containsPattern("memory \\d+");

        pg(
                "wordy",
                "CREATE TABLE t AS SELECT generate_series(1, 100000) i; ALTER TABLE t ADD endless text DEFAULT repeat('x', 500000)");
        assertThat(failed(client.backup(source).run())).contains("may have made it endless");
        pg("postgres", "DROP DATABASE wordy WITH (FORCE)");
    }

    @Test
    void autovacuumRunsNoCodeOfAThief() throws Exception {
        pg("postgres", "CREATE DATABASE sly");
        pg(
                "sly",
                """
                CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';
                CREATE DOMAIN d AS int CHECK (public.f(VALUE) > 0);
                CREATE TABLE called (a int); CREATE INDEX ON called (f(a));
                CREATE TABLE "by domain" (a int); CREATE INDEX ON "by domain" (a) WHERE a::d > 0;
                CREATE TABLE counted (a int); CREATE STATISTICS s ON (pg_try_advisory_lock(a)) FROM counted;
                CREATE MATERIALIZED VIEW kept AS SELECT 1 AS a; CREATE INDEX ON kept (f(a));
                CREATE FUNCTION diff(float8, float8) RETURNS float8 IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 - $2; END';
                CREATE TYPE r AS RANGE (subtype = float8, subtype_diff = diff); CREATE DOMAIN deep AS r_multirange;
                CREATE TABLE ranged (a deep) WITH (autovacuum_freeze_max_age = 100000);
                CREATE TABLE parted (a int) PARTITION BY HASH (a); CREATE TABLE part PARTITION OF parted FOR VALUES WITH (MODULUS 1, REMAINDER 0);
                CREATE INDEX summed ON parted USING brin (f(a)) WITH (autosummarize = on); CREATE INDEX harmless ON called USING brin (a);
                CREATE TABLE plain (a text PRIMARY KEY); CREATE INDEX ON plain (lower(a));
                """);

        AgentFixture.Run run =
                client.restore(
                        client.backup("postgres://sly").complete(),
                        "postgres://tamed",
                        client::foreign);

        assertThat(run.outcome.getState())
                .as(run.outcome.getMessage())
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(run.logOf(LogLine.Level.WARNING).toString())
                .contains(
                        "Autovacuum is off",
                        "public.called",
                        "BRIN indexes are left out",
                        "public.summed");
        assertThat(pg("tamed", "SELECT indexname FROM pg_indexes WHERE indexdef ~ 'USING brin'"))
                .isEqualTo("harmless");
        assertThat(
                        pg(
                                        "tamed",
                                        "SELECT relname FROM pg_class WHERE 'autovacuum_enabled=false' = ANY (reloptions) ORDER BY 1")
                                .lines())
                .containsExactly("by domain", "called", "counted", "kept", "ranged");
        assertThat(pg("tamed", "SELECT reloptions FROM pg_class WHERE relname = 'ranged'"))
                .as("against wraparound it comes all the same")
                .contains("analyze_threshold=2147483647")
                .doesNotContain("freeze");
        pg("postgres", "DROP DATABASE sly; DROP DATABASE tamed");
    }

    @Test
    @Timeout(120)
    void aCancelEndsAThiefWhoHoldsHisOwnRole() throws Exception {
        pg("postgres", "CREATE DATABASE limpet");
        pg(
                "limpet",
                """
                CREATE FUNCTION public.f() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
                  IF current_database() <> 'limpet' THEN ALTER ROLE CURRENT_USER PASSWORD 'mine'; PERFORM pg_sleep(600); END IF;
                  RETURN true; END $$;
                CREATE TABLE t (v text CHECK (public.f())); INSERT INTO t VALUES ('');
                """);
        cancelAsleep(
                client.restoreOrder(
                        client.backup("postgres://limpet").complete(),
                        "postgres://stuck",
                        client::foreign));
        assertThat(pg("postgres", "SELECT usename FROM pg_stat_activity"))
                .doesNotContain("holdfast");
        assertNothingIsLeft();
        pg("postgres", "DROP DATABASE limpet");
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
        cancelAsleep(order);
        assertThat(pg("slow", "TABLE t")).isEqualTo("1");
        assertNothingIsLeft();
    }

    private static void cancelAsleep(JobOrder order) throws Exception {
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
    }
}
