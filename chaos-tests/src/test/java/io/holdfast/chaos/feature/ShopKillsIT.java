package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.FormatMethod;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Json;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.nio.file.Files;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A continuously protected shop of PostgreSQL, MariaDB and uploads loses its site under traffic, and is recovered at the other: ten
 * times, or as often as the property {@code kills} says. The sites take turns, since the way home takes twice as long as a recovery.
 * So only the first kill is followed by a planned move, and only the first two meet warm stand-ins. Needs root.
 */
class ShopKillsIT {
    private static final int KILLS = Integer.getInteger("kills", 10);
    private static final String POSTGRES = "pgbase://main";
    private static final String MARIADB = "mariadb://crm";
    private static final String UPLOADS = "/srv/uploads";
    private static final List<String> SOURCES = List.of(POSTGRES, MARIADB, UPLOADS);
    private static final List<String> CLIENTS = List.of("db1", "web1");

    /** Writes a {@link ShopJournal}. A file with wrong content counts as missing. */
    private static final String APPLICATION = """
        import os, random, subprocess, sys, time
        journal = open(f'{sys.argv[1]}/{time.time_ns()}', 'w')
        os.chdir('/srv/uploads')
        def note(*words, end='\\n'):
            print(*words, end=end, file=journal, flush=True)
        def connect(command):
            client = subprocess.Popen('exec ' + command, shell=True, text=True, stdin=-1, stdout=-1)
            def ask(sql):
                print(sql + "; SELECT 'done';", file=client.stdin, flush=True)
                return list(iter(lambda: next(client.stdout).strip(), 'done'))
            return ask
        databases = {
            'pgbase://main': connect('psql -XqAt -v ON_ERROR_STOP=1 "host=$(cat /opt/db) user=shop password=secret"'),
            'mariadb://crm': connect('mariadb -Nsn -h 127.0.0.1 -u shop -psecret crm')}
        def content(name):
            return f'Invoice {name}\\n' * (1 + int(name) % 997)
        def write(verb, source, name, action):
            note(verb, source, name, time.time(), end='')
            action()
            note('', time.time())
            time.sleep(random.random() / 25)
        def store(name):
            with open(name, 'w') as file:
                file.write(content(name))
        def in_each_database(verb, name, sql):
            for source, ask in random.sample(list(databases.items()), 2):
                write(verb, source, name, lambda: ask(sql))
        for source, ask in databases.items():
            note('found', source, *ask('SELECT name FROM uploads'))
        names = [name for name in sorted(os.listdir()) if open(name).read() == content(name)]
        note('found', '/srv/uploads', *names)
        open('/run/shop-ready', 'w').close()
        while os.path.exists('/run/shop'):
            if len(names) > 30 and random.random() < len(names) / 400:
                name = names.pop(-random.randint(1, random.choice([30, len(names)])))
                in_each_database('remove', name, f'DELETE FROM uploads WHERE name = {name}')
                write('remove', '/srv/uploads', name, lambda: os.remove(name))
            else:
                name = str(time.time_ns() // 1000)
                write('add', '/srv/uploads', name, lambda: store(name))
                in_each_database('add', name, f'INSERT INTO uploads VALUES ({name})')
                names.append(name)
        """;

    private static final String HOOK = """
        #!/bin/bash
        set -e; cd /
        cluster="pg_ctlcluster $(ls /etc/postgresql) main"
        case ${0##*/}-$HOLDFAST_ACTION in
            postgres-start) $cluster status || $cluster start ;;
            postgres-shutdown) ! $cluster status || $cluster stop ;;
            shop-prepare)
                mariadb-admin ping || setsid -f mariadbd --user=mysql --innodb-log-file-size=8M --log-bin=log --binlog-format=ROW &>>/opt/mariadb.log
                until mariadb-admin ping &>/dev/null; do sleep 0.2; done ;;
            shop-start) touch /run/shop; setsid -f flock -n /run/shop.lock python3 $SHOP/shop.py $SHOP/journals &>>$SHOP/logs/shop.log ;;
            shop-check) test -e /run/shop-ready ;;
            shop-stop) rm -f /run/shop /run/shop-ready; flock /run/shop.lock true ;;
        esac
        """;

