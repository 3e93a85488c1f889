package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Old versions of SQLite, and damaged targets. */
class SqliteIT extends DatabaseServers {
    private static String source(String file) {
        return "sqlite://" + client.dir.resolve(file);
    }

    private static void useOldSqlite() throws IOException {
        String programs = programsOf("sqlite-old");
        assertThat(client.sh(programs + "/sqlite3 -version")).startsWith("3.34.");
        client.sh("echo programs = " + programs + " > agent/databases/sqlite.conf");
    }

    @AfterEach
    void useTheSystemsSqlite() throws IOException {
        client.sh("rm -f agent/databases/sqlite.conf");
    }

    @Test
    void aVersionWithoutSafeModeBacksUpAndRestores() throws Exception {
        useOldSqlite();
        for (String journal : List.of("wal", "delete")) {
            client.sh("sqlite3 %1$s 'PRAGMA journal_mode = %1$s; CREATE TABLE t AS SELECT 7'".formatted(journal));
            Backup backup = client.backup(source(journal)).complete();
            client.sh("sqlite3 " + journal + " 'DELETE FROM t'");

            for (String target : List.of(journal, journal + "-copy")) {
                complete(client.restore(backup, source(target), ClientMachine::overwrite));
                assertThat(client.sh("sqlite3 " + target + " 'SELECT * FROM t'"))
                        .isEqualTo("7");
            }
        }
    }

    @Test
    void aVersionWithoutSafeModeRunsNothingOfTheSchema() throws Exception {
        useOldSqlite();
        Files.writeString(client.dir.resolve("forge.sql"), """
                .dbconfig defensive off
                CREATE TABLE t (a); INSERT INTO t VALUES (1); ANALYZE; PRAGMA writable_schema = ON;
                UPDATE sqlite_master SET sql = 'CREATE TABLE t (a CHECK (writefile(''%1$s'', a)))' WHERE name = 't';
                UPDATE sqlite_master SET type = 'view', rootpage = 0,
                  sql = 'CREATE VIEW sqlite_stat1 AS SELECT 1 tbl, 1 idx, edit(1, ''touch %1$s'') stat' WHERE name = 'sqlite_stat1';
                """.formatted(client.dir.resolve("proof")));
        client.sh("sqlite3 forged < forge.sql");

        Backup backup = client.backup(source("forged")).complete();

        assertThat(client.restore(backup, source("forged2")).outcome.getMessage())
                .endsWith("is restored");
        assertThat(client.dir.resolve("proof")).doesNotExist();
    }

    @Test
    void aDryRunKnowsOfAFolderThatIsClosedOrFull() throws Exception {
        client.sh(
                "sqlite3 large 'CREATE TABLE t AS SELECT zeroblob(2000000)'; install -d -o nobody -m 555 closed; mkdir full; mount -t tmpfs -o size=1m full full");
        try {
            Backup backup = client.backup(source("large")).complete();
            assertThat(failed(client.restore(backup, source("closed/db"), order -> order.setDryRun(true))))
                    .contains("may not write");
            assertThat(failed(client.restore(backup, source("full/db"), order -> order.setDryRun(true))))
                    .contains("bytes free");
        } finally {
            client.sh("umount full");
        }
    }

    @Test
    void aVersionThatIsTooOldIsNamed() throws Exception {
        client.program("ancient/sqlite3", "echo 3.26.0 2018-12-01");
        client.sh("touch any; echo programs = $PWD/ancient > agent/databases/sqlite.conf");

        assertThat(failed(client.backup(source("any")).run())).contains("3.26.0", "3.31");
    }

    @Test
    void aDamagedDatabaseIsReplaced() throws Exception {
        client.sh("install -d -o nobody app; runuser -u nobody -- sqlite3 app/db 'CREATE TABLE t AS SELECT 7'");
        Backup backup = client.backup(source("app/db")).complete();
        for (String damage : List.of("seq 3000 > app/db", "truncate -s 2000 app/db")) {
            client.sh(damage + "; chmod 640 app/db");

            assertThat(client.restore(backup, source("app/db"), ClientMachine::overwrite)
                            .outcome
                            .getMessage())
                    .endsWith("is replaced");

            assertThat(client.sh("sqlite3 app/db 'SELECT * FROM t'; stat -c '%n %U %a' app/*"))
                    .isEqualTo("7\napp/db nobody 640");
        }
    }

    @Test
    void aDeletedDatabaseComesBackWithItsOwner() throws Exception {
        for (String owner : List.of("4711:4712", "65534:65534")) {
            client.sh("sqlite3 owned 'CREATE TABLE t (n)'; chmod 660 owned; chown " + owner + " owned");
            Backup backup = client.backup(source("owned")).complete();
            client.sh("rm owned");

            complete(client.restore(backup, source("owned")));
            assertThat(client.sh("stat -c '%u:%g %a' owned; rm owned")).isEqualTo(owner + " 660");

            client.restore(backup, source("owned"), client::foreign);
            assertThat(client.sh("stat -c '%u:%g %a' owned; rm owned")).isEqualTo("0:0 600");

            client.sh("install -d -o daemon theirs; rm -f theirs/db");
            assertThat(client.restore(backup, source("theirs/db")).log.toString())
                    .contains("chown");
        }
    }
}
