package io.holdfast.agent.database;

import static io.holdfast.agent.database.ClientMachine.complete;
import static io.holdfast.agent.database.ClientMachine.failed;
import static io.holdfast.agent.database.PgTestServer.DEBIAN;
import static io.holdfast.agent.database.PgTestServer.NEWEST;
import static io.holdfast.agent.database.PostgresVersionsIT.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A server that is restored in place gets its own configuration, and a dry run knows what would keep it from starting. */
class PgConfigIT extends WalServers {
    /** An address for documentation, which no machine has. */
    private static final String OTHER_MACHINE = "192.0.2.7";

    /** A cluster in Debian's layout, below a root of its own. */
    private record Cluster(String name, int port) implements AutoCloseable {
        private static final String ROOT = "PG_CLUSTER_CONF_ROOT=$PWD/etc ";

        static Cluster create(String name) throws IOException {
            Cluster cluster;
            try (ServerSocket free = new ServerSocket(0)) {
                cluster = new Cluster(name, free.getLocalPort());
            }
            client.sh("""
                    mkdir -p etc; install -d -o postgres $N.run
                    $ROOTpg_createcluster -d $PWD/$N -s $PWD/$N.run -l $PWD/$N.log -p $PORT -o ssl=off -o fsync=off \\
                        -o external_pid_file=$PWD/$N.pid $V $N -- -N --wal-segsize=1
                    printf 'socket = %s\\nport = $PORT\\ndata-directory = %s\\nconfig-file = %s\\n' \\
                        $PWD/$N.run $PWD/$N $PWD/etc/$V/$N/postgresql.conf > agent/databases/postgres@$N.conf
                    """.replace("$ROOT", ROOT)
                    .replace("$N", name)
                    .replace("$V", DEBIAN)
                    .replace("$PORT", "" + cluster.port()));
            return cluster;
        }

        String etc() {
            return "etc/" + DEBIAN + "/" + name;
        }

        String source() {
            return "pgbase://" + name;
        }

        void control(String action) throws IOException {
            client.sh(ROOT + "pg_ctlcluster --skip-systemctl-redirect %s %s %s".formatted(DEBIAN, name, action));
        }

        void add(String file, String lines) throws IOException {
            client.sh("cat >> %1$s/%2$s <<END\n%3$s\nEND\nchown postgres %1$s/%2$s".formatted(etc(), file, lines));
        }

        String sql(String sql) throws IOException {
            return client.sh(
                    "runuser -u postgres -- psql -XqAt -v ON_ERROR_STOP=1 -h $PWD/%s.run -p %d <<'END'\n%s\nEND"
                            .formatted(name, port, sql));
        }

        String files() throws IOException {
            return client.sh("cd %s; find . -type f -printf '%%p %%m ' -exec md5sum {} ';' | sort".formatted(etc()));
        }

        @Override
        public void close() throws IOException {
            control("stop -m immediate || true");
        }
    }

    private static void previewByPlan(RestoreOrder.Builder order) {
        byPlan(order).setDryRun(true);
    }

