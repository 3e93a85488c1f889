package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.cluster.ClusterBackend.ProgramExit;
import io.holdfast.chaos.cluster.RemoteCli;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.node.api.StatusView;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Bad days of six nodes, each in a namespace of its own: leaders that stand still, a member that
 * loses its disk, and a failover as nervous people order it. One cluster for all of them; the last
 * one ends at DR.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SixNodesIT {
    private static final int EXIT_FATAL = 70;

    private ScenarioCluster fixture;

    @BeforeAll
    void aCluster() throws Exception {
        fixture = ScenarioCluster.start("p2", backend -> {});
    }

    @AfterAll
    void end() throws Exception {
        if (fixture != null) {
            fixture.close();
        }
    }

    private String leader() throws Exception {
        StatusView status = fixture.awaitStatus(
                "a leader", s -> s.leader() != null && s.role().equals("ACTIVE"));
        return Objects.requireNonNull(status.leader());
    }

    /** Another node leads while this one stands still. */
    private String anotherThan(String paused) throws Exception {
        return Objects.requireNonNull(fixture.awaitStatus(
                        "another leader than " + paused,
                        s -> s.role().equals("ACTIVE")
                                && s.leader() != null
                                && !s.leader().equals(paused))
                .leader());
    }

    @Test
    @Order(1)
    void aLeaderThatStandsStillForFiveSeconds() throws Exception {
        String paused = leader();
        fixture.backend.pause(List.of(paused));
        long since = System.nanoTime();
        assertThat(anotherThan(paused)).startsWith("l");
        Thread.sleep(Duration.ofSeconds(5).minusNanos(System.nanoTime() - since));
        fixture.backend.resume(List.of(paused));
        fixture.awaitWell("local");
        assertThat(fixture.backend.exits(paused))
                .as("it was short enough to live")
                .isEmpty();
        fixture.allIsWell("local");
    }

    /**
     * Ratis closes its groups after a minute without CPU, and would let the process live on without
     * them. The storage and the catalog of the site stand on the first node, so no job can run there
     * meanwhile; the record goes on.
     */
    @Test
    @Order(2)
    void aLeaderThatStandsStillForSeventySecondsEndsAndIsStartedAgain() throws Exception {
        String epoch = fixture.holdfast.status().epoch();
        String paused = leader();
        fixture.backend.pause(List.of(paused));
        long since = System.nanoTime();
        anotherThan(paused);
        Thread.sleep(Duration.ofSeconds(70).minusNanos(System.nanoTime() - since));
        fixture.backend.resume(List.of(paused));
        List<ProgramExit> endings =
                fixture.await(paused + " to end by itself", () -> fixture.backend.exits(paused), e -> !e.isEmpty());
        assertThat(endings.getFirst().exitCode()).isEqualTo(EXIT_FATAL);
        assertThat(Files.readString(endings.getFirst().log())).contains("holdfast server " + paused + " ends: ");
        fixture.allIsWell("local");
        assertThat(fixture.holdfast.status().epoch()).isEqualTo(epoch);
        assertThat(fixture.backend.exits(paused)).as("once is enough").hasSize(1);
    }

    /** The followers still name the dead node as their leader when the change reaches them. */
    @Test
    @Order(3)
    void aChangeRightAfterTheLeadersDeathWaitsForTheNextLeader() throws Exception {
        String killed = leader();
        fixture.backend.kill(List.of(killed));
        Result added = fixture.holdfast.execute("contact", "add", "desk", "--phone", "555 0119");
        fixture.backend.start(List.of(killed));
        assertThat(added.exit()).as(added.err()).isZero();
        fixture.allIsWell("local");
    }

    /**
     * A quorum of DR still promises, and only one of its three logs is left. Nobody can know whether that
     * one has everything: DR must say so, not take over with less. The attempt's promise fences local,
     * which goes on when the operator says so. Then a second disk of DR is lost, and both come back.
     */
    @Test
    @Order(4)
    void twoMembersOfDrLoseTheirLogsAndThenLocalIsLost() throws Exception {
        UUID piece = fixture.protect(fixture.backUp());
        fixture.backend.kill(List.of("d2", "d3"));
        Files.move(fixture.programs.dataFolder("d2").resolve("raft"), fixture.folder.resolve("lost-raft-of-d2"));
        fixture.backend.wipeDisk("d3");
        fixture.backend.kill(fixture.localMachines());
        fixture.backend.start(List.of("d2"));
        fixture.await(
                "d2 to stand by without a log",
                () -> fixture.statusOf("d1"),
                s -> has(s, "d2", "STANDBY") && s.role().equals("STANDBY"));

        Result refused = fixture.holdfast.restrictedTo("d1").execute("failover", "--yes");
        assertThat(refused.exit()).as(refused.err()).isEqualTo(3);
        assertThat(refused.err())
                .contains("needs the logs of 2 members of site dr")
                .contains("those that voted (d1, d2) only d1 can give its log")
                .contains("could be missing");
        assertThat(fixture.statusOf("d1").role()).isEqualTo("STANDBY");

        // Nothing is lost: it is all at local, which DR's promise keeps from going on by itself.
        fixture.backend.start(fixture.localMachines());
        for (String node : fixture.profile.local()) {
            fixture.awaitRole(node, "FENCED");
        }
        TestCliDriver local = fixture.holdfast.restrictedTo("l1", "l2", "l3");
        Result mustForce = local.execute("failover", "--site", "local", "--yes");
        assertThat(mustForce.exit()).as(mustForce.err()).isEqualTo(3);
        assertThat(mustForce.err()).contains("This site is FENCED and behind failover");
        Result taken = local.execute("failover", "--site", "local", "--yes", "--force");
        assertThat(taken.exit()).as(taken.err()).isZero();
        fixture.awaitStatus(
                "d1 and d2 to have joined",
                s -> s.activeSite().equals("local")
                        && s.role().equals("ACTIVE")
                        && has(s, "d1", "STANDBY")
                        && has(s, "d2", "STANDBY"));

        fixture.backend.kill(List.of("d2"));
        fixture.backend.wipeDisk("d2");
        Result alone = readmit("d2");
        assertThat(alone.exit()).as(alone.err()).isEqualTo(3);
        assertThat(alone.err()).contains("node d3 of its site does not answer").contains("--lost d3");
        Result first = readmit("d2", "--lost", "d3");
        assertThat(first.exit()).as(first.err()).isZero();
        assertThat(first.out()).contains("as a new member").contains("Then readmit d3");
        fixture.backend.start(List.of("d2"));
        fixture.awaitRole("d2", "STANDBY");
        Result living = readmit("d3", "--lost", "d2");
        assertThat(living.exit()).as(living.err()).isEqualTo(3);
        assertThat(living.err()).contains("node d2 answers");
        Result second = readmit("d3");
        assertThat(second.exit()).as(second.err()).isZero();
        fixture.backend.start(List.of("d3"));
        fixture.allIsWell("local", piece);
        fixture.nothingToSign();
    }

    private Result readmit(String node, String... more) throws Exception {
        List<String> words = new ArrayList<>(List.of(
                "readmit", "--config", fixture.programs.serverConfig(node).toString()));
        words.addAll(List.of(more));
        return fixture.holdfast.execute(words.toArray(String[]::new));
    }

    private static boolean has(StatusView status, String node, String role) {
        return status.members().stream()
                .anyMatch(
                        m -> m.node().equals(node) && m.reachable() && m.role().equals(role));
    }

    @Test
    @Order(5)
    void aMemberOfDrLosesItsDiskWhileIdleAndThenLocalIsLost() throws Exception {
        UUID piece = fixture.protect(fixture.backUp());
        fixture.backend.kill(List.of("d2"));
        fixture.backend.wipeDisk("d2");
        fixture.backend.start(List.of("d2"));
        fixture.await("d2 to end with an empty disk", () -> fixture.backend.exits("d2"), e -> !e.isEmpty());
        assertThat(Files.readString(fixture.backend.exits("d2").getFirst().log()))
                .contains("has no durable role")
                .contains("holdfast readmit");
        fixture.backend.kill(List.of("d2"));

        // One of three is gone for the record: it is admitted again as a new member.
        Result readmitted = readmit("d2");
        assertThat(readmitted.exit()).as(readmitted.err()).isZero();
        assertThat(readmitted.out()).contains("as a new member");
        fixture.backend.start(List.of("d2"));
        fixture.awaitWell("local");

        // And once more, with nobody there to admit it: what is protected must survive this.
        fixture.backend.kill(List.of("d2"));
        fixture.backend.wipeDisk("d2");
        fixture.backend.kill(fixture.localMachines());
        fixture.backend.start(List.of("d2"));
        nervousFailover();
        fixture.assertRestores(piece);
    }

    /** Ordered, interrupted, ordered at two nodes at once, and ordered again when it is done. */
    private void nervousFailover() throws Exception {
        interrupt();
        List<Result> said = new ArrayList<>();
        try (RemoteCli second = RemoteCli.of(fixture.backend);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            TestCliDriver d1 = fixture.holdfast.restrictedTo("d1");
            TestCliDriver d3 = fixture.holdfast.restrictedTo("d3").withRunner(second);
            Future<Result> one = threads.submit(() -> d1.execute("failover", "--yes"));
            Future<Result> two = threads.submit(() -> d3.execute("failover", "--yes"));
            said.add(one.get());
            said.add(two.get());
        }
        assertThat(said).extracting(Result::exit).as("%s", said).isSubsetOf(0, 3);
        fixture.await(
                "one epoch and one lineage at DR",
                () -> List.of(fixture.statusOf("d1"), fixture.statusOf("d3")),
                views -> views.stream().allMatch(v -> v.role().equals("ACTIVE"))
                        && views.stream().map(StatusView::epoch).distinct().count() == 1
                        && views.stream().map(StatusView::lineage).distinct().count() == 1);
        Result again = fixture.holdfast.execute("failover", "--yes");
        assertThat(again.exit()).as(again.err()).isEqualTo(3);
        assertThat(again.err()).contains("This site is ACTIVE already");
    }

    /** The command is killed as soon as the site has begun to move. */
    private void interrupt() throws Exception {
        try (RemoteCli third = RemoteCli.of(fixture.backend);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            TestCliDriver there = fixture.holdfast.restrictedTo("d1").withRunner(third);
            Future<Result> killed = threads.submit(() -> there.execute("failover", "--yes"));
            TestCliDriver look = fixture.holdfast.restrictedTo("d1");
            fixture.await("d1 to begin", look::status, s -> !s.role().equals("STANDBY") || killed.isDone());
            third.kill();
            assertThat(killed.get().exit()).isIn(RemoteCli.KILLED_EXIT_CODE, 0);
        }
    }

    @Test
    @Order(6)
    void theLostSiteReturnsAndEverythingIsThere() throws Exception {
        fixture.backend.start(fixture.localMachines());
        fixture.awaitStatus(
                "local to have returned",
                s -> s.activeSite().equals("dr")
                        && s.members().stream()
                                .filter(m -> m.site().equals("local"))
                                .allMatch(m -> m.role().equals("STANDBY")));
        fixture.backend.kill(List.of("d2"));
        Result readmitted = readmit("d2");
        assertThat(readmitted.exit()).as(readmitted.err()).isZero();
        fixture.backend.start(List.of("d2"));
        fixture.allIsWell("dr");
    }
}
