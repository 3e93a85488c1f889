package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Continuous protection of a real MySQL, with GTIDs. */
class MySqlShippingIT extends BinlogShippingContract {
    private static final String SERVER = programsOf("mysql")
            + "/mysqld --no-defaults --user=mysql --datadir=$PWD/maria --innodb-redo-log-capacity=16M --innodb-flush-log-at-trx-commit=0 --sync-binlog=0";

    @BeforeAll
    static void start() throws IOException {
        client.sh("""
                install -d -o mysql maria; %s --initialize-insecure
                printf 'socket = %%s/maria.sock\\nprograms = %s\\n' $PWD > agent/databases/mysql.conf
                """.formatted(SERVER, programsOf("mysql")));
        run("");
    }

    private static void run(String options) throws IOException {
        client.sh("""
                %s --socket=$PWD/maria.sock --pid-file=pid --skip-networking --mysqlx=0 --gtid-mode=ON --enforce-gtid-consistency=ON %s >maria.log 2>&1 &
                until %s/mysqladmin --no-defaults -S maria.sock ping >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
                """.formatted(SERVER, options, programsOf("mysql")));
    }

    @AfterAll
    static void stopMySql() throws IOException {
        stopServer("KILL");
    }

    @Override
    String method() {
        return "mysql";
    }

    @Override
    String programs() {
        return programsOf("mysql");
    }

    @Override
    String reset() {
        return "RESET BINARY LOGS AND GTIDS";
    }

    @Override
    void startAgain(String options) throws IOException {
        run(options);
    }

    @Test
    void aCompressedTransactionEndsTheLog() throws Exception {
        String db = database();
        Backup job = follow(
                db,
                List.of(() -> sql(
                        db, "SET binlog_transaction_compression = ON; INSERT INTO t (v) VALUES (REPEAT('zip', 999))")),
                dump(db));

        assertEndsEarly(job, "binlog_transaction_compression = OFF");
    }

    @Test
    void taggedAndAnonymousTransactionsAreReplayed() throws Exception {
        String db = database();
        Backup dump = dump(db);
        sql(db, """
                SET gtid_next = 'AUTOMATIC:tag'; INSERT INTO t (v) VALUES ('tagged'); SET gtid_next = 'AUTOMATIC';
                SET GLOBAL gtid_mode = ON_PERMISSIVE; SET GLOBAL gtid_mode = OFF_PERMISSIVE; INSERT INTO t (v) VALUES ('anonymous');
                SET GLOBAL gtid_mode = ON_PERMISSIVE\
                """);
        Backup job;
        try {
            job = follow(db, dump);
        } finally {
            sql("", "SET GLOBAL gtid_mode = ON");
        }

        assertThat(rows(job.complete(), "")).isEqualTo("dumped,tagged,anonymous");
        assertThat(rows(follow(db, dump, job).complete(), "")).isEqualTo("dumped,tagged,anonymous");
        // In this mode the server sends no anonymous transaction, so a job that still lacks one needs a dump.
        Backup late = follow(db, dump);
        assertThat(late.outcome().getMessage() + late.run().log).contains("refuses to send");
        assertThat(late.outcome().getTotals().getNeedsBaseBackup()).isTrue();
        follow(db, dump(db)).complete();
    }

    @Test
    void aDumpThatCannotPauseTheWritersSucceedsAndTheLogGoesOn() throws Exception {
        String db = database();
        Backup first = follow(db, dump(db)).complete();
        client.sh("%s/mysql --no-defaults -S maria.sock %s -e 'LOCK TABLES t WRITE; DO SLEEP(99)' >/dev/null 2>&1 &"
                .formatted(programs(), database()));
        String holder = "SELECT id FROM performance_schema.processlist WHERE info LIKE 'DO SLEEP%'";
        Waits.await().until(() -> !sql("", holder).isEmpty());
        Backup busy;
        try {
            client.backup(source(db)).complete(); // without continuous protection, it takes no lock
            busy = tryDump(db);
        } finally {
            sql("", "KILL " + sql("", holder));
        }
        insert(db, "later");

        assertEndsEarly(busy, "could not pause the writers");
        assertThat(rows(busy, "")).isEqualTo("dumped");
        assertThat(rows(follow(db, busy, first).complete(), "")).isEqualTo("dumped,later");
    }

    @Test
    void mariaDbsProgramsDoNotReplayIt() throws Exception {
        String db = database();
        Backup dump = dump(db);
        insert(db, "logged");
        client.sh("cp agent/databases/mysql.conf agent/databases/mariadb.conf");

        assertThat(failed(client.restore(follow(db, dump).complete(), "mariadb://other")))
                .contains("Restore it to mysql://");
    }
}
