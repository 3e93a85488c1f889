package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.standard.Continuous;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A shop of PostgreSQL, MariaDB and files on two machines, whose stand-ins have ordinary mistakes. Each is named by the plan's test,
 * or does no harm in the real run. Needs root.
 */
class PlanMistakesIT {
    /** The health page has a row of each database, which it reads with the application's accounts. */
    private static final String APPLICATION = """
            import http.server, subprocess
            class Shop(http.server.BaseHTTPRequestHandler):
                def do_GET(self):
                    asked = subprocess.run(['sh', '-ec', '''. /opt/shop.conf
                        PGPASSWORD=secret PGCONNECT_TIMEOUT=5 psql -XqAt -h $DB -U shop -c "SELECT count(*) FROM orders"
                        mariadb -Ns -h 127.0.0.1 -u shop -psecret crm -e "SELECT count(*) FROM customers"'''], capture_output=True)
                    self.send_response(500 if asked.returncode else 200)
                    self.end_headers()
                    self.wfile.write(asked.stdout + asked.stderr)
            http.server.HTTPServer(('', 80), Shop).serve_forever()
            """;

    private static final String HOOK = """
            #!/bin/bash
            set -e; cd /
            cluster="pg_ctlcluster $(ls /etc/postgresql) main"
            case ${0##*/}-$HOLDFAST_ACTION in
                postgres-start) $cluster status || $cluster start ;;
                postgres-shutdown) ! $cluster status || $cluster stop ;;
                mariadb-prepare)
                    mariadb-admin ping || setsid -f mariadbd --user=mysql --innodb-log-file-size=8M &>/dev/null
                    until mariadb-admin ping &>/dev/null; do sleep 0.2; done ;;
                shop-start)
                    /opt/python -V
                    pgrep -f /srv/www/shop.py || setsid -f /opt/python /srv/www/shop.py &>/dev/null ;;
                shop-stop) pkill -f /srv/www/shop.py || true ;;
            esac
            """;

    private AutoCloseable network;
    private SmallCluster cluster;
    private AppMachine db;
    private AppMachine web;
    private AppMachine dbAtDr;
    private AppMachine webAtDr;

    @BeforeEach
    void start() throws Exception {
        network = AppMachine.startNetwork();
        cluster = SmallCluster.atExampleAddresses();
        cluster.sh("chmod 711 .");
        addClient("db1", 11, "--source pgbase://main --ship-wal");
        addClient("web1", 12, "--source /srv/www --source mariadb://crm");
        db = new AppMachine(cluster, "db1-local", "10.97.0.11");
        web = new AppMachine(cluster, "web1-local", "10.97.0.12");
        dbAtDr = new AppMachine(cluster, "db1-dr", "10.97.0.111");
        webAtDr = new AppMachine(cluster, "web1-dr", "10.97.0.112");
        installPostgres(db);
        installWeb(web);
        db.sh("""
                cd /etc/postgresql/*/main; pg_conftool set listen_addresses '*'; pg_conftool set max_slot_wal_keep_size 1GB
                echo 'host shop shop 10.97.0.0/24 scram-sha-256' >>pg_hba.conf
                HOLDFAST_ACTION=start %s/postgres
                runuser -u postgres -- psql -Xq -c "CREATE USER shop PASSWORD 'secret'" -c 'CREATE DATABASE shop OWNER shop' \\
                    -c '\\c shop' -c 'SET ROLE shop; CREATE TABLE orders AS SELECT generate_series(1, 1000)'
                """.formatted(hooks()));
        web.sh("""
                mariadb -e "CREATE DATABASE crm; CREATE TABLE crm.customers AS SELECT seq FROM mysql.seq_1_to_50;
                    CREATE USER shop@localhost IDENTIFIED BY 'secret'; GRANT ALL ON crm.* TO shop@localhost"
                mkdir /srv/www; cp %s/shop.py /srv/www; echo 10.97.0.11 db1 >>/etc/hosts; HOLDFAST_ACTION=start %1$s/shop
                """.formatted(hooks()));
        cluster.await(() -> health(web), "1000\n50"::equals);

        installPostgres(dbAtDr);
        installWeb(webAtDr);
        for (AppMachine machine : List.of(db, web, dbAtDr, webAtDr)) {
            machine.startAgent();
        }
        apply("");
        for (String hook : List.of("postgres", "mariadb", "shop")) {
            cluster.says(0, "hook", "add", hook, hooks() + "/" + hook, "--plan", "shop");
        }
        cluster.says(0, "client", "set", "db1", "--warm", "--yes");
        cluster.says(0, "client", "set", "web1", "--warm", "--yes");
        cluster.says(0, "backup", "db1");
        cluster.says(0, "backup", "web1");
        cluster.awaitAllProtected();
        cluster.says(0, "client", "warm", "db1", "--overwrite");
        awaitWarmCopies();
    }

