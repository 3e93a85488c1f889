package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Continuous protection of a real MariaDB. */
class MariaDbShippingIT extends BinlogShippingContract {
    @BeforeAll
    static void start() throws IOException {
        startMariaDb("--pid-file=pid");
    }

    @Override
    String method() {
        return "mariadb";
    }

    @Override
    String programs() {
        return "/usr/bin";
    }

    @Override
    String reset() {
        return "RESET MASTER";
    }

    @Override
    void startAgain(String options) throws IOException {
        runMariaDb("--pid-file=pid " + options);
    }

    @Test
    void anotherHistoryAtTheSamePositionNeedsANewDump() throws Exception {
        String db = database();
        Backup dump = dump(db);
        // Changing the log stands for a snapshot of the machine that has gone another way.
        String log = "maria/" + sql("", "SHOW MASTER STATUS").split("\t", -1)[0];
        insert(db, "ours");
        Backup job = follow(db, dump).complete();
        client.sh(
                "printf them | dd of=%1$s bs=1 conv=notrunc status=none seek=$(grep -abo ours %1$s | tail -1 | cut -d: -f1)"
                        .formatted(log));

        assertAsksForDump(follow(db, dump, job), "does not continue what is stored");
    }

    @Test
    void aPositionThatWasReadFromTheFilesIsContinuedByTheStream() throws Exception {
        String db = database();
        // The first event of a server's first file has a time of creation, and is part of this position's digest.
        stopServer("TERM");
        startAgain("");
        Backup dump = client.backup(source(db)).complete();
        insert(db, "streamed");

        assertThat(rows(follow(db, dump).complete(), "")).isEqualTo("dumped,streamed");
    }

    @Test
    void aLogThatTheServerCannotReadEndsBeforeTheDamage() throws Exception {
        String db = database();
        Backup dump = dump(db);
        insert(db, "kept");
        Instant moment = moment();
        insert(db, "also");
        String[] status = sql("", "SHOW MASTER STATUS").split("\t", -1);
        sql(db, "INSERT INTO t (v) VALUES ('damaged'); FLUSH LOGS");
        client.sh("printf '\\377\\377\\377' | dd of=maria/%s bs=1 conv=notrunc status=none seek=$((%s + 9))"
                .formatted(status[0], status[1]));
        Backup job = follow(db, dump);

        assertEndsEarly(job, "damaged");
        assertThat(job.outcome().getTotals().getNeedsBaseBackup()).isTrue();
        assertThat(rows(job, "?until:" + moment)).isEqualTo("dumped,kept");
    }

    @Test
    void anIncidentEndsTheLog() throws Exception {
        String db = database();
        sql(db, "CREATE TABLE m (v LONGTEXT) ENGINE MyISAM");
        Backup job = follow(
                db,
                List.of(() -> {
                    sql("", "SET GLOBAL max_binlog_stmt_cache_size = 4096, GLOBAL binlog_stmt_cache_size = 4096");
                    client.sh(
                            "mariadb --no-defaults -S maria.sock %s -e \"INSERT INTO m SELECT REPEAT('x', 9000) FROM seq_1_to_9\" || true"
                                    .formatted(db));
                    sql("", "SET GLOBAL max_binlog_stmt_cache_size = DEFAULT, GLOBAL binlog_stmt_cache_size = DEFAULT");
                }),
                dump(db));

        assertEndsEarly(job, "incident");
    }

    @Test
    void replicationThatIsNotLoggedEndsTheLog() throws Exception {
        String db = database();
        assertEndsEarly(
                follow(
                        db,
                        List.of(() -> sql("", "SET GLOBAL gtid_slave_pos = CONCAT(@@gtid_binlog_pos, ',7-2-100')")),
                        dump(db)),
                "log_slave_updates");
    }

    @Test
    void sequencesAndHistoryAreReplayedIfTheServerLogsThem() throws Exception {
        sql("", SHOP.replace("$DB", "shop"));
        assertAsksForNoDump(follow("shop"), "DEFAULT NEXTVAL");
        sql("shop", "ALTER TABLE t ALTER id DROP DEFAULT");
        Backup dump = dump("shop");
        sql("shop", "DO SETVAL(s, 5000); INSERT INTO t (id, v) VALUES (NEXTVAL(s), 'logged'); UPDATE kept SET x = 3");

        complete(client.restore(follow("shop", dump).complete(), "mariadb://shop2"));
        assertThat(whole("shop2")).isEqualTo(whole("shop"));
        assertThat(sql("shop2", "SELECT NEXTVAL(s) > 5001")).isEqualTo("1");
    }

    @Test
    void aSocketThatTheReplayCannotReachIsRefusedInADryRun() throws Exception {
        String db = database();
        Backup dump = dump(db);
        insert(db, "logged");
        Backup log = follow(db, dump).complete();
        client.sh("chmod 700 maria.sock");
        try {
            assertThat(failed(client.restore(log, source(db + "copy"), order -> order.setDryRun(true))))
                    .contains("cannot reach the socket");
        } finally {
            client.sh("chmod 777 maria.sock");
        }
    }

    @Test
    void theFrozenSampleRestores() throws Exception {
        client.sh("mkdir frozen; tar -C frozen -xf %s/ops/frozen/samples/binlog-0.5.tar.zst"
                .formatted(System.getProperty("holdfast.sources")));
        Backup frozen = ofFiles("frozen");

        assertThat(rows(frozen, "")).isEqualTo("dumped,one,two");
        assertThat(rows(frozen, "?until:2027-01-10T00:54:12Z")).isEqualTo("dumped,one");
    }

    @Test
    void aBacklogOfMoreThanOneBatchIsReplayed() throws Exception {
        String db = database();
        Backup dump = dump(db);
        sql(db, "DELIMITER //\nFOR i IN 1..10500 DO INSERT INTO t (v) VALUES (i); END FOR");

        assertThat(rows(follow(db, dump).complete(), "")).startsWith("dumped,1,2,");
        assertThat(sql(lastCopy(), "SELECT COUNT(*) FROM t")).isEqualTo("10501");
    }

    @Test
    void compressedEventsAreReplayed() throws Exception {
        String db = database();
        Backup dump = dump(db);
        sql(db, """
                SET GLOBAL log_bin_compress_min_len = 10, GLOBAL log_bin_compress = ON;
                ALTER TABLE t ADD n INT; INSERT INTO t (v) VALUES (REPEAT('zip', 99)); SET GLOBAL log_bin_compress = OFF\
                """);

        assertThat(rows(follow(db, dump).complete(), "")).isEqualTo("dumped,zipzipzipzip");
    }
}
