package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterators;
import com.google.common.collect.MoreCollectors;
import com.google.protobuf.ByteString;
import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.common.Waits;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What continuous protection must do on MariaDB and on MySQL. It orders dumps and continuous jobs as a leader would. */
abstract class BinlogShippingContract extends DatabaseServers {
    private static int names;

    /** {@code mariadb} or {@code mysql}, which is also the client program's name. */
    abstract String method();

    abstract String programs();

    /** The statement that deletes all binary logs. */
    abstract String reset();

    /** Starts the stopped server, which writes its process id to {@code maria/pid}. */
    abstract void startAgain(String options) throws IOException;

    interface Step {
        void run() throws IOException;
    }

    String sql(String database, String statements) throws IOException {
        return client.sh("%s/%s --no-defaults -S maria.sock -BN %s <<'END'\n%s\nEND"
                .formatted(programs(), method(), database, statements));
    }

    static void stopServer(String signal) throws IOException {
        client.sh(
                "pid=$(cat maria/pid); kill -%s $pid; while grep -qs '^State:.[^Z]' /proc/$pid/task/*/status; do sleep 0.1; done"
                        .formatted(signal));
    }

    String source(String database) {
        return method() + "://" + database;
    }

    /** Creates a database whose table {@code t} has the row {@code dumped}. */
    String database() throws IOException {
        String name = "crm" + ++names;
        sql(
                "",
                "CREATE DATABASE %1$s; USE %1$s; CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v LONGTEXT); INSERT INTO t (v) VALUES ('dumped')"
                        .formatted(name));
        return name;
    }

    void insert(String database, String value) throws IOException {
        sql("", "INSERT INTO %s.t (v) VALUES ('%s')".formatted(database, value));
    }

    Backup dump(String... databases) {
        return tryDump(databases).complete();
    }

    Backup tryDump(String... databases) {
        JobOrder.Builder order =
                client.order(Stream.of(databases).map(this::source).toArray(String[]::new));
        order.getBackupBuilder().setEveryMoment(true);
        return new Backup(order.build(), client.fixture.run(order.build()));
    }

    Backup follow(String database, Backup... earlier) {
        return follow(database, List.of(), earlier);
    }

    /** A job that runs a step after each checkpoint, and is asked to finish after the last step. */
    Backup follow(String database, List<Step> steps, Backup... earlier) {
        JobOrder.Builder order = client.order(source(database));
        ByteString pieces = ByteString.copyFrom(
                Stream.of(earlier).map(one -> one.outcome().getPieceHeader()).toList());
        order.getBackupBuilder()
                .setPiece(WireCodec.bytes(Uuid7.of(Instant.now().toEpochMilli(), new Random())))
                .setLevel(Continuous.ORDER_LEVEL)
                .setEveryMoment(true)
                .setBefore(pieces)
                .getFieldsBuilder()
                .setType(method() + "/log");
        order.setTicket(JobTickets.sign(
                JobTickets.parseUnverified(client.fixture.ticket(order, client.fixture.storageTls)).toBuilder()
                        .setPieces(pieces)
                        .build(),
                client.fixture.nodeTls));
        List<ByteString> checkpoints = new ArrayList<>(List.of(ByteString.EMPTY));
        Iterator<Step> left = steps.iterator();
        Iterator<JobEvent> events = Iterators.transform(client.fixture.agent().run(order.build()), event -> {
            if (!checkpoints.contains(event.getProgress().getCheckpoint())) {
                checkpoints.add(event.getProgress().getCheckpoint());
                try {
                    if (left.hasNext()) {
                        left.next().run();
                    }
                } catch (IOException e) {
                    throw new AssertionError(e);
                }
                if (!left.hasNext()) {
                    WalServers.cancel(order.build());
                }
            }
            return event;
        });
        return new Backup(order.build(), AgentFixture.collect(events));
    }

    /** Restores a copy, and returns its rows. */
    String rows(Backup piece, String parameters) throws IOException {
        String copy = "copy" + ++names;
        complete(client.restore(piece, source(copy) + parameters));
        return sql(copy, "SELECT GROUP_CONCAT(LEFT(v, 12) ORDER BY id) FROM t");
    }