    @AfterEach
    void stop() throws Exception {
        try (AutoCloseable _ = network) {
            cluster.close();
        }
    }

    private void addClient(String name, int host, String sources) {
        String command = "client add %s --address 10.97.0.%d:3456 --dr-address 10.97.0.%d:3456 --passphrase-file %s %s"
                .formatted(name, host, 100 + host, cluster.passphrase, sources);
        cluster.says(0, command.split(" ", 0));
    }

    private Path hooks() throws Exception {
        Path folder = cluster.folder.resolve("hooks");
        if (!Files.exists(folder)) {
            Files.writeString(Files.createDirectory(folder).resolve("shop.py"), APPLICATION);
            for (String hook : List.of("postgres", "mariadb", "shop")) {
                assertThat(Files.writeString(folder.resolve(hook), HOOK)
                                .toFile()
                                .setExecutable(true))
                        .isTrue();
            }
        }
        return folder;
    }

    private static void installPostgres(AppMachine machine) throws Exception {
        machine.sh("pg_createcluster --locale C.UTF-8 $(ls /usr/lib/postgresql | sort -n | tail -1) main -- --no-sync");
    }

    private void installWeb(AppMachine machine) throws Exception {
        machine.sh("""
                mariadb-install-db --user=mysql --skip-test-db --innodb-log-file-size=8M
                ln -s /usr/bin/python3 /opt/python; echo DB=db1 >/opt/shop.conf; HOLDFAST_ACTION=prepare %s/mariadb
                """.formatted(hooks()));
    }

    private void apply(String moreKeys) throws Exception {
        Path file = Files.writeString(cluster.folder.resolve("shop.yaml"), """
            plans:
              shop:
                trusted: true
                noAutoTest: true
                steps:
                  - {name: database, restore: db1, start: postgres, check: 5432, shutdown: postgres}
                  - {name: web, restore: web1, start: shop, check: "http://localhost/health", stop: shop, timeout: 30s%s}
            """.formatted(moreKeys));
        cluster.says(0, "apply", "-f", file.toString(), "--yes");
    }

    private void awaitWarmCopies() throws Exception {
        cluster.awaitStatus(
                status -> status.warm().stream().allMatch(copy -> copy.state() == WarmCopyView.State.CURRENT));
    }

    private static String health(AppMachine machine) throws Exception {
        return machine.sh("curl -s --noproxy '*' http://localhost/health || true");
    }

    private void assertNamed(AppMachine machine, String mistake, String repair, String... words) throws Exception {
        machine.sh(mistake);
        assertThat(cluster.says(1, "plan", "test", "shop")).as(mistake).contains(words);
        machine.sh(repair);
    }

    private void awaitNoLeftovers(AppMachine machine) throws Exception {
        String list =
                "set +e; ls %s/isolation; pgrep -a -x systemd-nspawn; pgrep -af '^sleep infinity'; findmnt -t overlay; true"
                        .formatted(machine.data());
        cluster.await(() -> machine.sh(list), String::isEmpty);
    }

