package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Two continuously protected folders and their warm stand-in, through restores, an attack, a failover and the way home. Needs root. */
@Tag("gate")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ContinuousIT {

    private static SmallCluster cluster;
    private static String www;
    private static String mail;
    private static int restores;

    @BeforeAll
    static void start() throws Exception {
        cluster = new SmallCluster("l1", "agent-crit-local", "agent-crit-dr");
        www = cluster.source + "/www";
        mail = cluster.source + "/mail";
        cluster.sh(
                "mkdir -p local/www local/mail dr; for i in $(seq 60); do seq $i 2000 >local/www/page$i; done; echo hello >local/mail/first");
        cluster.processes.discard(List.of("agent-crit-local", "agent-crit-dr"));
        cluster.startAgentOnOwnDisk("local");
        cluster.startAgentOnOwnDisk("dr");
        cluster.says(0, "client", "set", "crit", "--yes", "--source", www, "--source", mail, "--continuous", "--warm");
        cluster.backup();
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    private static TreeDigest digest(String folder) throws IOException {
        return TreeDigest.of(cluster.folder.resolve(folder));
    }

    private static List<JsonView> sources() {
        return Json.parse(cluster.says(0, "client", "list", "--json"))
                .view()
                .list()
                .getFirst()
                .list("wal");
    }

    /** Waits until 'client list' says that a loss would spare all that was written, and returns a second at which that was so. */
    private static Instant awaitSpared(String field) throws Exception {
        Instant now = Instant.now();
        cluster.await(
                ContinuousIT::sources,
                all -> all.stream()
                        .allMatch(source -> source.optional(field)
                                .filter(age -> age.number().doubleValue() * 1000
                                        < Duration.between(now, Instant.now()).toMillis() - 1000)
                                .isPresent()));
        Instant second = Instant.now().plusSeconds(1).truncatedTo(ChronoUnit.SECONDS);
        cluster.await(Instant::now, second::isBefore);
        return second;
    }

    private static Instant awaitProtected() throws Exception {
        return awaitSpared("protectedSeconds");
    }

    private static TreeDigest restored(String... options) throws Exception {
        String name = "restored" + restores++;
        List<String> words = new ArrayList<>(List.of(
                "restore",
                "crit:" + www,
                "--target",
                cluster.folder.resolve(name).toString()));
        words.addAll(List.of(options));
        cluster.says(0, words.toArray(String[]::new));
        return digest(name);
    }

    private static void awaitStandIn(TreeDigest wanted) throws Exception {
        cluster.await(
                () -> {
                    try {
                        return Optional.of(digest("dr/www"));
                    } catch (IOException | UncheckedIOException e) {
                        return Optional.empty(); // it is being updated
                    }
                },
                Optional.of(wanted)::equals);
    }

    @Test
    @Order(1)
    void anySecondIsRestored_andTheStatesAddNoJobs() throws Exception {
        cluster.sh("echo one >local/www/note");
        Instant first = awaitProtected();
        TreeDigest atFirst = digest("local/www");
        cluster.sh("echo two >local/www/note; rm local/www/page1; mkdir local/www/new; seq 99999 >local/www/new/big");
        awaitProtected();

        assertThat(cluster.holdfast.jobs())
                .filteredOn(job -> job.kind().equals("backup"))
                .hasSize(3);
        assertThat(cluster.says(0, "client", "show", "crit")).contains("Changes of " + www, "losing the site");
        assertThat(restored("--at", first.toString())).isEqualTo(atFirst);
        awaitProtected();
        assertThat(restored()).isEqualTo(digest("local/www"));
        assertThat(restored("--at", first.toString())).isEqualTo(atFirst);
    }

    @Test
    @Order(2)
    void theStandInFollowsTheRunningJob_andAKilledAgentLosesNothing() throws Exception {
        cluster.sh("echo three >local/www/note");
        Instant beforeKill = awaitProtected();
        TreeDigest stored = digest("local/www");
        awaitStandIn(stored);
        cluster.processes.discard(List.of("agent-crit-local"));
        cluster.sh("echo four >local/www/note");
        cluster.startAgentOnOwnDisk("local");
        awaitProtected();

        assertThat(restored("--at", beforeKill.toString())).isEqualTo(stored);
        awaitStandIn(digest("local/www"));
    }

    @Test
    @Order(3)
    void anAttackInSmallStepsIsFound_andTheStandInGoesBack() throws Exception {
        Instant clean = awaitProtected();
        TreeDigest unharmed = digest("local/www");
        cluster.sh("for i in $(seq 2 9); do head -c 9000 /dev/urandom >local/www/page$i; done");
        awaitStandIn(digest("local/www"));
        cluster.sh("for i in $(seq 10 24); do head -c 9000 /dev/urandom >local/www/page$i; done");

        cluster.awaitStatus(
                status -> status.needs().stream().anyMatch(need -> need.kind().equals("suspect-backup")));
        awaitStandIn(unharmed);
        assertThat(cluster.holdfast
                        .execute("restore", "crit:" + www, "--target", "/nowhere")
                        .err())
                .contains("suspect", "--last-clean");
        assertThat(restored("--last-clean")).isEqualTo(unharmed);
        assertThat(restored("--at", clean.toString())).isEqualTo(unharmed);

        cluster.says(
                0, "restore", "crit:" + www, "--last-clean", "--target", www, "--overwrite", "changed", "--delete");
        assertThat(digest("local/www")).isEqualTo(unharmed);
        String suspect = cluster.holdfast.jobs().stream()
                .filter(job -> job.message().contains("Possible ransomware"))
                .findFirst()
                .orElseThrow()
                .piece()
                .toString();
        cluster.says(0, "mark", suspect, "bad", "--reason", "test");
        cluster.says(0, "mark", cluster.backup().toString(), "good", "--reason", "restored");
        cluster.awaitStatus(
                status -> status.needs().stream().noneMatch(need -> need.kind().equals("suspect-backup")));
    }

    @Test
    @Order(4)
    void aFailoverTakesOneMomentOfBothSources_holdsTheRest_andAllComesHome() throws Exception {
        cluster.sh("echo both >local/www/note; echo both >local/mail/note");
        awaitProtected();
        TreeDigest common = digest("local/www");
        String mailJob = cluster.holdfast.jobs().stream()
                .filter(job -> job.state() == JobView.State.OPEN
                        && "log".equals(job.level())
                        && job.identifiers().getFirst().input().logical().endsWith("/mail"))
                .findFirst()
                .orElseThrow()
                .id()
                .toString();
        cluster.says(0, "jobs", mailJob, "--cancel"); // it pauses for half a minute
        cluster.ended(UUID.fromString(mailJob));
        cluster.awaitAllProtected();
        cluster.sh("sleep 1; echo 'only www' >local/www/note");
        Instant written = Instant.now();
        cluster.await(
                ContinuousIT::sources,
                all -> all.getFirst()
                                .optional("protectedSeconds")
                                .orElseThrow()
                                .number()
                                .doubleValue()
                        < Duration.between(written, Instant.now()).toSeconds());
        cluster.processes.kill(List.of("l1", "agent-crit-local"));
        cluster.await(cluster.holdfast::preflight, preflight -> preflight.verdict() == PreflightView.Verdict.ALLOWED);

        String report = cluster.says(0, "failover", "--plan", "critical", "--yes", "--reason", "test");

        assertThat(digest("dr/www")).isEqualTo(common);
        assertThat(cluster.sh("cat dr/mail/note")).isEqualTo("both");
        assertThat(report).contains("Continuous sources as of").containsOnlyOnce("is held in backup");
        String held = report.replaceFirst("(?s).*is held in backup ([0-9a-f-]+).*", "$1");
        cluster.says(
                0, "restore", held, "--target", cluster.folder.resolve("held").toString());
        assertThat(cluster.sh("cat held/note")).isEqualTo("only www");

        cluster.sh("echo 'at DR' >dr/www/note");
        awaitSpared("storedSeconds");
        assertThat(restored()).isEqualTo(digest("dr/www"));

        cluster.launch.startServer("l1");
        cluster.startAgentOnOwnDisk("local");
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.await(
                cluster.holdfast::reconcileReport,
                returned -> returned.state().toString().equals("DONE"));
        cluster.await(
                () -> cluster.holdfast.execute("plan", "run", "critical", "--to", "local", "--yes", "--reason", "home"),
                said -> {
                    cluster.holdfast.execute("reconcile", "release", "crit", "--yes", "--reason", "merged");
                    return said.exit() == 0;
                });
        assertThat(cluster.sh("cat local/www/note")).isEqualTo("at DR");
        cluster.sh("echo home >local/www/note");
        awaitProtected();
        awaitStandIn(digest("local/www"));
    }
}