    static String lastCopy() {
        return "copy" + names;
    }

    static void assertAsksForDump(Backup job, String why) {
        assertThat(failed(job.run())).contains(why);
        assertThat(job.outcome().getTotals().getNeedsBaseBackup()).isTrue();
    }

    static void assertAsksForNoDump(Backup job, String... why) {
        assertThat(failed(job.run())).contains(why);
        assertThat(job.outcome().getTotals().getNeedsBaseBackup()).isFalse();
    }

    static void assertEndsEarly(Backup job, String why) {
        assertThat(job.outcome().getState())
                .as(job.outcome().getMessage())
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(job.run().logOf(LogLine.Level.WARNING).toString()).contains(why);
    }

    @Test
    void anySecondSinceTheDumpIsRestoredAcrossJobsAndFiles() throws Exception {
        String db = database();
        Backup dump = dump(db, database());
        insert(db, "before");
        List<Instant> moments = new ArrayList<>();
        Backup first = follow(
                        db,
                        List.of(() -> {
                            sql(
                                    db,
                                    "INSERT INTO t (v) VALUES ('one'); FLUSH LOGS; ALTER TABLE t ADD n DECIMAL(3, 1) DEFAULT 0.5 COMMENT 'a.b'; FLUSH PRIVILEGES; ANALYZE TABLE "
                                            + db + ".t");
                            moments.add(moment());
                            insert(db, "two");
                        }),
                        dump)
                .complete();
        sql(db, """
                SET GLOBAL binlog_checksum = NONE; INSERT INTO t (v) VALUES (REPEAT('big', 1000000)); SET GLOBAL binlog_checksum = CRC32;
                CREATE TABLE seen AS SELECT id FROM t; CREATE VIEW w AS SELECT COUNT(*) n FROM seen;
                CREATE TRIGGER sees AFTER INSERT ON t FOR EACH ROW INSERT INTO seen VALUES (NEW.id);
                CREATE FUNCTION twice(x INT) RETURNS INT DETERMINISTIC RETURN 2 * x; CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DO 1;
                CREATE TABLE child (id INT, j JSON, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE); INSERT INTO child VALUES (1, '[1]'), (2, '[2]');
                /*!80000 SET binlog_row_value_options = PARTIAL_JSON */; UPDATE child SET j = JSON_SET(j, '$[0]', 7);
                DELETE FROM t WHERE id = 2; INSERT INTO t (v) VALUES ('three')\
                """);
        Backup second = follow(db, first, dump).complete();
        String all = "SELECT id, CRC32(v), n FROM t; SELECT twice(n) FROM w; SELECT * FROM child";

        assertThat(rows(first, "")).isEqualTo("dumped,before,one,two");
        assertThat(rows(second, "?until:" + moments.getFirst())).isEqualTo("dumped,before,one");
        assertThat(rows(second, "")).isEqualTo("dumped,one,two,bigbigbigbig,three");
        assertThat(sql(lastCopy(), all)).isEqualTo(sql(db, all));
        assertThat(failed(client.restore(
                        second, source("late") + "?until:" + Instant.now().plusSeconds(9))))
                .contains("covers the time from");
        assertThat(complete(client.restore(second, source("dry"), order -> order.setDryRun(true)))
                        .getMessage())
                .contains("with all of its binary log");
        assertThat(complete(client.restore(second, source(db) + "?test")).getMessage())
                .contains("was loaded into a scratch server");
        assertThat(sql("", "SHOW DATABASES; SELECT user FROM mysql.user")).doesNotContain("holdfast", "dry");

        // Without the dump's own piece, and then with a newer dump.
        insert(db, "four");
        Backup third = follow(db, second).complete();
        assertThat(rows(third, "")).endsWith("three,four");
        Backup newer = dump(db);
        insert(db, "five");
        assertThat(rows(follow(db, newer, third).complete(), "")).endsWith("three,four,five");
    }

