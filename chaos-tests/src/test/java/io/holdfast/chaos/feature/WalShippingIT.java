package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Continuous WAL of Debian's PostgreSQL, through the loss of its agent, a restore, new keys, the loss of its site and a return. Needs root. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WalShippingIT {
    private static final String SERVER = "pgbase://main";
    private static final String SOURCE = "crit:pgbase://main";

    private static SmallCluster cluster;
    private static String bin;
    private static Path home;
    private static int restores;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SmallCluster("l1", "agent-crit-local");
        bin = cluster.sh("ls -dv /usr/lib/postgresql/*/bin | tail -1");
        home = cluster.folder.resolve("pg");
        cluster.sh("""
                chmod 711 .; install -d -o postgres pg; runuser -u postgres -- BIN/initdb -N -A trust pg/data
                mkdir -p cluster/agents/crit-local/data/databases
                install -m 600 <(echo "socket = $PWD/pg") cluster/agents/crit-local/data/databases/postgres.conf
                install -D -m 600 <(echo "socket = $PWD/none") cluster/agents/crit-dr/data/databases/postgres.conf
                """.replace("BIN", bin));
        serve("postgres", home.resolve("data"), home);
        sql(home, "CREATE TABLE t (name text, at timestamptz DEFAULT clock_timestamp())");
        cluster.says(0, "client", "set", "crit", "--yes", "--source", "pgbase://main", "--ship-wal");
    }

    private static void serve(String name, Path data, Path sockets) throws Exception {
        cluster.processes.start(
                name,
                List.of(
                        "setpriv",
                        "--reuid=postgres",
                        "--regid=postgres",
                        "--init-groups",
                        bin + "/postgres",
                        "-D",
                        data.toString(),
                        "-h",
                        "",
                        "-k",
                        sockets.toString()),
                home);
        cluster.await(
                () -> cluster.sh(bin + "/pg_isready -h " + sockets + " || true"), said -> said.contains("accepting"));
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    private static String sql(Path sockets, String statement) throws IOException {
        return cluster.sh("psql -XqAt -v ON_ERROR_STOP=1 -U postgres -h %s -c \"%s\"".formatted(sockets, statement));
    }

    private static void insert(String name) throws IOException {
        sql(home, "INSERT INTO t VALUES ('" + name + "')");
    }

    /** A whole second after all that was committed, and before all that will be. */
    private static Instant nextSecond() throws Exception {
        Instant second = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        cluster.await(Instant::now, second::isBefore);
        return second;
    }

    /** The newest moment that 'client list' says a loss would spare. */
    private static Optional<Instant> spared(String field) {
        Instant before = Instant.now();
        JsonView client = Json.parse(cluster.says(0, "client", "list", "--json"))
                .view()
                .list()
                .getFirst();
        return client.list("wal")
                .getFirst()
                .optional(field)
                .map(age -> before.minusMillis((long) (age.number().doubleValue() * 1000)));
    }

    private static void awaitProtected() throws Exception {
        awaitSpared("protectedSeconds");
    }

    private static void awaitSpared(String field) throws Exception {
        Instant now = Instant.now();
        cluster.await(
                () -> spared(field), moment -> moment.filter(now::isBefore).isPresent());
    }

    private static final String NO_MOMENT = "";

    /** Restores the server, starts the copy, and asks it. */
    private static String restored(Object until, String parameters, String query) throws Exception {
        Path copy = home.resolve("copy" + ++restores);
        List<String> words = new ArrayList<>(List.of("restore", SOURCE, "--target", "pgbase://" + copy + parameters));
        if (!until.equals(NO_MOMENT)) {
            words.addAll(List.of("--until", until.toString()));
        }
        cluster.says(0, words.toArray(String[]::new));
        Files.deleteIfExists(copy.resolve(".s.PGSQL.5432.lock")); // of a stand-in that still runs
        serve("copy" + restores, copy, copy);
        return sql(copy, query);
    }

    private static String namesAt(Object until) throws Exception {
        return restored(until, "", "SELECT string_agg(DISTINCT name, ' ') FROM t");
    }

    private static List<JobView> walJobs() throws Exception {
        return cluster.holdfast.jobs().stream()
                .filter(job -> "log".equals(job.level()))
                .toList();
    }

    @Test
    @Order(1)
    void noSlotIsMadeThatCouldFillTheDisk() throws Exception {
        JobView warned = cluster.ended(cluster.holdfast.startBackup("crit").id());

        assertThat(warned.state()).as(warned.message()).isEqualTo(JobView.State.COMPLETE_WITH_WARNINGS);
        assertThat(sql(home, "SELECT count(*) FROM pg_replication_slots")).isEqualTo("0");
        cluster.awaitStatus(status -> status.needs().stream()
                .anyMatch(need -> need.kind().equals("wal-stopped")
                        && need.what().contains("ALTER SYSTEM SET max_slot_wal_keep_size")));

        sql(home, "ALTER SYSTEM SET max_slot_wal_keep_size = '160MB'");
        sql(home, "SELECT pg_reload_conf()");
        cluster.backup();
        awaitProtected();
        cluster.awaitStatus(
                status -> status.needs().stream().noneMatch(need -> need.kind().equals("wal-stopped")));
    }

    @Test
    @Order(2)
    void anyMomentOfTheRunningJobCanBeRestored() throws Exception {
        insert("a");
        Instant first = nextSecond();
        sql(home, "INSERT INTO t SELECT 'b' FROM generate_series(1, 1000000)");
        Instant afterLastCommit = nextSecond();
        awaitProtected();

        assertThat(cluster.holdfast.execute("upgrade", "--check").out()).doesNotContain("Jobs are running");
        cluster.says(1, "restore", SOURCE, "--until", first.toString(), "--dry-run", "--target", "pgbase:///nowhere");
        assertThat(walJobs().getFirst().state()).as("after a dry run").isEqualTo(JobView.State.OPEN);
        assertThat(namesAt(first)).isEqualTo("a");
        assertThat(namesAt(afterLastCommit)).isEqualTo("a b");
        assertThat(sql(home, "SELECT pg_current_wal_lsn() - restart_lsn < 50e6 FROM pg_replication_slots"))
                .as("the slot has let go of stored WAL")
                .isEqualTo("t");
    }

    @Test
    @Order(3)
    void aKilledAgentLosesNothingThatWasStoredAndGoesOn() throws Exception {
        sql(home, "DELETE FROM t WHERE name = 'b'");
        insert("c");
        awaitProtected();
        cluster.backup();
        insert("d");
        Instant beforeKill = nextSecond();
        awaitProtected();

        cluster.processes.discard(List.of("agent-crit-local"));
        insert("e");
        cluster.launch.startAgent("crit-local");
        awaitProtected();

        assertThat(walJobs()).anyMatch(job -> job.message().contains("when its job was interrupted"));
        assertThat(namesAt(beforeKill)).isEqualTo("a c d");
        assertThat(namesAt(NO_MOMENT)).isEqualTo("a c d e");
    }

    @Test
    @Order(4)
    void aRehearsalReplaysTheWal() throws Exception {
        cluster.awaitAllProtected();

        CliDriver.Result said = cluster.holdfast.execute("rehearse", "--json");

        assertThat(said.exit()).as(said.out()).isZero();
        assertThat(Json.parse(said.out()).print()).contains("{\"result\":\"LOADED\",\"source\":\"pgwal://main\"}");
    }

    private static long baseBackups() throws Exception {
        return cluster.holdfast.pieces().stream()
                .filter(piece -> piece.dataPiece().equals("pgbase://main"))
                .count();
    }

    @Test
    @Order(5)
    void aServerThatIsRestoredInPlaceGetsABaseBackupByItself() throws Exception {
        long before = baseBackups();
        Instant good = nextSecond();
        insert("mistake");
        awaitProtected();
        cluster.sh("runuser -u postgres -- " + bin + "/pg_ctl stop -D pg/data; rm -r pg/data");
        cluster.says(0, "restore", SOURCE, "--until", good.toString(), "--target", "pgbase://" + home.resolve("data"));
        Instant down = nextSecond();
        serve("replaced", home.resolve("data"), home);
        awaitProtected();
        insert("later");

        assertThat(baseBackups()).isEqualTo(before + 1);
        assertThat(namesAt("latest")).isEqualTo("a c d e later");
        assertThat(cluster.holdfast
                        .execute(
                                "restore",
                                SOURCE,
                                "--until",
                                down.toString(),
                                "--target",
                                "pgbase://" + home.resolve("gap"))
                        .err())
                .contains("has a gap between");
    }

    @Test
    @Order(6)
    void newKeysEndTheJobAndStartABaseBackup() throws Exception {
        awaitProtected();
        long before = baseBackups();
        JobView running = walJobs().getFirst();
        Path next = Files.writeString(cluster.folder.resolve("next"), "another long passphrase\n");

        cluster.says(
                0,
                "key",
                "rotate",
                "--keep-ca",
                "--yes",
                "--passphrase-file",
                cluster.passphrase.toString(),
                "--new-passphrase-file",
                next.toString());

        assertThat(cluster.ended(running.id()).state()).isEqualTo(JobView.State.COMPLETE);
        awaitProtected();
        assertThat(baseBackups()).isEqualTo(before + 1);
        assertThat(cluster.holdfast.jobs())
                .filteredOn(job -> job.started().micros() > running.started().micros())
                .noneMatch(job -> job.state() == JobView.State.FAILED);
    }

    @Test
    @Order(7)
    void theLossOfTheSiteCostsNoMoreThanWasShown() throws Exception {
        cluster.processes.start(
                "writer",
                List.of(
                        "sh",
                        "-c",
                        "echo \"INSERT INTO t VALUES ('f') \\watch 0.1\" | psql -Xq -U postgres -h " + home),
                home);
        nextSecond();
        awaitProtected();
        Instant shown = spared("protectedSeconds").orElseThrow();
        String promised = "SELECT count(*) FROM t WHERE at < '" + shown.minusSeconds(1) + "'";
        String rows = sql(home, promised);

        Instant lost = Instant.now();
        cluster.processes.kill(List.of("l1", "agent-crit-local"));
        assertThat(cluster.says(0, "client", "show", "crit"))
                .as("DR has not followed the open job, which is no sign that it had stopped")
                .doesNotContain("Stopped");
        cluster.await(cluster.holdfast::preflight, p -> p.verdict() == PreflightView.Verdict.ALLOWED);
        Instant arrived = cluster.await(
                        () -> serverIn(cluster.holdfast.preflight().lossLedger()), point -> !point.shipsWal())
                .asOf()
                .toInstant();
        assertThat(arrived).isBetween(shown.minusSeconds(2), lost.plusSeconds(1));
        assertThat(spared("protectedSeconds").orElseThrow())
                .isBetween(arrived.minusSeconds(10), arrived.plusSeconds(10));
        cluster.holdfast.failover();

        assertThat(restored("latest", "?trusted", promised)).isEqualTo(rows);
        cluster.await(
                () -> cluster.says(0, "report", "--period", "1d")
                        .lines()
                        .filter(line -> line.contains(SERVER))
                        .toList(),
                lines -> !lines.isEmpty() && !lines.getFirst().contains("at most"));
        String last = sql(
                home.resolve("copy" + restores),
                "SELECT floor(extract(epoch FROM max(at)) * 1000) FROM t WHERE name = 'f'");
        System.out.printf(
                "RPO shown: %s; lost: %s%n",
                Duration.between(shown, lost), Duration.between(Instant.ofEpochMilli(Long.parseLong(last)), lost));
    }

    private static LossLedgerView.SourcePoint serverIn(LossLedgerView ledger) {
        return ledger.sources().stream()
                .filter(point -> point.source().equals(SERVER))
                .findFirst()
                .orElseThrow();
    }

    private static void bringLocalSiteBack() throws Exception {
        cluster.launch.startServer("l1");
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.await(
                cluster.holdfast::reconcileReport,
                report -> report.state().toString().equals("DONE"));
    }

    @Test
    @Order(8)
    void aReturnBringsTheWalThatOnlyTheLostSiteHad() throws Exception {
        cluster.processes.discard(List.of("writer"));
        bringLocalSiteBack();
        cluster.launch.startAgent("crit-local");
        cluster.holdfast.switchover("local");
        awaitProtected();
        cluster.processes.kill(List.of("d1"));
        insert("unprotected");
        awaitSpared("storedSeconds");
        cluster.processes.kill(List.of("l1", "agent-crit-local"));
        cluster.launch.startServer("d1");
        cluster.awaitStatus(status -> status.role().equals("STANDBY"));
        cluster.holdfast.execute("failover", "--force", "--yes", "--reason", "test");
        cluster.awaitStatus(status -> status.role().equals("ACTIVE"));
        String query = "SELECT count(*) FROM t WHERE name = 'unprotected'";
        assertThat(restored("latest", "?trusted", query)).isEqualTo("0");

        bringLocalSiteBack();

        assertThat(restored("latest", "?trusted", query)).isEqualTo("1");
    }

    @Test
    @Order(9)
    void theHistoriesOfAClientAndItsStandInAreNotMistakenForEachOther() throws Exception {
        Path standIn = home.resolve("copy" + restores);
        cluster.sh("install -D -m 600 <(echo socket = "
                + standIn
                + ") cluster/agents/crit-dr/data/databases/postgres.conf");
        cluster.backup();
        sql(standIn, "INSERT INTO t VALUES ('at DR')");
        Instant atDr = nextSecond();
        awaitProtected();
        cluster.launch.startAgent("crit-local");
        cluster.holdfast.switchover("local");
        awaitProtected();
        insert("outdated");
        sql(standIn, "INSERT INTO t VALUES ('at DR, after failback')");
        cluster.backup();
        String query = "SELECT string_agg(name, '; ' ORDER BY at) FROM t WHERE name LIKE 'at DR%' OR name = 'outdated'";
        assertThat(restored(atDr, "?trusted", query)).isEqualTo("at DR");
        assertThat(restored("latest", "?trusted", query)).isEqualTo("at DR; at DR, after failback");

        // The original still runs on its old folder, so that restore has confirmed nothing.
        cluster.backup();
        assertThat(cluster.holdfast.status().needs())
                .anyMatch(need -> need.kind().equals("unconfirmed"));
    }
}