    @Test
    void aServerMovesToAFreshStandInAndComesHomeAsItLeft() throws Exception {
        try (var home = Cluster.create("home");
                var away = Cluster.create("away")) {
            client.sh("""
                    install -d -o postgres site archive
                    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout site/key -out site/crt
                    echo "work_mem = '7MB'" > site/shared.conf; chmod 600 site/key; chown postgres site/*
                    """);
            home.add("conf.d/shop.conf", """
                    listen_addresses = 'localhost,%s'  # café
                    archive_mode = on
                    archive_command = 'cp %%p $PWD/archive/%%f'
                    ssl = on
                    ssl_cert_file = '$PWD/site/crt'
                    ssl_key_file = '$PWD/site/key'
                    include '$PWD/site/shared.conf'""".formatted(OTHER_MACHINE));
            home.add("apps", "shop");
            home.add("pg_ident.conf", "staff root postgres");
            client.sh("sed -i '1i hostssl all @apps 127.0.0.1/32 trust' %s/pg_hba.conf".formatted(home.etc()));
            home.control("start");
            home.sql("CREATE ROLE shop LOGIN; CREATE TABLE t AS SELECT 1; ALTER SYSTEM SET temp_buffers = '9MB'");
            Backup base = client.backup(home.source()).complete();
            home.control("stop");
            String atHome = client.sh("cat %s/conf.d/shop.conf".formatted(home.etc()));
            client.sh("mv site site.lost");
            away.add("conf.d/stock.conf", "work_mem = '1MB'");
            String stock = away.files();

            complete(client.restore(base, away.source() + "?warm", DatabaseServers::byPlan));
            assertThat(warnings(client.restore(base, away.source(), PgConfigIT::previewByPlan)))
                    .contains("Archiving is off", OTHER_MACHINE);
            assertThat(away.files()).isEqualTo(stock);
            AgentFixture.Run handOver = client.restore(base, away.source(), DatabaseServers::byPlan);
            assertThat(warnings(handOver)).contains("Archiving is off", OTHER_MACHINE);
            assertThat(handOver.outcome.getMessage())
                    .contains("Only the WAL", "is that of the backup")
                    .doesNotContain("is new");
            assertThat(client.sh("ls away")).doesNotContain("postgresql.conf", "pg_hba.conf", "original-config");
            away.control("start");
            assertThat(client.sh(
                            "psql -XAt 'host=127.0.0.1 port=%d user=shop dbname=postgres sslmode=require' -w -c 'SHOW work_mem' -c 'SHOW temp_buffers' -c 'SHOW archive_mode'"
                                    .formatted(away.port())))
                    .isEqualTo("7MB\n9MB\noff");
            assertThat(away.sql("SELECT map_name FROM pg_ident_file_mappings; SHOW data_directory"))
                    .isEqualTo("staff\n" + client.dir.resolve("away"));

            away.sql("INSERT INTO t VALUES (2)");
            away.add("conf.d/later.conf", "statement_timeout = '1h'");
            Backup back = client.backup(away.source()).complete();
            client.sh("mv site.lost site");
            complete(client.restore(back, home.source(), DatabaseServers::byPlan));
            assertThat(client.sh("cat %s/conf.d/shop.conf".formatted(home.etc())))
                    .isEqualTo(atHome);
            home.control("start");
            assertThat(home.sql("SELECT count(*) FROM t; SHOW statement_timeout; SHOW archive_mode; SHOW work_mem"))
                    .isEqualTo("2\n1h\non\n7MB");
        }
    }

    @Test
    void anUndoBringsTheReplacedConfigurationBack() throws Exception {
        try (var cluster = Cluster.create("undone")) {
            cluster.control("start");
            Backup base = client.backup(cluster.source()).complete();
            cluster.control("stop");
            String backedUp = cluster.files();
            cluster.add("pg_hba.conf", "local all all reject");
            client.sh("umask 077; echo \"work_mem = '3MB'\" > %1$s/conf.d/x.conf; chown postgres %1$s/conf.d/x.conf"
                    .formatted(cluster.etc()));
            String edited = cluster.files();

            UndoableRestore restore = UndoableRestore.of(client, base, cluster.source());
            assertThat(cluster.files()).isEqualTo(backedUp);
            UndoableRestore undo = restore.undo();
            assertThat(cluster.files()).isEqualTo(edited);
            undo.undo().undo();

            complete(client.restore(base, cluster.source() + "?warm", ClientMachine::overwrite));
            assertThat(cluster.files()).isEqualTo(edited);
            assertThat(failed(client.restore(base, cluster.source()))).contains("another configuration", "--overwrite");
            UndoableRestore handOver = UndoableRestore.of(client, base, cluster.source());
            assertThat(cluster.files()).isEqualTo(backedUp);
            handOver.undo().expire();
            assertThat(cluster.files()).isEqualTo(edited);
            cluster.control("start");
            assertThat(cluster.sql("SHOW work_mem")).isEqualTo("3MB");

            PgDataFolder data = new PgDataFolder(
                    DatabaseConnectionConfig.forServer(client.dir.resolve("agent"), "postgres", "undone"),
                    client.dir.resolve("undone"),
                    new JobMonitor((_, _, _) -> {}));
            Path root = client.dir.resolve("etc");
            assertThat(PgConfigFolder.findCluster(root, data).map(PgConfigFolder::path))
                    .contains(client.dir.resolve(cluster.etc()));
            assertThat(PgConfigFolder.findCluster(root, new PgDataFolder(data.server(), root, data.monitor())))
                    .isEmpty();
        }
    }