    @Test
    @Timeout(value = 25, unit = TimeUnit.MINUTES)
    void eachMistakeIsNamedByTheTestOrHarmlessInTheRun() throws Exception {
        Path hook = webAtDr.data().resolve("hooks/shop");
        String prepare = "HOLDFAST_ACTION=prepare %s/mariadb".formatted(hooks());
        assertNamed(webAtDr, "mariadb-admin shutdown", prepare, "preview web1 mariadb://crm", "Start its server");
        assertThat(cluster.says(6, "plan", "test", "shop"))
                .as("a server that was started by hand")
                .contains("Not tested: its server does not run in isolation");
        apply(", prepare: mariadb");

        assertNamed(webAtDr, "mariadb -e 'CREATE DATABASE wiki'", "", "other databases (wiki)", "shared");
        apply(", prepare: mariadb, options: 'mariadb://crm?shared'");
        assertNamed(webAtDr, "chmod -x " + hook, "chmod +x " + hook, "probe web1", "executable");
        assertNamed(webAtDr, "sed -i 's/$/\\r/' " + hook, "sed -i 's/\\r//' " + hook, "Windows line ends");
        assertNamed(webAtDr, "mv /opt/python /opt/p", "mv /opt/p /opt/python", "/opt/python: No such file");
        assertNamed(webAtDr, "echo theirs >/srv/www/note", "rm /srv/www/note", "/note", "client warm web1");
        assertNamed(webAtDr, "mv /opt/shop.conf /opt/c", "mv /opt/c /opt/shop.conf", "HTTP status 500");
        // The real run would reach production too, for as long as there is one.
        assertNamed(
                webAtDr,
                "echo DB=10.97.0.11 >/opt/shop.conf",
                "echo DB=db1 >/opt/shop.conf",
                "No answer from 10.97.0.11");
        assertNamed(
                dbAtDr,
                "mount -t tmpfs empty /usr/lib/postgresql",
                "umount /usr/lib/postgresql",
                "preview db1 pgbase://main",
                "PostgreSQL");

        dbAtDr.sh("mount --bind /dev/null /usr/bin/systemd-nspawn");
        assertThat(cluster.says(6, "plan", "test", "shop")).contains("Not tested: this machine cannot isolate");
        assertThat(cluster.says(5, "status")).contains("has not started its applications");
        dbAtDr.sh("umount /usr/bin/systemd-nspawn");

        webAtDr.sh("mv /opt/shop.conf /opt/c");
        cluster.says(0, "plan", "test", "shop", "--no-wait");
        cluster.await(() -> webAtDr.sh("pgrep -f 'shop[.]py' || true"), found -> !found.isEmpty());
        webAtDr.killAgent();
        awaitNoLeftovers(webAtDr);
        cluster.says(0, "plan", "cancel", "shop");
        awaitNoLeftovers(dbAtDr);
        webAtDr.sh("mv /opt/c /opt/shop.conf");
        webAtDr.startAgent();

        // Left as they are: PostgreSQL's stock settings, its stock pg_hba.conf, and a MariaDB without the shop's
        // account.
        db.sh("runuser -u postgres -- psql -Xq shop -c 'INSERT INTO orders VALUES (1001)'");
        Instant ordered = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        webAtDr.sh("mariadb-admin shutdown");
        assertThat(cluster.says(0, "plan", "test", "shop")).contains("Ready: about");
        assertThat(cluster.holdfast.jobs().stream()
                        .filter(job -> job.started().toInstant().isAfter(ordered)))
                .as("the server that only the prepare hook starts is no failure, and WAL is shipped on")
                .noneMatch(job -> job.state() == JobView.State.FAILED)
                .anyMatch(job -> job.message().matches("(?s).*In isolation.*its stored WAL.*Only the WAL that.*"))
                .anyMatch(job -> job.state() == JobView.State.OPEN && Continuous.LEVEL.equals(job.level()));
        webAtDr.sh(prepare);
        awaitNoLeftovers(webAtDr);
        assertThat(webAtDr.sh("mariadb -Ne 'SHOW DATABASES; SELECT user FROM mysql.user'"))
                .doesNotContain("crm", "shop");
        assertThat(dbAtDr.sh("cat /etc/postgresql/*/main/pg_hba.conf")).doesNotContain("shop");

        db.kill();
        web.kill();
        cluster.loseLocalSiteAndFailOver();
        webAtDr.sh("echo 10.97.0.111 db1 >>/etc/hosts");
        cluster.says(0, "plan", "run", "shop", "--yes");
        assertThat(health(webAtDr)).isEqualTo("1001\n50");
    }
}
