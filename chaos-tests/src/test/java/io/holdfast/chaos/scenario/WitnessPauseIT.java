package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.cluster.ClusterBackend.ProgramExit;
import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.StatusView;
import java.nio.file.Files;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The active leader of the smallest cluster with a witness stands still and does not know it: for a
 * moment, and for so long that DR has taken over when it goes on. Ends with the local site active and
 * everything well.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WitnessPauseIT {
    private static final int EXIT_FATAL = 70;

    private ScenarioCluster fixture;

    @BeforeAll
    void aCluster() throws Exception {
        fixture = ScenarioCluster.start("p3-small", backend -> {});
    }

    @AfterAll
    void end() throws Exception {
        if (fixture != null) {
            fixture.close();
        }
    }

    @Test
    @Order(1)
    void forFiveSecondsWhichIsNoDisaster() throws Exception {
        String epoch = fixture.holdfast.status().epoch();
        TestCliDriver dr = fixture.holdfast.restrictedTo("d1");
        long since = pause();
        fixture.await(
                "another to lead the record",
                dr::status,
                s -> s.leader() != null && !s.leader().equals("l1"));
        while (seconds(since) < 5) {
            assertThat(dr.status().role()).isEqualTo("STANDBY");
            Thread.sleep(50);
        }
        fixture.backend.resume(List.of("l1"));
        fixture.awaitWell("local");
        assertThat(fixture.backend.exits("l1"))
                .as("it was short enough to live")
                .isEmpty();
        fixture.allIsWell("local");
        assertThat(fixture.holdfast.status().epoch())
                .as("nothing was taken over")
                .isEqualTo(epoch);
    }

    /** Ratis closes its group after a minute without CPU, and the process does not live without it. */
    @Test
    @Order(2)
    void forSeventySecondsAndDrHasTakenOver() throws Exception {
        String before = fixture.holdfast.status().epoch();
        UUID known = fixture.protect(fixture.backUp());
        TestCliDriver local = fixture.holdfast.restrictedTo("l1");
        long since = pause();
        StatusView taken = fixture.awaitRole("d1", "ACTIVE");
        assertThat(taken.epoch()).isNotEqualTo(before).endsWith(".dr");
        UUID atDr = fixture.backUp();
        List<UUID> jobs = fixture.holdfast.jobs().stream().map(JobView::id).toList();
        assertThat(seconds(since)).as("a takeover must not take a minute").isLessThan(60);
        while (seconds(since) < 70) {
            Thread.sleep(100);
        }

        fixture.backend.resume(List.of("l1"));
        // What it believed when it was stopped is what it first believes now.
        List<ProgramExit> endings = fixture.await(
                "l1 to end by itself",
                () -> {
                    Result asked = local.execute("backup", ScenarioCluster.CLIENT, "--no-wait");
                    assertThat(asked.exit()).as(asked.out() + asked.err()).isNotZero();
                    return fixture.backend.exits("l1");
                },
                e -> !e.isEmpty());
        assertThat(endings.getFirst().exitCode()).isEqualTo(EXIT_FATAL);
        assertThat(Files.readString(endings.getFirst().log())).contains("holdfast server l1 ends: ");
        fixture.awaitRole("l1", "STANDBY");
        fixture.awaitWell("dr");
        assertThat(fixture.holdfast.status().epoch()).isEqualTo(taken.epoch());
        assertThat(fixture.holdfast.jobs())
                .as("no job was begun by it")
                .extracting(JobView::id)
                .isEqualTo(jobs);
        fixture.nothingToSign();
        fixture.protect(atDr);
        fixture.goHome(known, atDr);
        assertThat(fixture.backend.exits("l1")).as("once is enough").hasSize(1);
    }

    private long pause() throws Exception {
        fixture.backend.pause(List.of("l1"));
        return System.nanoTime();
    }

    private static double seconds(long since) {
        return (System.nanoTime() - since) / (double) TimeUnit.SECONDS.toNanos(1);
    }
}
