package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.DEBIAN;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PgTestServer.OLDEST_SHIPPING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replay gives the state that was asked for or fails, and writes only below its target. */
class PgWalReplayIT extends WalServers {
    /** Why both the dry run and the restore fail, leaving nothing. */
    private static String refusal(Backup backup, PgTestServer server, String parameters) {
        String target = target(server, "refused") + parameters;
        String why = failed(client.restore(backup, target, order -> order.setDryRun(true)));
        assertThat(failed(client.restore(backup, target))).isEqualTo(why);
        assertThat(client.dir.resolve("refused")).doesNotExist();
        return why;
    }

    @ParameterizedTest
    @ValueSource(strings = {OLDEST_SHIPPING, NEWEST})
    void tablespacesThatTheWalCreatesAreBelowTheTarget(String version) throws Exception {
        try (var server = server(version, "1GB")) {
            Backup base = base(server);
            for (String name : List.of("big", "empty", "gone")) {
                server.createTablespace(name);
            }
            server.sql(
                    "postgres",
                    "DROP TABLESPACE gone; CREATE UNLOGGED TABLE u (n int); CREATE TABLE s TABLESPACE big AS SELECT 1 n");
            Instant moment = moment();
            server.sql("postgres", "INSERT INTO s VALUES (2); VACUUM FREEZE s; CHECKPOINT");
            Backup wal = wal(server, base).complete();
            String listing = "find %1$s.big %1$s.empty %1$s.gone -printf '%%p %%C@\\n'".formatted(server.name);
            String before = client.sh(listing);

            String copy = "spaces" + version;
            assertThat(complete(client.restore(wal, target(server, copy) + ",until:" + moment))
                            .getMessage())
                    .contains("unlogged tables are empty", "links in pg_tblspc");

            assertThat(ask(version, copy, "postgres", "CREATE TABLE e TABLESPACE empty AS TABLE s; TABLE e"))
                    .isEqualTo("1");
            assertThat(client.sh(listing)).isEqualTo(before);
            assertThat(client.sh("readlink " + copy + "/pg_tblspc/*").lines())
                    .hasSize(2)
                    .allMatch(link -> link.contains(copy + "/tablespaces/"));
        }
    }

    @Test
    void aDatabaseIsWholeUntilItsDropAndOneThatDoesNotOpenFailsTheRestore() throws Exception {
        try (var server = server("1GB")) {
            Backup base = base(server);
            server.sql("postgres", "CREATE DATABASE shop; CREATE DATABASE U&\"-odd %s\\00fc\\000a\"");
            server.sql("shop", "CREATE TABLE orders AS SELECT 500");
            Instant moment = moment();
            server.sql(
                    "postgres", "DROP DATABASE shop; UPDATE pg_database SET datconnlimit = -2 WHERE datname ~ 'odd'");
            Backup wal = wal(server, base).complete();

            complete(client.restore(wal, target(server, "shop") + ",until:" + moment));
            assertThat(ask(NEWEST, "shop", "shop", "TABLE orders")).isEqualTo("500");
            assertThat(failed(client.restore(wal, target(server, "odd"))))
                    .contains("Database -odd %s", "does not open", "skip-failed");
            assertThat(client.restore(wal, target(server, "odd") + ",skip-failed")
                            .outcome
                            .getState())
                    .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        }
    }