    @Test
    void aUserWithTheDocumentedPrivilegesContinuesACheckpoint() throws Exception {
        String db = database();
        sql("", """
                CREATE USER backup@localhost; GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, EXECUTE ON %s.* TO backup@localhost;
                GRANT SELECT ON mysql.* TO backup@localhost; GRANT %s ON *.* TO backup@localhost\
                """.formatted(
                        db,
                        method().equals("mysql")
                                ? "SHOW_ROUTINE, RELOAD, REPLICATION CLIENT, REPLICATION SLAVE"
                                : "BINLOG MONITOR, SLAVE MONITOR, REPLICATION SLAVE"));
        client.sh("cd agent/databases; (cat %1$s.conf; echo user = backup) > %1$s@backup.conf".formatted(method()));
        String source = db + "?server:backup";
        Backup dump = dump(source);
        insert(db, "early");
        Backup job = follow(source, List.of(() -> insert(db, "late")), dump).complete();

        assertThat(rows(follow(source, atCheckpoint(job, 0)).complete(), "")).isEqualTo("dumped,early,late");
    }

    /** Makes one of a job's checkpoints its result. */
    private static Backup atCheckpoint(Backup job, int index) {
        ByteString checkpoint = job.run().progress.stream()
                .map(Progress::getCheckpoint)
                .filter(id -> !id.isEmpty())
                .distinct()
                .toList()
                .get(index);
        job.run().outcome = job.outcome().toBuilder().setPieceHeader(checkpoint).build();
        return job;
    }

    @Test
    void aServerAtAnAddressIsFollowedOverVerifiedTls() throws Exception {
        String db = database();
        int tcpPort;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            tcpPort = free.getLocalPort();
        }
        sql("", "CREATE USER far IDENTIFIED BY 'sesame' REQUIRE SSL; GRANT ALL ON *.* TO far");
        client.sh("""
                openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt 2>/dev/null
                chmod 644 tls.key; umask 077
                printf 'host = 127.0.0.1\\nport = %d\\nuser = far\\npassword = sesame\\nca = %%s/tls.crt\\nrun-as = nobody\\nprograms = %s\\n' $PWD > agent/databases/%s@far.conf
                """.formatted(tcpPort, programs(), method()));
        String source = db + "?server:far";
        Backup second;
        stopServer("TERM");
        try {
            startAgain(
                    "--skip-networking=0 --bind-address=127.0.0.1 --port=%d --ssl-cert=$PWD/tls.crt --ssl-key=$PWD/tls.key"
                            .formatted(tcpPort));
            Backup dump = dump(source);
            insert(db, "early");
            Backup first = follow(
                            source,
                            List.of(() -> {
                                assertThat(descendants().map(BinlogShippingContract::commandLine))
                                        .anyMatch(line -> line.contains("--stop-never"))
                                        .noneMatch(line -> line.contains("sesame"));
                                sql(db, "FLUSH LOGS; INSERT INTO t (v) VALUES ('late')");
                            }),
                            dump)
                    .complete();
            insert(db, "next");
            second = follow(source, dump, first).complete();
        } finally {
            stopServer("TERM");
            startAgain("");
        }