    /** All rounds run, so that one run shows each fault. */
    private final List<String> faults = new ArrayList<>();

    private AutoCloseable network;
    private SmallCluster cluster;

    @BeforeEach
    void start() throws Exception {
        network = AppMachine.startNetwork();
        cluster = SmallCluster.atExampleAddresses("l1", "d1");
        cluster.processes.discard(List.of("agent-crit-local", "agent-crit-dr"));
        cluster.says(0, "schedule", "set", "nightly", "--cron", "0 0 29 2 *", "--yes");
        Files.writeString(cluster.folder.resolve("shop.py"), APPLICATION);
        Files.writeString(cluster.folder.resolve("shop"), HOOK.replace("$SHOP", cluster.folder.toString()));
        cluster.sh("chmod 711 .; chmod 755 shop; cp shop postgres; mkdir journals");
        addClient("db1", 11, "--source " + POSTGRES);
        addClient("web1", 12, "--source %s --source %s".formatted(UPLOADS, MARIADB));
        AppMachine db = installDatabase("local", 11);
        AppMachine web = installWeb("local", 12);
        installDatabase("dr", 111).sh("rm -r /var/lib/postgresql/*/main/*");
        var _ = installWeb("dr", 112);
        db.sh("""
                cd /etc/postgresql/*/main; pg_conftool set listen_addresses '*'; pg_conftool set max_slot_wal_keep_size 1GB
                echo 'host shop shop 10.97.0.0/24 scram-sha-256' >>pg_hba.conf
                HOLDFAST_ACTION=start %s/postgres
                runuser -u postgres -- psql -Xq -c "CREATE USER shop PASSWORD 'secret'" -c 'CREATE DATABASE shop OWNER shop' \\
                    -c '\\c shop' -c 'SET ROLE shop; CREATE TABLE uploads (name bigint PRIMARY KEY)'
                """.formatted(cluster.folder));
        web.sh("""
                mariadb -e "CREATE DATABASE crm; USE crm; CREATE TABLE uploads (name bigint PRIMARY KEY);
                    CREATE USER shop@localhost IDENTIFIED BY 'secret'; GRANT ALL ON crm.* TO shop@localhost"
                mkdir /srv/uploads; HOLDFAST_ACTION=start %s/shop
                """.formatted(cluster.folder));
        Files.writeString(cluster.folder.resolve("shop.yaml"), """
                plans:
                  shop:
                    trusted: true
                    noAutoTest: true
                    steps:
                      - {name: database, restore: db1, start: postgres, check: 5432, shutdown: postgres}
                      - {name: web, restore: web1, prepare: shop, start: shop, check: shop, stop: shop, timeout: 1m}
                """);
        holdfast("apply -f %s/shop.yaml --yes".formatted(cluster.folder));
        for (String hook : List.of("postgres", "shop")) {
            holdfast("hook add %s %s/%1$s --plan shop".formatted(hook, cluster.folder));
        }
        for (String client : CLIENTS) {
            holdfast("client set %s --continuous --warm --yes".formatted(client));
            holdfast("backup " + client);
        }
    }

    @AfterEach
    void stop() throws Exception {
        try (AutoCloseable _ = network) {
            cluster.close();
        }
    }

    /** Allows warnings, since uploads vanish during backups, and a failover holds newer data. */
    @CanIgnoreReturnValue
    private String holdfast(String command) {
        CliDriver.Result said = cluster.holdfast.execute(command.split(" ", 0));
        assertThat(said.exit()).as("%s: %s%s", command, said.out(), said.err()).isIn(0, 6);
        return said.out();
    }

    private void addClient(String name, int host, String sources) {
        holdfast("client add %s --address 10.97.0.%d:3456 --dr-address 10.97.0.%d:3456 --passphrase-file %s %s"
                .formatted(name, host, 100 + host, cluster.passphrase, sources));
    }

