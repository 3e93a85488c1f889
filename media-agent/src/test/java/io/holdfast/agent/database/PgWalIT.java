package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shipped WAL at the agent, with the newest PostgreSQL and with a frozen sample. */
class PgWalIT extends WalServers {
    @Test
    void eachJobGoesOnWhereTheLastHasEndedAndFromTheNewestBase() throws Exception {
        try (var server = server("1GB")) {
            String at = "?server:" + server.name;
            Backup base = base(server);
            insert(server, 50_000);
            Backup first = wal(server, base).complete();
            insert(server, 7);
            Instant moment = moment();
            insert(server, 50_000);
            Backup second = wal(server, first, base).complete();
            Backup newBase = base(server);
            insert(server, 100);
            Backup third =
                    wal(server, wal(server, second, base).complete(), newBase).complete();

            assertThat(rows(second, PgTestServer.NEWEST, "moment", at + ",until:" + moment))
                    .isEqualTo("50007");
            assertThat(rows(third, PgTestServer.NEWEST, "end", at)).isEqualTo("100107");
            assertThat(failed(client.restore(third, "pgbase://" + client.dir + "/early" + at + ",until:" + moment)))
                    .contains("covers the time from");
            assertThat(client.sh("ls")).doesNotContain("holdfast-scratch");
        }
    }