        assertThat(rows(second, "")).isEqualTo("dumped,early,late,next");
    }

    @Test
    void aServerWhoseFolderTheAgentCannotSeeIsFollowed() throws Exception {
        String db = database();
        Backup job;
        // As with a container, an empty folder is where the server says that its logs are.
        client.sh("mv maria inside; mkdir maria");
        try {
            job = follow(db, List.of(() -> insert(db, "unseen")), dump(db)).complete();
        } finally {
            client.sh("rmdir maria; mv inside maria");
        }

        assertThat(rows(job, "")).isEqualTo("dumped,unseen");
    }

    @Test
    void aJobThatLosesItsSessionKeepsWhatWasStreamed() throws Exception {
        String db = database();
        String kills = "SELECT CONCAT('KILL ', id, ';') FROM information_schema.processlist WHERE command = 'Sleep'";
        Backup job = follow(
                db,
                List.of(() -> {
                    insert(db, "streamed");
                    sql("", sql("", kills));
                }),
                dump(db));

        assertEndsEarly(job, "ends early");
        assertThat(rows(job, "")).isEqualTo("dumped,streamed");
    }

    @Test
    void jobsDoNotPileUpConnectionsOnAnIdleServer() throws Exception {
        String db = database();
        String streams = "SELECT COUNT(*) FROM information_schema.processlist WHERE command = 'Binlog Dump'";
        Backup job = follow(db, dump(db)).complete();
        follow(db, follow(db, job).complete()).complete();

        assertThat(Integer.parseInt(sql("", streams))).isLessThanOrEqualTo(1);
    }

    private static Stream<ProcessHandle> descendants() {
        return ProcessHandle.current().descendants();
    }

    private static String commandLine(ProcessHandle process) {
        return process.info().commandLine().orElse("");
    }

    /** The program with which the running job streams the log. */
    private static ProcessHandle streamer() {
        return descendants()
                .filter(process -> process.info().command().orElse("").endsWith("binlog"))
                .collect(MoreCollectors.onlyElement());
    }

    @Test
    void aStreamThatStallsOrBreaksDelaysTheMomentsAndLosesNothing() throws Exception {
        String db = database();
        Backup job = follow(
                        db,
                        List.of(
                                () -> {
                                    client.sh("kill -STOP " + streamer().pid());
                                    insert(db, "stalled");
                                },
                                () -> {
                                    streamer().destroyForcibly();
                                    insert(db, "broken");
                                }),
                        dump(db))
                .complete();

        assertThat(rows(job, "")).isEqualTo("dumped,stalled,broken");
        // No checkpoint was made without the row.
        assertThat(rows(atCheckpoint(job, 1), "")).isEqualTo("dumped,stalled");
    }

    @Test
    void streamingLeavesNoRowsInFilesAndNoProgramRunning() throws Exception {
        String db = database();
        client.sh("mkdir %2$s; cd agent/databases; (cat %1$s.conf; echo scratch = %3$s/%2$s) > %1$s@%2$s.conf"
                .formatted(method(), db, client.dir));
        String source = db + "?server:" + db;
        follow(
                        source,
                        List.of(() -> {
                            sql(db, "INSERT INTO t (v) VALUES ('a'); FLUSH LOGS; INSERT INTO t (v) VALUES ('b')");
                            assertThat(client.sh("find %s -type f -size +0".formatted(db)))
                                    .isEmpty();
                        }),
                        dump(source))
                .complete();

        assertThat(client.sh("ls -A " + db)).isEmpty();
        assertThat(descendants().map(BinlogShippingContract::commandLine)).noneMatch(line -> line.contains("--raw"));
    }

    @Test
    void twoDatabasesOfOneServerAreStreamedSideBySide() throws Exception {
        String db = database();
        String other = database();
        Backup dump = dump(db);
        Backup otherDump = dump(other);
        List<Backup> inner = new ArrayList<>();
        Backup outer = follow(
                        db,
                        List.of(() -> {
                            ProcessHandle first = streamer();
                            inner.add(follow(other, List.of(() -> insert(other, "inner")), otherDump));
                            assertThat(first.isAlive()).isTrue();
                            insert(db, "outer");
                        }),
                        dump)
                .complete();

        assertThat(rows(outer, "")).isEqualTo("dumped,outer");
        assertThat(rows(inner.getFirst().complete(), "")).isEqualTo("dumped,inner");
    }

    @Test
    void aTransactionLargerThanTheSpoolIsStoredAndNotFetchedByTheNextJob() throws Exception {
        String db = database();
        Backup dump = dump(db);
        prepare(db, "xa");
        sql(
                db,
                "BEGIN; %s COMMIT; INSERT INTO t (v) VALUES (REPEAT('small', 2000)); XA COMMIT 'xa'"
                        .formatted("INSERT INTO t (v) VALUES (REPEAT(UUID(), 300000));".repeat(7)));
        Backup first = follow(db, dump).complete();
        insert(db, "last");
        long sentBefore = sentBytes();
        Backup second = follow(db, dump, first).complete();

        assertThat(sentBytes() - sentBefore).isLessThan(1 << 20);
        assertThat(rows(second, "")).startsWith("dumped,xa,").endsWith("smallsmallsm,last");
        String all = "SELECT id, CRC32(v) FROM t";
        assertThat(sql(lastCopy(), all)).isEqualTo(sql(db, all));
        sql("", "FLUSH LOGS");
    }

    private long sentBytes() throws IOException {
        return Long.parseLong(sql("", "SHOW GLOBAL STATUS LIKE 'Bytes_sent'").split("\t", -1)[1]);
    }

    @Test
    void aLogThatIsResetAndGrowsToItsFormerSizeIsNoticed() throws Exception {
        String db = database();
        sql("", reset());
        String before = sql("", "SHOW BINARY LOGS");
        Backup job = follow(
                db,
                List.of(() -> {
                    sql(db, "INSERT INTO t (v) VALUES ('lost'); " + reset());
                    assertThat(sql("", "SHOW BINARY LOGS")).isEqualTo(before);
                }),
                dump(db));

        assertEndsEarly(job, "purged or reset");
    }

    @Test
    void aUserWhoMayNotStreamIsToldWhatToGrant() throws Exception {
        String db = database();
        sql(
                "",
                "CREATE USER near@localhost; GRANT ALL ON *.* TO near@localhost; REVOKE REPLICATION SLAVE ON *.* FROM near@localhost");
        client.sh("cd agent/databases; (cat %1$s.conf; echo user = near) > %1$s@near.conf".formatted(method()));
        String source = db + "?server:near";

        assertAsksForNoDump(follow(source, dump(source)), "GRANT REPLICATION SLAVE ON *.*");
    }

    @Test
    void anIdleDatabaseHasEveryMoment() throws Exception {
        String db = database();
        Backup job = follow(db, List.of(() -> {}, () -> {}, () -> {}), dump(db)).complete();

        List<Long> covered = job.run().progress.stream()
                .map(Progress::getCoveredSecond)
                .filter(second -> second > 0)
                .distinct()
                .toList();
        assertThat(covered.get(1) % 3).isZero();
        assertThat(covered.get(2)).isEqualTo(covered.get(1) + 3);
        assertThat(rows(job, "")).isEqualTo("dumped");
    }

    @Test
    void aSlowStatementCountsWhenItIsCommitted() throws Exception {
        String db = database();
        List<Instant> moments = new ArrayList<>();
        Backup job = follow(
                        db,
                        List.of(() -> {
                            moments.add(Instant.ofEpochSecond((Instant.now().getEpochSecond() / 3 + 1) * 3));
                            sql(db, "INSERT INTO t (v) VALUES (CONCAT('slow', SLEEP(3.5)))");
                        }),
                        dump(db))
                .complete();

        assertThat(rows(job, "?until:" + moments.getFirst())).isEqualTo("dumped");
        assertThat(rows(job, "")).isEqualTo("dumped,slow0");
    }

    @Test
    void aDumpUnderTrafficIsContinuedExactly() throws Exception {
        for (String table : List.of("u (x INT)", "u (x FLOAT)", "u (x INT) ENGINE MyISAM")) {
            String db = database();
            sql(db, "CREATE TABLE " + table + "; CREATE TABLE keyless (x INT)");
            Backup dump;
            try (var _ = client.meanwhile(
                    "yes 'INSERT INTO keyless VALUES (1);' | head -200 | %s/%s --no-defaults -S maria.sock %s"
                            .formatted(programs(), method(), db))) {
                dump = dump(db);
            }
            assertThat(rows(follow(db, dump).complete(), "")).isEqualTo("dumped");
            assertThat(sql(lastCopy(), "SELECT COUNT(*) FROM keyless"))
                    .isEqualTo(sql(db, "SELECT COUNT(*) FROM keyless"));
        }
    }

    @Test
    void aPieceHasNothingOfTheNeighbour() throws Exception {
        String db = database();
        String other = database();
        Backup dump = dump(db);
        sql(other, """
                /*!80000 SET binlog_rows_query_log_events = ON */;
                INSERT INTO t (v) VALUES ('wage'); CREATE TABLE u (x INT) COMMENT 'wage';
                BEGIN; INSERT INTO t (v) VALUES ('wage'); SAVEPOINT s; INSERT INTO $DB.t (v) VALUES ('own'); COMMIT;
                UPDATE $DB.t a, t b SET a.v = CONCAT(a.v, '+'), b.v = 'wage!' WHERE b.id = 1;
                UPDATE t b, $DB.t a SET a.v = CONCAT(a.v, '+'), b.v = 'wage?' WHERE b.id = 1;
                USE $DB; CREATE USER u$DB IDENTIFIED BY 'wage'; GRANT SELECT ON $DB.* TO u$DB\
                """.replace("$DB", db));
        Backup job = follow(db, dump).complete();

        complete(client.restore(job, client.dir.resolve(db).toString()));
        assertThat(client.sh("cat %s/binlog/*/*/* | %s/%s --no-defaults -vv -"
                        .formatted(db, programs(), method().equals("mysql") ? "mysqlbinlog" : "mariadb-binlog")))
                .contains("own++")
                .doesNotContain("wage");
        assertThat(client.sh("grep -rl wage %s || true".formatted(db))).isEmpty();
        assertThat(rows(job, "")).isEqualTo("dumped++,own++");
    }

    private void prepare(String database, String name) throws IOException {
        sql(
                database,
                "XA START '%1$s'; INSERT INTO t (v) VALUES ('%1$s'); XA END '%1$s'; XA PREPARE '%1$s'".formatted(name));
    }

    @Test
    void xaTransactionsCountWhenTheyAreCommitted() throws Exception {
        String db = database();
        prepare(db, "old");
        prepare(database(), "foreign");
        sql("", "FLUSH LOGS");
        Backup dump = dump(db);
        for (String name : List.of("across", "undone", "open")) {
            prepare(db, name);
        }
        sql(
                db,
                "XA COMMIT 'old'; XA START 'x'; INSERT INTO t (v) VALUES ('phase'); XA END 'x'; XA COMMIT 'x' ONE PHASE");
        Backup first = follow(db, dump).complete();
        Instant moment = moment();
        sql("", "XA COMMIT 'across'; XA ROLLBACK 'undone'; XA COMMIT 'foreign'");
        Backup second = follow(db, dump, first).complete();
        sql("", "XA ROLLBACK 'open'");

        assertThat(rows(second, "?until:" + moment)).isEqualTo("dumped,old,phase");
        assertThat(rows(second, "")).isEqualTo("dumped,old,across,phase");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "USE mysql; TRUNCATE `$DB` . t",
                "USE $DB; ALTER TABLE $DB.t ADD x INT",
                "DROP DATABASE $DB",
                "USE $DB; SET binlog_format = STATEMENT; DELETE FROM t"
            })
    void theLogEndsBeforeAStatementThatCannotBeReplayed(String statement) throws Exception {
        String db = database();
        Backup dump = dump(db);
        insert(db, "kept");
        Instant moment = moment();
        sql("", statement.replace("$DB", db));
        Backup job = follow(db, dump);

        assertEndsEarly(job, "cannot be replayed");
        assertThat(job.outcome().getTotals().getNeedsBaseBackup()).isTrue();
        assertThat(rows(job, "?until:" + moment)).isEqualTo("dumped,kept");
        assertAsksForDump(follow(db, dump, job), "cannot be replayed");
    }

    @Test
    void aRestoreInPlaceNeedsANewDumpAndOneOfAMissingDatabaseBringsItsAccounts() throws Exception {
        String db = database();
        sql("", "CREATE USER app; GRANT SELECT ON %s.* TO app".formatted(db));
        Backup dump = dump(db);
        insert(db, "kept");
        Backup first = follow(db, dump).complete();
        assertThat(rows(first, "")).isEqualTo("dumped,kept");
        requireThatAPlanSparesItsServer(first, source(db));
        insert(db, "replaced");
        List<UndoableRestore> restores = new ArrayList<>();
        Backup second =
                follow(db, List.of(() -> restores.add(UndoableRestore.of(client, first, source(db)))), dump, first);

        assertEndsEarly(second, "RENAME");
        assertThat(sql(db, "SELECT GROUP_CONCAT(v) FROM t")).isEqualTo("dumped,kept");
        follow(db, second, dump(db)).complete();
        restores.getFirst().undo();
        assertThat(sql(db, "SELECT GROUP_CONCAT(v) FROM t")).isEqualTo("dumped,kept,replaced");

        sql("", "DROP USER app; DROP DATABASE " + db);
        complete(client.restore(second, source(db)));
        assertThat(sql(db, "SELECT GROUP_CONCAT(v) FROM t; SHOW GRANTS FOR app"))
                .contains("dumped,kept,replaced", "GRANT SELECT");
    }

    @Test
    void aFileThatIsPurgedRightAfterItWasSentIsFollowedToItsEnd() throws Exception {
        String db = database();
        Backup job = follow(
                        db,
                        List.of(() -> {
                            insert(db, "old");
                            flushAndPurge();
                            insert(db, "new");
                        }),
                        dump(db))
                .complete();

        assertThat(rows(job, "")).isEqualTo("dumped,old,new");
    }

    private void flushAndPurge() throws IOException {
        String newest = sql("", "FLUSH LOGS; SHOW BINARY LOGS")
                .lines()
                .toList()
                .getLast()
                .split("\t", -1)[0];
        // MariaDB keeps a log until its transactions are durable.
        Waits.await()
                .until(() -> sql("", "PURGE BINARY LOGS TO '" + newest + "'; SHOW BINARY LOGS")
                        .startsWith(newest));
    }

    @Test
    void aLogThatWasPurgedOrResetNeedsANewDumpUnlessTheServerIsEmpty() throws Exception {
        String db = database();
        Backup dump = dump(db);
        Backup job = follow(db, dump).complete();
        flushAndPurge();
        assertAsksForDump(follow(db, dump, job), "purged or reset");

        Backup newer = dump(db);
        assertEndsEarly(follow(db, List.of(() -> sql("", reset())), newer), "purged or reset");
        sql(db, "DROP TABLE t");
        assertAsksForNoDump(follow(db, newer), "has no tables", "back up this client");
        assertAsksForDump(follow(db), "has no dump");
    }

    @Test
    void aCleanRestartIsFollowedAndACrashIsNot() throws Exception {
        String db = database();
        Backup dump = dump(db);
        Backup stopped = follow(
                db,
                List.of(() -> {
                    insert(db, "last");
                    stopServer("TERM");
                }),
                dump);
        startAgain("");
        assertEndsEarly(stopped, "ends early");
        assertThat(rows(stopped, "")).isEqualTo("dumped,last");

        Backup crashed = follow(
                db,
                List.of(() -> {
                    insert(db, "crash");
                    stopServer("KILL");
                }),
                dump,
                stopped);
        startAgain("");
        assertThat(rows(crashed, "")).isEqualTo("dumped,last,crash");
        assertAsksForDump(follow(db, dump, crashed), "crashed");
    }

    @Test
    void aServerThatIsAnotherOneOrHasNoLogAsksForNoDump() throws Exception {
        String db = database();
        Backup dump = dump(db);
        try {
            stopServer("TERM");
            client.sh("ln -sf maria moved");
            startAgain("--datadir=$PWD/moved");
            assertAsksForNoDump(follow(db, dump), "not the server of the last dump");
            stopServer("TERM");
            startAgain("--skip-log-bin --binlog-format=MIXED");
            assertAsksForNoDump(follow(db, dump), "log_bin = binlog, binlog_format = ROW");
            dump = dump(db);
        } finally {
            stopServer("TERM");
            startAgain("");
        }
        assertAsksForDump(follow(db, dump), "no position");
    }

    @Test
    void whatTheLogWouldMissIsRefused() throws Exception {
        String db = database();
        sql(
                database(),
                "CREATE TABLE %s.child (id INT, FOREIGN KEY (id) REFERENCES crm%d.t (id) ON DELETE CASCADE)"
                        .formatted(db, names));
        assertAsksForNoDump(follow(db), "child cascades");

        sql("", "CREATE USER weak@localhost; GRANT ALL ON %s.* TO weak@localhost".formatted(db));
        client.sh("cd agent/databases; (cat %1$s.conf; echo user = weak) > %1$s@weak.conf".formatted(method()));
        assertAsksForNoDump(follow(db + "?server:weak"), "needs GRANT", "ON *.*");
    }
}
