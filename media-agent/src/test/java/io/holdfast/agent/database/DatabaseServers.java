package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;

/** A client with Debian's own servers. Each class of tests has a new one, and starts the servers that it needs. Needs root. */
@Timeout(600)
abstract class DatabaseServers {
    static final String PG = "PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH; runuser -u postgres -- ";
    private static final String SMALL_MARIADB =
            "--no-defaults --user=mysql --innodb-log-file-size=16M --innodb-flush-log-at-trx-commit=0";

    static ClientMachine client;
    static int port;

    private static boolean hasPostgres;
    private static boolean hasMariaDb;

    @BeforeAll
    static void startClient() throws Exception {
        client = new ClientMachine();
        hasPostgres = false;
        hasMariaDb = false;
    }

    static void startPostgres() throws IOException {
        try (ServerSocket free = new ServerSocket(0)) {
            port = free.getLocalPort();
        }
        hasPostgres = true;
        client.sh("""
                install -d -o postgres pg wal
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
                """.replace("$PG", PG).replace("$PORT", "" + port));
    }

    /** The folder with the programs of a package that the system does not have. */
    static String programsOf(String name) {
        return System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test") + "/" + name + "/bin";
    }

    static void startMariaDb() throws IOException {
        startMariaDb("");
    }

    static void startMariaDb(String options) throws IOException {
        hasMariaDb = true;
        client.sh("""
                install -d -o mysql maria
                mariadb-install-db %s --datadir=$PWD/maria --skip-test-db >/dev/null
                echo "socket = $PWD/maria.sock" | tee agent/databases/mysql.conf > agent/databases/mariadb.conf
                """.formatted(SMALL_MARIADB));
        runMariaDb(options);
    }

    /** Starts the server in the folder that {@link #startMariaDb} has made. */
    static void runMariaDb(String options) throws IOException {
        client.sh("""
                mariadbd %s --datadir=$PWD/maria --socket=$PWD/maria.sock --skip-networking --log-bin=bin \\
                    --binlog-format=ROW --gtid-strict-mode --log-bin-trust-function-creators %s >maria.log 2>&1 &
                until mariadb-admin --no-defaults -S maria.sock ping >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
                """.formatted(SMALL_MARIADB, options));
    }

    @AfterAll
    static void stop() throws Exception {
        try (ClientMachine _ = client) {
            if (hasPostgres) {
                client.sh(PG + "pg_ctl stop -s -m immediate -D pg || true");
            }
            if (hasMariaDb) {
                client.sh("mariadb-admin --no-defaults -S maria.sock shutdown");
            }
        }
    }

    static String psql(String database) {
        return "/usr/sbin/runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 -h $PWD -p " + port + " " + database;
    }

    static String pg(String database, String sql) throws IOException {
        return client.sh(psql(database) + " <<'END'\n" + sql + "\nEND");
    }

    static String maria(String database, String sql) throws IOException {
        return client.sh("mariadb --no-defaults -S maria.sock -BN " + database + " <<'END'\n" + sql + "\nEND");
    }

    /** A whole second between what was committed before the call, and what is after it. */
    static Instant moment() {
        Instant moment = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        Waits.await().until(() -> Instant.now().isAfter(moment.plusMillis(50)));
        return moment;
    }

    /** The backup of a folder that has the files of a dump. */
    static Backup ofFiles(String folder) throws IOException {
        // Small files of one owner would share a chunk, which streams never do.
        client.sh("for file in $(find " + folder + " -type f); do chown $((n += 1)) $file; done");
        JobOrder order =
                client.fixture.backupOrder(client.dir.resolve(folder), "full").build();
        return new Backup(order, client.fixture.run(order)).complete();
    }

    static void assertNothingIsLeft() throws IOException {
        if (hasPostgres) {
            assertThat(pg(
                            "postgres",
                            "SELECT datname FROM pg_database UNION SELECT slot_name FROM pg_replication_slots"))
                    .doesNotContain("holdfast");
        }
        if (hasMariaDb) {
            assertThat(maria("", "SHOW DATABASES")).doesNotContain("holdfast");
        }
    }

    /** Tries a backup as each kind of stranger's, with and without a dry run. */
    static void requireStrangersAreRefused(Backup backup, String target) throws IOException {
        Map<String, Consumer<RestoreOrder.Builder>> strangers = Map.of(
                "another client's", client::foreign,
                "another machine", order -> order.setElsewhere(true),
                "was revoked", order -> order.setRevoked(true));
        for (boolean dryRun : List.of(true, false)) {
            strangers.forEach((why, how) -> assertThat(ClientMachine.failed(
                            client.restore(backup, target, how.andThen(order -> order.setDryRun(dryRun)))))
                    .contains(
                            "Nothing was restored",
                            why,
                            "--target '"
                                    + target
                                    + (why.contains("revoked") ? "?trusted,though-revoked'" : "?trusted'")));
        }
        assertNothingIsLeft();
    }

    /** Tries a plan's restore of a backup, as the other machine would, onto the server that it was taken from. */
    static void requireThatAPlanSparesItsServer(Backup backup, String target) {
        for (boolean dryRun : List.of(true, false)) {
            assertThat(ClientMachine.failed(client.restore(
                            backup, target, order -> byPlan(order).setDryRun(dryRun))))
                    .contains("the very server", "client confirm", "--always");
        }
    }

    static RestoreOrder.Builder byPlan(RestoreOrder.Builder order) {
        return order.setByPlan(true).setElsewhere(true).setTrusted(true).setOverwrite(RestoreOrder.Overwrite.ALWAYS);
    }

    /** @param all the server's databases, {@code next door} among them */
    static void requireNeighboursAreSpared(Backup backup, String target, List<String> all) throws IOException {
        List<String> own =
                all.stream().filter(name -> !name.equals("next door")).toList();
        for (boolean dryRun : List.of(true, false)) {
            assertThat(ClientMachine.failed(client.restore(
                            backup,
                            target,
                            order -> order.setElsewhere(true)
                                    .setTrusted(true)
                                    .addAllOwnSource(own)
                                    .setDryRun(dryRun))))
                    .contains("other databases (next door)", ",shared");
        }
        assertThat(ClientMachine.failed(client.restore(
                        backup,
                        target,
                        order -> client.foreign(order.setTrusted(true).addAllOwnSource(all)))))
                .as("another client's databases may have the same names")
                .contains("other databases");
        assertNothingIsLeft();
        ClientMachine.complete(client.restore(
                backup,
                target,
                order -> order.setElsewhere(true).setTrusted(true).addAllOwnSource(all)));
    }

    static final String SHOP = """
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

    static String whole(String database) throws IOException {
        return maria(database, """
                SELECT id, HEX(v), HEX(b) FROM t; SELECT * FROM seen; SELECT * FROM w; SELECT x FROM kept FOR SYSTEM_TIME ALL ORDER BY x;
                SELECT @@collation_database, (SELECT count(*) FROM information_schema.events WHERE event_schema = DATABASE()),
                  (SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = DATABASE());
                """);
    }

    /** The backup of a client whose dump program writes this. */
    static Backup forged(String dump) throws IOException {
        client.program("forge/mariadb-dump", "cat <<'DUMP'\n" + dump + "\nDUMP");
        client.sh(
                "(cat agent/databases/mariadb.conf; echo programs = $PWD/forge; echo logs = no) > agent/databases/mariadb@forge.conf");
        return client.backup("mariadb://sys?server:forge").complete();
    }
}