    @Test
    void theServersOwnSettingsNeitherStopNorSteerTheReplay() throws Exception {
        try (var server = PgTestServer.create(client, DEBIAN, "--wal-segsize=64", "--waldir=$PWD/elsewhere")) {
            server.restart("fast", """
                    cat >> DATA/postgresql.auto.conf <<END
                    max_slot_wal_keep_size = '1GB'
                    archive_mode = off
                    recovery_target = 'immediate'
                    recovery_end_command = 'touch $PWD/outside'
                    external_pid_file = '$PWD/original.pid'
                    END
                    echo 'max_replication_slots = 30' >> DATA/postgresql.conf
                    """);
            server.sql("postgres", "CREATE TABLE t (n int)");
            Backup base = base(server);
            String settings =
                    "printf 'max_prepared_transactions = 1100\\ntrack_commit_timestamp = on\\n' >> DATA/postgresql.conf";
            server.restart("fast", settings);
            server.sql("postgres", """
                    INSERT INTO t VALUES (1);
                    SELECT pg_replication_origin_create('o' || n), pg_replication_origin_advance('o' || n, '1/1') FROM generate_series(1, 20) n;
                    SELECT pg_replication_origin_session_setup('o1');
                    SELECT format('BEGIN; INSERT INTO t VALUES (2); PREPARE TRANSACTION %L', n) FROM generate_series(1, 1050) n \\gexec\
                    """);
            String state = "SELECT pg_xact_commit_timestamp(xmin), (SELECT count(*) FROM pg_prepared_xacts) FROM t";

            complete(client.restore(wal(server, base).complete(), target(server, "settings")));

            assertThat(client.dir.resolve("outside")).doesNotExist();
            assertThat(client.dir.resolve("original.pid")).exists();
            assertThat(client.dir.resolve("settings/postgresql.auto.conf"))
                    .content()
                    .matches(Pattern.quote(Files.readString(client.dir.resolve(server.name + "/postgresql.auto.conf")))
                            + "\\n?archive_mode = off\\nsynchronous_standby_names = ''\\nholdfast.restored_by = '[-0-9a-f]+'\\n"
                            + "max_prepared_transactions = 1100\\ntrack_commit_timestamp = on\\n");
            assertThat(client.sh("ls settings/pg_wal")).doesNotContainPattern("(?m)^00000001");
            assertThat(ask(DEBIAN, "settings", "postgres", state))
                    .isEqualTo(server.sql("postgres", state))
                    .endsWith("|1050");
        }
    }

    @Test
    void recordsOfAnExtensionNeedItsLibrary() throws Exception {
        try (var server = server("1GB")) {
            client.sh("""
                    touch xlocale.h # the server was built with a C library that had it
                    cc -shared -fPIC -o own.so -I. -I$(%s/pg_config --includedir-server) -x c - <<'END'
                    #include "postgres.h"
                    #include "fmgr.h"
                    #include "access/xlog_internal.h"
                    #include "access/xloginsert.h"
                    PG_MODULE_MAGIC;
                    static void redo(XLogReaderState *record) {}
                    void _PG_init(void) { RegisterCustomRmgr(128, &(RmgrData) {.rm_name = "own", .rm_redo = redo}); }
                    PG_FUNCTION_INFO_V1(emit);
                    Datum emit(PG_FUNCTION_ARGS) { XLogBeginInsert(); XLogRegisterData("x", 1); XLogInsert(128, 0); PG_RETURN_INT32(1); }
                    END
                    """.formatted(PgTestServer.programs(NEWEST)));
            server.restart("fast", "echo \"shared_preload_libraries = '$PWD/own.so'\" >> DATA/postgresql.conf");
            Backup base = base(server);
            server.sql(
                    "postgres",
                    "CREATE FUNCTION emit() RETURNS int LANGUAGE c AS '"
                            + client.dir
                            + "/own.so'; INSERT INTO t SELECT emit()");
            Backup wal = wal(server, base).complete();

            assertThat(refusal(wal, server, "")).contains("preload:LIBRARY");
            assertThat(rows(wal, NEWEST, "own", "?server:" + server.name + ",preload:" + client.dir + "/own.so"))
                    .isEqualTo("1");
        }
    }

    @Test
    void whatTheMachineLacksIsFoundBeforeAnythingIsWritten() throws Exception {
        try (var server = server("1GB")) {
            server.sql(
                    "postgres",
                    "CREATE DATABASE far; UPDATE pg_database SET datcollate = 'tlh_QO.UTF-8' WHERE datname = 'far'");
            Backup base = base(server);
            client.sh("mkdir roots small; mount -t tmpfs -o size=1m,uid=postgres small small");
            try {
                assertThat(failed(client.restore(base, target(server, "small"), order -> order.setDryRun(true))))
                        .contains("1048576 bytes free");
            } finally {
                client.sh("umount small");
            }

            assertThat(refusal(base, server, ",tablespaces:" + client.dir.resolve(server.name + "/pg_wal/new")))
                    .contains("which is in use");
            assertThat(refusal(base, server, "")).contains("needs the locale tlh_QO.UTF-8");
            assertThat(refusal(base, server, ",tablespaces:" + client.dir + "/roots/new"))
                    .contains("install -d -o postgres");
        }
    }