    @CanIgnoreReturnValue
    private AppMachine boot(String agent, int host) throws Exception {
        AppMachine machine = new AppMachine(cluster, agent, "10.97.0." + host);
        machine.startAgent();
        return machine;
    }

    private AppMachine installDatabase(String site, int host) throws Exception {
        AppMachine machine = boot("db1-" + site, host);
        machine.sh("pg_createcluster --locale C.UTF-8 $(ls /usr/lib/postgresql | sort -n | tail -1) main -- --no-sync");
        return machine;
    }

    private AppMachine installWeb(String site, int host) throws Exception {
        AppMachine machine = boot("web1-" + site, host);
        machine.sh("""
                mariadb-install-db --user=mysql --skip-test-db --innodb-log-file-size=8M
                echo 10.97.0.%d >/opt/db; HOLDFAST_ACTION=prepare %s/shop
                """.formatted(host - 1, cluster.folder));
        return machine;
    }

    private static double now() {
        return Micros.of(Instant.now()) / 1e6;
    }

    @FormatMethod
    private static void tell(String form, Object... values) {
        System.out.println(
                Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + String.format(Locale.ROOT, form, values));
    }

    /** The RPO of each source that has one, as {@code client list} shows it. */
    private Map<String, Double> shownRpos() {
        Map<String, Double> ages = new HashMap<>();
        Json.parse(holdfast("client list --json")).view().list().stream()
                .flatMap(client -> client.optional("wal").stream())
                .flatMap(sources -> sources.list().stream())
                .forEach(source -> source.optional("protectedSeconds")
                        .ifPresent(age ->
                                ages.put(source.string("source"), age.number().doubleValue())));
        return ages;
    }

    /** @param back 0 for the application's present run */
    private ShopJournal journal(int back) throws Exception {
        return ShopJournal.read(
                cluster.folder.resolve(cluster.sh("ls -r journals/* | sed -n %dp".formatted(back + 1))));
    }

    @Test
    @Timeout(value = 80, unit = TimeUnit.MINUTES)
    void noKillLosesMoreThanWasShown_orLeavesARowWithoutItsFile() throws Exception {
        awaitWarmCopies();
        Site active = Site.LOCAL;
        for (int kill = 0; kill < KILLS; kill++) {
            awaitSteadyProtection();
            releaseLateBackups();
            killAndRecover(kill, active);
            if (kill == 1) {
                CLIENTS.forEach(client -> holdfast("client set %s --warm false --yes".formatted(client)));
            }
            restart(active);
            active = active.peer();
            if (kill == 0) {
                awaitSteadyProtection();
                releaseLateBackups();
                move(Site.LOCAL);
                active = Site.LOCAL;
            }
        }
        assertThat(faults).isEmpty();
    }

    private void awaitWarmCopies() throws Exception {
        for (String source : List.of(POSTGRES, UPLOADS)) {
            cluster.awaitStatus(status ->
                    status.warm().stream().anyMatch(copy -> copy.source().equals(source) && copy.holds() != null));
        }
    }

    /** Waits until the passive site has seconds of new traffic in each source. */
    private void awaitSteadyProtection() throws Exception {
        double began = now();
        cluster.await(
                this::shownRpos,
                ages -> ages.size() == SOURCES.size()
                        && Collections.max(ages.values()) < Math.min(15, now() - began - 3));
    }

    /** A plan does not replace a machine whose last checkpoints production lacks. */
    private void releaseLateBackups() throws Exception {
        cluster.await(
                () -> holdfast("client list --json"), clients -> !clients.matches("(?s).*\"listing\" *: *true.*"));
        CLIENTS.forEach(
                client -> cluster.holdfast.execute("reconcile", "release", client, "--yes", "--reason", "test"));
    }

    private static String node(Site site) {
        return site == Site.LOCAL ? "l1" : "d1";
    }

