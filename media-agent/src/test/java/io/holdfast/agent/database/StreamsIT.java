package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What all methods that stream have in common, and those without a server: SQLite, programs, volumes. */
@SuppressWarnings("try")
class StreamsIT extends DatabaseServers {
    @BeforeAll
    static void start() throws IOException {
        startPostgres();
        startMariaDb();
    }

    @Test
    void sqliteIsOfOneMomentWithEitherJournal() throws Exception {
        client.sh("install -d -o nobody app");
        for (String journal : new String[] {"wal", "delete"}) {
            String sqlite = "/usr/sbin/runuser -u nobody -- sqlite3 -cmd '.timeout 60000' app/" + journal;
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
            try (var _ = client.meanwhile(
                    sqlite + " 'PRAGMA synchronous = OFF; " + (move + "PRAGMA wal_checkpoint;").repeat(5) + "'")) {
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
            complete(client.restore(backup, source, ClientMachine::overwrite));
            assertThat(client.sh(sqlite + " 'SELECT count(*) FROM a'")).isEqualTo("20000");
        }
        assertThat(client.sh("stat -c '%U %a' app/* | sort -u; ls app"))
                .startsWith("nobody 644\n")
                .doesNotContain("holdfast", "root");

        client.sh(
                "sqlite3 secret 'CREATE TABLE t (x)'; chmod 600 secret; runuser -u nobody -- ln -s ../secret app/link; echo text > app/text");
        assertThat(failed(client.backup("sqlite://" + client.dir + "/app/link").run()))
                .contains("is a symlink");
        client.sh("ln secret app/hard");
        assertThat(failed(client.backup("sqlite://" + client.dir + "/app/hard").run()))
                .contains("unable to open");
        assertThat(failed(client.backup("sqlite://" + client.dir + "/app/text").run()))
                .contains("not a database");
    }

    @Test
    void noConstraintOfAnSqliteBackupIsRun() throws Exception {
        Path proof = client.dir.resolve("proof");
        Files.writeString(client.dir.resolve("forge.sql"), """
                .dbconfig defensive off
                CREATE TABLE t (a); INSERT INTO t VALUES (1); PRAGMA writable_schema = ON;
                UPDATE sqlite_master SET sql = 'CREATE TABLE t (a CHECK (writefile(''%s'', a)))';
                """.formatted(proof));
        client.sh("sqlite3 forged < forge.sql");
        String source = "sqlite://" + client.dir + "/forged";
        Backup backup = client.backup(source).complete();
        complete(client.restore(backup, source + "-own"));
        complete(client.restore(backup, source + "-foreign", client::foreign));
        complete(client.restore(backup, source + "-own", ClientMachine::overwrite));
        assertThat(proof).doesNotExist();
    }

    /** SQLite reads its statistics with the schema, whatever it is asked. Unbounded, these take 1 GB. */
    @Test
    void theStatisticsOfAnSqliteBackupTakeLittleMemory() throws Exception {
        Files.writeString(client.dir.resolve("greedy.sql"), """
                .dbconfig defensive off
                CREATE TABLE t (a PRIMARY KEY); INSERT INTO t VALUES (1); ANALYZE; PRAGMA writable_schema = ON;
                UPDATE sqlite_master SET sql = 'CREATE TABLE sqlite_stat1 (tbl, idx, x, stat AS (length(hex(zeroblob(300000000 + length(tbl))))))'
                WHERE name = 'sqlite_stat1';
                """);
        client.sh("sqlite3 greedy < greedy.sql");
        String source = "sqlite://" + client.dir + "/greedy";
        assertThat(failed(client.backup(source).run())).contains("out of memory");

        client.program("blind/sqlite3", "echo 0; echo 1; echo delete; cat >/dev/null");
        client.sh("echo programs = $PWD/blind > agent/databases/sqlite.conf");
        Backup forged = client.backup(source);
        client.sh("rm agent/databases/sqlite.conf");
        assertThat(failed(client.restore(forged.complete(), source + "-copy", client::foreign)))
                .contains("out of memory")
                .doesNotContain("trusted");
    }

    @Test
    void noFileOfAnSqliteDatabaseLeadsToAnother() throws Exception {
        client.sh("mkdir his; sqlite3 hers 'CREATE TABLE t (x)'; cp hers his/a; cp hers his/b;"
                + " ln -s .. his/up; ln -s ../hers his/link; ln -s ../hers his/a-wal;"
                + " mkdir his/below; ln -s below his/down");
        String his = "sqlite://" + client.dir + "/his/";
        Backup backup = client.backup(his + "b").complete();
        for (String name : new String[] {"up/hers", "link", "a", "down/../b"}) {
            assertThat(failed(client.backup(his + name).run())).contains("symlink");
            assertThat(failed(client.restore(backup, his + name, ClientMachine::overwrite)))
                    .contains("symlink");
        }
        for (String name : new String[] {"/hers", "/hers\0-mj0123459AB"}) {
            Files.write(client.dir.resolve("his/b-journal"), journal(client.dir + name));
            assertThat(failed(client.backup(his + "b").run())).contains("forged");
        }
        Files.write(client.dir.resolve("his/b-journal"), journal(client.dir + "/hers-mj0123459AB"));
        var _ = client.backup(his + "b").complete();
        client.sh("ln -f his/b his/b-journal");
        assertThat(failed(client.backup(his + "b").run())).contains("hard link");
        assertThat(client.dir.resolve("hers")).exists();
    }

    /** A hot one, without pages, of a database that has two. */
    private static byte[] journal(String superJournal) {
        long magic = 0xd9d505f920a163d7L;
        ByteBuffer bytes = ByteBuffer.allocate(532 + superJournal.length());
        bytes.putLong(magic).putLong(0).putInt(2).putInt(512).putInt(4096).position(516);
        bytes.put(superJournal.getBytes(StandardCharsets.UTF_8)).putInt(superJournal.length());
        return bytes.putInt(superJournal.chars().sum()).putLong(magic).array();
    }

    @Test
    void execRunsOnlyWhatTheClientAllows() throws Exception {
        assertThat(failed(client.backup("exec://ldap").run())).contains("exec/ldap/backup", "does not allow");
        assertThatThrownBy(() -> client.backup("exec://../hooks")).hasMessageContaining("not a plain name");
        assertThatThrownBy(() -> client.backup("rman://a;reboot")).hasMessageContaining("not a plain name");
        client.program("agent/exec/ldap/backup", "echo \"$HOLDFAST_WHAT $*\"");
        client.program("agent/exec/ldap/restore", "cat > \"$HOLDFAST_WHAT.$HOLDFAST_BYTES.$HOLDFAST_OVERWRITE\"");
        assertThat(failed(client.backup("exec://ldap/people?-n:1").run())).contains("parameter '-n:1'");
        client.sh("printf '%s\\n' -n:1 > agent/exec/ldap/parameters");
        Backup backup = client.backup("exec://ldap/people?-n:1").complete();
        complete(client.restore(backup, "exec://ldap/copy"));
        client.sh("mv agent/exec/ldap/backup unsaved");
        assertThat(failed(client.restore(
                        backup,
                        "exec://ldap/copy",
                        order -> ClientMachine.overwrite(order.setDryRun(true).setUndo(RestoreOrder.Undo.REQUIRED)))))
                .contains("exec/ldap/backup");
        client.sh("mv unsaved agent/exec/ldap/backup");
        assertThat(client.dir.resolve("agent/exec/ldap/copy.12.false")).hasContent("people -n:1");
        assertThat(failed(client.restore(backup, "exec://ldap/copy", client::foreign)))
                .contains("restore-foreign", "?trusted");
        assertThat(failed(client.restore(backup, "postgres://x"))).contains("not a dump of this method");
        client.sh("chmod -x agent/exec/ldap/restore");
        assertThat(failed(client.restore(backup, "exec://ldap/copy"))).contains("not executable", "chmod +x");
        client.sh("chmod o+w agent/exec/ldap");
        assertThat(failed(client.backup("exec://ldap").run())).contains("chmod go-w");
    }

    @Test
    void aDumpThatFailsHalfWayIsInNoPiece() throws Exception {
        client.program("agent/exec/half/backup", "head -c 9M /dev/urandom; echo tape broke >&2; exit 1");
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
        Outcome asFiles = client.restore(several, client.dir + "/as-files").outcome;
        assertThat(asFiles.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(asFiles.getMessage()).contains("incomplete at /exec:/half", "tape broke");
        assertThat(client.sh("cd as-files; find . -type f | sort"))
                .isEqualTo("./exec:/good/stream\n." + client.dir + "/files/a");
        assertThat(failed(client.restore(several, "exec://half", order -> order.setFrom("exec:/half"))))
                .contains("no dump at");
    }

    @Test
    void aVolumeIsReachedOnlyAsTheClientAllowsAndLeadsNowhereElse() throws Exception {
        client.sh(
                "mkdir -p nas/xyz; echo far > nas/xyz/a; ln -s $PWD/outside nas/link; mkdir outside; echo secret > outside/a");
        String source = "files:///xyz?IP:10.10.11.99";
        assertThat(failed(client.backup(source).run())).contains("no volume 10.10.11.99");
        client.sh("echo 10.10.11.99 $PWD/nas none bind > agent/volumes");
        Backup backup = client.backup(source).complete();
        assertThat(client.backup(source).complete().outcome().getFilesUnchanged())
                .isEqualTo(1);
        assertThat(failed(client.backup("files:///link?IP:10.10.11.99").run())).contains("symlink");
        assertThatThrownBy(() -> client.backup("files:///../..?IP:10.10.11.99"))
                .hasMessageContaining("no folder of a volume");
        assertThat(failed(client.restore(backup, "files:///copy?IP:10.10.11.99")))
                .contains("may only read");
        client.sh("echo 10.10.11.99 $PWD/nas none bind,rw > agent/volumes");
        assertThat(failed(client.restore(backup, "files:///link?IP:10.10.11.99", ClientMachine::overwrite)))
                .contains("symlink");
        complete(client.restore(backup, "files:///copy?IP:10.10.11.99"));
        complete(client.restore(backup, "files:///granted?IP:10.10.11.99", client::foreign));
        assertThat(client.sh("cat nas/copy/a nas/granted/a outside/a")).isEqualTo("far\nfar\nsecret");
        assertThat(client.sh("cat /proc/self/mountinfo")).doesNotContain(client.dir + "/nas");
    }

    /** What this process, and the programs that it has waited for, have written to files. */
    private static long writtenToFiles() throws IOException {
        return Long.parseLong(
                Files.readString(Path.of("/proc/self/io")).replaceFirst("(?s).*\nwrite_bytes: (\\d+).*", "$1"));
    }

    @Test
    void noDumpIsCopiedToADisk() throws Exception {
        pg("postgres", "CREATE DATABASE big");
        pg("big", "CREATE TABLE t AS SELECT repeat(md5(i::text), 8) FROM generate_series(1, 20000) i");
        maria("", """
                CREATE DATABASE big; CREATE TABLE big.t SELECT REPEAT(MD5(seq), 8) AS v FROM mysql.seq_1_to_20000;
                CREATE DATABASE bigf; CREATE TABLE bigf.t (f FLOAT) SELECT v FROM big.t;
                """);
        client.sh("sqlite3 big 'CREATE TABLE t AS SELECT randomblob(256) FROM generate_series(1, 20000)'");

        for (String source :
                List.of("postgres://big", "mariadb://big", "mariadb://bigf", "sqlite://" + client.dir + "/big")) {
            long before = writtenToFiles();
            Backup backup = client.backup(source).complete();
            long size = backup.outcome().getSourceBytes();
            assertThat(writtenToFiles() - before).as(source).isLessThan(size / 5);

            complete(client.restore(backup, client.dir + "/files-" + size));
            assertThat(writtenToFiles() - before).as("a copy is seen").isGreaterThan(size / 2);
        }
    }
}