    @Test
    void aSlotThatTheServerHasGivenUpIsReportedAsAGapUntilTheNextBase() throws Exception {
        try (var server = server("16MB")) {
            Backup base = base(server);
            Backup first = wal(server, base).complete();
            insert(server, 600_000);
            server.sql("postgres", "CHECKPOINT; SELECT pg_switch_wal(); CHECKPOINT");

            Backup gap = wal(server, first, base);
            assertThat(failed(gap.run())).contains("there is a gap", "new base backup");
            assertThat(needsBase(gap)).isTrue();

            Backup newBase = base(server);
            insert(server, 1);
            assertThat(rows(
                            wal(server, first, newBase).complete(),
                            PgTestServer.NEWEST,
                            "healed",
                            "?server:" + server.name))
                    .isEqualTo("600001");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"fast", "immediate"})
    void whatHadArrivedWhenTheServerStoppedIsStoredAndTheNextJobGoesOn(String mode) throws Exception {
        try (var server = server("1GB")) {
            String at = "?server:" + server.name;
            Backup base = base(server);
            Backup cut = wal(
                    server,
                    _ -> {
                        try {
                            insert(server, 30_000);
                            server.sql(
                                    "postgres",
                                    "DO $$ DECLARE goal pg_lsn = pg_current_wal_flush_lsn(); BEGIN WHILE (SELECT max(write_lsn) FROM pg_stat_replication) < goal LOOP PERFORM pg_stat_clear_snapshot(), pg_sleep(0.05); END LOOP; END $$");
                            server.run("pg_ctl stop -ws -m " + mode + " -D " + server.name);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    },
                    base);
            var _ = PgTestServer.start(client, PgTestServer.NEWEST, server.name);
            insert(server, 1);

            assertThat(rows(cut, PgTestServer.NEWEST, mode + "1", at)).isEqualTo("30000");
            assertThat(rows(wal(server, cut, base).complete(), PgTestServer.NEWEST, mode + "2", at))
                    .isEqualTo("30001");
        }
    }

    @Test
    void aServerThatIsPutBackAndDoesTheSameWorkAgainNeedsANewBase() throws Exception {
        try (var server = server("1GB")) {
            Backup base = base(server);
            String work = "INSERT INTO t VALUES (%d); SELECT pg_switch_wal()";
            server.restart("fast", "cp -a DATA DATA.copy");
            server.sql("postgres", work.formatted(1));
            Backup abandoned = wal(server, base).complete();
            server.restart("fast", "rm -r DATA; mv DATA.copy DATA");
            assertThat(needsBase(wal(server, abandoned, base))).as("behind").isTrue();
            server.sql("postgres", work.formatted(2));
            insert(server, 1);
            assertThat(needsBase(wal(server, abandoned, base))).as("ahead").isTrue();

            complete(client.restore(wal(server, base(server), abandoned).complete(), target(server, "again")));
            assertThat(ask(NEWEST, "again", "postgres", "TABLE t")).isEqualTo("2\n1");
        }
    }

    @Test
    void anotherServerIsNotBackedUpUnasked() throws Exception {
        try (var server = server("1GB");
                var other = server("1GB")) {
            Backup base = base(server);
            client.sh("cd agent/databases; cp postgres@%s.conf postgres@%s.conf".formatted(other.name, server.name));

            Backup job = wal(server, base);

            assertThat(failed(job.run())).contains("reinitialised");
            assertThat(needsBase(job)).isFalse();
        }
    }

    @Test
    void theReceiverIsNoSynchronousStandbyAndADroppedSlotComesBack() throws Exception {
        try (var server = server("1GB")) {
            Backup base = base(server);
            server.sql("postgres", "ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()");
            List<String> states = new ArrayList<>();
            Backup job = wal(
                    server,
                    order -> {
                        try {
                            states.add(server.sql("postgres", "SELECT sync_state FROM pg_stat_replication"));
                            server.sql("postgres", """
                                            SELECT pg_advisory_xact_lock(hashtext(slot_name)), pg_drop_replication_slot(slot_name) FROM pg_replication_slots;
                                            SET statement_timeout = '60s';
                                            DO $$ BEGIN WHILE NOT EXISTS (TABLE pg_replication_slots) LOOP PERFORM pg_sleep(0.1); END LOOP; END $$\
                                            """);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        } finally {
                            cancel(order);
                        }
                    },
                    base);

            assertThat(states).containsExactly("async");
            assertThat(job.run().log.toString()).contains("was dropped", "ignore_slots");
        }
    }

    @Test
    void aBaseBackupOutlastsTheLimitOfSlots() throws Exception {
        try (var server = server("8MB")) {
            // The copy stands still after its first block, while the server writes and removes 20
            // segments.
            String psql = PgTestServer.programs(NEWEST) + "/psql -XqAt -U postgres";
            client.sh("mkdir slow; ln -s " + PgTestServer.programs(NEWEST) + "/* slow; rm slow/pg_basebackup");
            client.program("slow/pg_basebackup", """
                    [ "$1" != --version ] || exec REAL "$1"
                    REAL "$@" | {
                      dd bs=1k count=1 status=none iflag=fullblock
                      for n in $(seq 20); do
                        PSQL -c 'INSERT INTO t VALUES (1)' -c 'SELECT pg_switch_wal()' >/dev/null
                        until [ "$(PSQL -c "SELECT count(*) FROM pg_stat_replication WHERE state <> 'backup' AND sent_lsn < pg_current_wal_flush_lsn()")" = 0 ]; do sleep 0.05; done
                      done
                      PSQL -c CHECKPOINT
                      cat
                    }\
                    """.replace("REAL", PgTestServer.programs(NEWEST) + "/pg_basebackup")
                    .replace("PSQL", psql));
            client.sh(
                    "sed -i \"s,^programs.*,programs = $PWD/slow,\" agent/databases/postgres@" + server.name + ".conf");
            Backup base = base(server);
            server.configure("");
            insert(server, 1);

            assertThat(rows(base, NEWEST, "long1", "?server:" + server.name)).isEqualTo("20");
            assertThat(rows(wal(server, base).complete(), NEWEST, "long2", "?server:" + server.name))
                    .isEqualTo("21");
            complete(client.restore(base, client.dir + "/long3"));
            assertThat(client.sh("tar -tf long3/base.tar | grep -c 'pg_wal/0'"))
                    .asInt()
                    .isGreaterThan(20);
        }
    }

    @Test
    void aBaseBackupDoesWithoutAReceiverThatCannotRun() throws Exception {
        try (var server = server("1GB")) {
            insert(server, 1);
            server.configure("scratch = $PWD/missing");

            Backup base = tryBase(server);

            assertThat(PostgresVersionsIT.warnings(base.run())).contains("no shipped WAL will build on it");
            assertThat(rows(base, NEWEST, "alone", "?server:" + server.name)).isEqualTo("1");
        }
    }

    @Test
    void aFailingArchiverHoldsUpNoBaseBackup() throws Exception {
        try (var server = server("1GB")) {
            server.restart("fast", "echo 'archive_command = false' >> DATA/postgresql.conf");
            server.sql(
                    "postgres",
                    "INSERT INTO t VALUES (1); SELECT pg_switch_wal(); DO $$ BEGIN WHILE (SELECT failed_count = 0 FROM pg_stat_archiver) LOOP PERFORM pg_stat_clear_snapshot(), pg_sleep(0.05); END LOOP; END $$");
            Backup base = base(server);
            insert(server, 1);

            assertThat(rows(wal(server, base).complete(), NEWEST, "unarchived", "?server:" + server.name))
                    .isEqualTo("2");
        }
    }

    /** A sample has the files of such a backup, made with Debian's PostgreSQL 15: one row in the base, and two in the WAL of two jobs. */
    @ParameterizedTest
    @ValueSource(strings = {"0.3", "0.4"})
    void theFrozenSampleRestores(String release) throws Exception {
        Path sample =
                Path.of(System.getProperty("holdfast.sources"), "ops/frozen/samples/pgwal-" + release + ".tar.zst");
        client.sh("mkdir %1$s; tar -C %1$s -xf %2$s".formatted(release, sample));
        Backup frozen = ofFiles(release);

        complete(client.restore(frozen, "pgbase://" + client.dir + "/dry", order -> order.setDryRun(true)));
        assertThat(rows(frozen, PgTestServer.DEBIAN, "thawed" + release, "")).isEqualTo("3");
    }
}