    @Test
    void aDryRunMeetsEveryOtherRefusalBeforeTheRunningServer() throws Exception {
        try (var cluster = Cluster.create("busy")) {
            cluster.control("start");
            cluster.add("conf.d/x.conf", "shared_preload_libraries = 'auto_explain, absent'\nlc_time = 'xx_XX.UTF-8'");
            Backup base = client.backup(cluster.source()).complete();
            client.sh("rm %1$s/conf.d/x.conf".formatted(cluster.etc()));
            String settings = "agent/databases/postgres@busy.conf";
            Consumer<RestoreOrder.Builder> preview = PgConfigIT::previewByPlan;

            AgentFixture.Run run = client.restore(base, cluster.source(), preview);
            assertThat(failed(run))
                    .contains("names absent", "lc_time", "keep-settings")
                    .doesNotContain("auto_explain");
            assertThat(run.outcome.getReason()).isEqualTo("refused");

            client.sh("echo keep-settings = lc_time, shared_preload_libraries >> %s; chown root %s"
                    .formatted(settings, cluster.etc()));
            assertThat(failed(client.restore(base, cluster.source(), preview))).contains("may not write");
            client.sh("chown postgres " + cluster.etc());
            for (boolean dryRun : List.of(true, false)) {
                run = client.restore(
                        base, cluster.source(), order -> byPlan(order).setDryRun(dryRun));
                assertThat(run.outcome.getReason()).as(failed(run)).isEqualTo("server-runs");
            }

            cluster.control("stop");
            String before = cluster.files();
            client.sh("sed -i 's/^keep-settings.*/keep-settings = all/' " + settings);
            complete(client.restore(base, cluster.source(), DatabaseServers::byPlan));
            assertThat(cluster.files()).isEqualTo(before);
            cluster.control("start");
        }
    }

    @Test
    void aWarmCopyGetsTheNewestConfigurationOfItsDataFolderAndKeepsItsOwnArchive() throws Exception {
        try (var server = server("1GB");
                var standIn = PgTestServer.create(client, NEWEST)) {
            server.configure("scratch = $PWD");
            standIn.configure("data-directory = $PWD/" + standIn.name);
            standIn.run("pg_ctl stop -ws -D " + standIn.name);
            String target = "pgbase://" + standIn.name;
            Backup first = base(server);
            complete(client.restore(first, target + "?warm", DatabaseServers::byPlan));
            server.sql("postgres", "ALTER SYSTEM SET work_mem = '7MB'");
            client.sh("echo 'host all all 198.51.100.0/24 reject' >> %s/pg_hba.conf".formatted(server.name));
            Backup early = wal(server, first).complete();
            Backup second = base(server);
            complete(client.restore(wal(server, early, first).complete(), target + "?warm", DatabaseServers::byPlan));

            assertThat(complete(client.restore(wal(server, second, early).complete(), target, DatabaseServers::byPlan))
                            .getMessage())
                    .contains("Only the WAL");

            var _ = PgTestServer.start(client, NEWEST, standIn.name);
            assertThat(standIn.sql(
                            "postgres", "SHOW work_mem; SHOW archive_command; SELECT address FROM pg_hba_file_rules"))
                    .contains("7MB", standIn.name + ".wal", "198.51.100.0");
        }
    }
}