    @Test
    void aConfigurationThatNamesTheOriginalsFolderIsReported() throws Exception {
        try (var server = server("1GB")) {
            server.restart("fast", "echo \"data_directory = '$PWD/DATA'\" >> DATA/postgresql.conf");

            AgentFixture.Run restore = client.restore(base(server), target(server, "named"));

            assertThat(restore.outcome.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
            assertThat(restore.log.toString()).contains("would start the server of that folder");
        }
    }

    /** Release 0.3 joined whatever had the same timeline. Its backups are those of today without the fingerprints. */
    @Test
    void walOfTwoHistoriesIsRecognised() throws Exception {
        try (var server = server("1GB")) {
            Backup common = base(server);
            server.restart("fast", "cp -a DATA DATA.copy");
            insert(server, 1);
            Instant moment = moment();
            insert(server, 100);
            complete(client.restore(wal(server, common).complete(), client.dir + "/spliced"));
            complete(client.restore(wal(server, base(server)).complete(), client.dir + "/rebased"));
            server.restart("fast", "rm -r DATA; mv DATA.copy DATA");
            insert(server, 3000);
            complete(client.restore(wal(server, common).complete(), client.dir + "/new"));
            client.sh("rm -r rebased/base");
            complete(client.restore(base(server), client.dir + "/rebased/base"));
            client.sh("""
                    last=$(ls spliced/wal/*/*/* | tail -1)
                    cat new/wal/*/*/* | tail -c +$(($(cat spliced/wal/*/*/* | wc -c) + 1)) > rest
                    cat rest >> $last
                    rm spliced/wal-range=*; cp new/wal-range=* spliced
                    find spliced rebased -name 'backup-end-*' -delete -o -name 'wal-tail=*' -delete
                    """);
            Backup spliced = ofFiles("spliced");

            assertThat(refusal(ofFiles("rebased"), server, "")).contains("does not continue its base backup");
            assertThat(refusal(spliced, server, "")).contains("joins two histories", "It is whole until");
            assertThat(rows(spliced, NEWEST, "whole", "?server:" + server.name + ",until:" + moment))
                    .isEqualTo("1");
        }
    }

    @Test
    void theParserFindsTheTransactionsThatPgWaldumpDoesHoweverTheWalIsCut() throws Exception {
        try (var server = server("1GB")) {
            var _ = base(server); // its slot keeps the WAL
            String first = server.sql(
                    "postgres", "SELECT pg_walfile_name(pg_logical_emit_message(false, '', repeat('x', 1500000)))");
            server.sql(
                    "postgres",
                    "SELECT format('SELECT pg_logical_emit_message(true, %L, repeat(%1$L, %s))', 'x', n) FROM generate_series(1, 2500) n \\gexec");
            // A crash leaves a record incomplete, and the server goes on after it.
            String cut = server.sql(
                    "postgres",
                    "SELECT pg_walfile_name(pg_logical_emit_message(false, '', repeat('x', 1500000), true))");
            server.restart("immediate", "rm DATA/pg_wal/" + cut);
            String last = server.sql("postgres", "INSERT INTO t VALUES (1); SELECT pg_walfile_name(pg_switch_wal())");
            String dumped = server.run("pg_waldump -p %s %s %s".formatted(server.name, first, last) + " | cut -c-130");
            assertThat(dumped).contains("OVERWRITE_CONTRECORD");
            List<Long> commits = Pattern.compile("lsn: (\\S+), prev \\S+ desc: COMMIT")
                    .matcher(dumped)
                    .results()
                    .map(line -> PgWalRange.parseLsn(line.group(1)))
                    .toList();
            client.sh("(cd %s/pg_wal; cat $(ls | grep -x '.\\{24\\}' | sed -n /%s/,/%s/p)) > joined"
                    .formatted(server.name, first, last));
            byte[] wal = Files.readAllBytes(client.dir.resolve("joined"));

            Set<PgWalFingerprint> fingerprints = new HashSet<>();
            for (int maxBytes : List.of(1, 50, 1 << 21)) {
                List<Long> found = new ArrayList<>();
                PgWalParser parser = new PgWalParser(record -> {
                    if (record.kind() == PgWalRecord.Kind.TRANSACTION_END) {
                        found.add(record.start());
                    }
                });
                Random random = new Random(maxBytes);
                for (int at = 0; at < wal.length; ) {
                    int count = Math.min(wal.length - at, 1 + random.nextInt(maxBytes));
                    parser.write(wal, at, count);
                    at += count;
                }
                assertThat(found).hasSizeGreaterThan(2500).isEqualTo(commits);
                fingerprints.add(parser.fingerprint());
            }
            assertThat(fingerprints).hasSize(1);

            Arrays.fill(wal, 2_000_000, 2_000_008, (byte) 1);
            assertThatThrownBy(() -> new PgWalParser(_ -> {}).write(wal)).isInstanceOf(PgWalParser.InvalidWal.class);
        }
    }
}
