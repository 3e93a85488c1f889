package io.holdfast.agent.database;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Backups and restores with a real MySQL server and its own programs. */
class MySqlIT extends MariaDbFamilyContract {
    @BeforeAll
    static void start() throws IOException {
        String programs = programsOf("mysql");
        client.sh("""
                PATH=%s:$PATH; install -d -o mysql maria
                small="--no-defaults --user=mysql --datadir=$PWD/maria --innodb-redo-log-capacity=16M --innodb-flush-log-at-trx-commit=0 --sync-binlog=0"
                mysqld $small --initialize-insecure
                mysqld $small --socket=$PWD/maria.sock --skip-networking --mysqlx=0 --gtid-mode=ON --enforce-gtid-consistency=ON >maria.log 2>&1 &
                until mysqladmin --no-defaults -S maria.sock ping >/dev/null 2>&1; do kill -0 $!; sleep 0.2; done
                """.formatted(programs));
        use("mysql", programs, "mysqldump --set-gtid-purged=OFF", "EXECUTE");
    }

    @AfterAll
    static void stopMySql() throws IOException {
        client.sh(programsOf("mysql") + "/mysqladmin --no-defaults -S maria.sock shutdown");
    }

    @Test
    void aRestoreTestLoadsTheDumpIntoAScratchServer() throws IOException {
        client.sh(programsOf("mysql")
                + "/mysql --no-defaults -S maria.sock -e 'CREATE DATABASE tested; CREATE TABLE tested.t (n INT)'");
        client.sh("printf 'socket = %s/maria.sock\\nprograms = %s\\n' $PWD "
                + programsOf("mysql")
                + " > agent/databases/mysql@tested.conf");
        ScratchServerIT.assertLoaded("mysql://tested?server:tested");
    }
}