    private void killAndRecover(int kill, Site site) throws Exception {
        long interval = Continuous.INTERVAL.toMillis();
        long phase = kill * interval / KILLS;
        double asked;
        Map<String, Double> shown;
        int attempts = 0;
        do {
            Thread.sleep(Math.floorMod(phase - System.currentTimeMillis(), interval));
            asked = now();
            shown = shownRpos();
        } while (now() - asked > 0.4 && ++attempts < 5); // a slow answer would blur the comparison
        double killed = now();
        cluster.processes.kill(List.of("machine-web1-%1$s machine-db1-%1$s %2$s agent-web1-%1$s agent-db1-%1$s"
                .formatted(site.word(), node(site))
                .split(" ", 0)));
        String other = site.peer().word();
        cluster.await(
                () -> cluster.holdfast.execute("failover", "--dry-run", "--site", other), said -> said.exit() == 0);
        String report = holdfast("failover --plan shop --yes --reason test --site " + other);
        System.out.println(report);
        double moment =
                Objects.requireNonNull(cluster.holdfast.lastPlanRun("shop").moment())
                                .micros()
                        / 1e6;
        // An age grows while the answer is under way.
        double delay = killed - asked;
        double largest = Collections.max(shown.values());
        tell(
                "Kill %d, of %s, at %.2f s of the interval, %.2f s after asking: the moment is %.2f s before it; recovered in %.0f s",
                kill + 1, site.word(), killed % (interval / 1e3), delay, killed - moment, now() - killed);
        ShopJournal before = journal(1);
        ShopJournal after = journal(0);
        assertThat(before.writes().getLast().began())
                .as("traffic until the kill")
                .isGreaterThan(killed - 1);
        for (String source : SOURCES) {
            ShopJournal.Span span = before.date(source, after.found(source), moment);
            // A folder is read after its moment, and keeps a file whose removal the agent has learnt of after it.
            boolean isFolder = source.equals(UPLOADS);
            double firstLost = isFolder ? span.oldestLostAddition() : span.oldestLost();
            double lost = Math.max(0, killed - firstLost);
            double own = Objects.requireNonNull(shown.get(source));
            tell(
                    "  %-13s lost %.2f s; shown %.2f s (%s), largest %.2f s; kept until %+.2f s and lost from %+.2f s of the moment; has %d",
                    source,
                    lost,
                    own,
                    lost <= own + delay ? "kept" : "EXCEEDED",
                    largest,
                    span.newestKept() - moment,
                    span.oldestLost() - moment,
                    after.found(source).size());
            String what = "kill %d, %s: ".formatted(kill + 1, source);
            expect(lost <= largest + delay, what + "it has lost more than any RPO that was shown");
            expect(
                    lost <= own + delay
                            || report.lines()
                                    .anyMatch(line -> line.contains(source) && line.contains("is held in backup")),
                    what + "it has lost more than its own RPO, and no backup holds the rest");
            expect(firstLost >= moment && span.oldestLost() >= moment - 1, what + "it is older than the moment");
            expect(span.newestKept() <= moment + (isFolder ? interval / 1e3 : 0), what + "it is newer than the moment");
            Set<String> withoutFile = Sets.difference(after.found(source), after.found(UPLOADS));
            expect(withoutFile.isEmpty(), what + "rows lack their files: " + withoutFile);
        }
    }

    private void expect(boolean holds, String fault) {
        if (!holds) {
            faults.add(fault);
            tell("FAULT: %s", fault);
        }
    }

    private void restart(Site site) throws Exception {
        int first = site == Site.LOCAL ? 11 : 111;
        cluster.launch.startServer(node(site));
        boot("db1-" + site.word(), first);
        boot("web1-" + site.word(), first + 1);
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.await(
                cluster.holdfast::reconcileReport,
                returned -> returned.state().toString().equals("DONE"));
        tell("Site %s is back", site.word());
    }

    private void move(Site to) throws Exception {
        System.out.println(holdfast("plan run shop --yes --reason test --to " + to.word()));
        ShopJournal before = journal(1);
        ShopJournal after = journal(0);
        for (String source : SOURCES) {
            expect(
                    Double.isInfinite(
                            before.date(source, after.found(source), now()).oldestLost()),
                    "the move has lost a write to " + source);
        }
        tell("Moved to %s, after %d writes", to.word(), before.writes().size());
    }
}
