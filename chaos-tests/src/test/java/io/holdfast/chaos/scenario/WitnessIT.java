package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.StatusView;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Bad days of the smallest cluster with a witness: three machines, each in a namespace of its own, of
 * which any two decide. {@link WitnessPauseIT} has those of a leader that stands still. One cluster for all of them; each ends with the local site active and everything
 * well.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WitnessIT {
    /** After this much silence DR and the witness hold the other site for lost. */
    private static final long DOWN_SECONDS = 15;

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
    @Tag("gate")
    void workGoesOnWithoutTheWitness() throws Exception {
        String epoch = fixture.holdfast.status().epoch();
        fixture.backend.kill(fixture.profile.witness());
        fixture.awaitStatus("the witness to be missed", s -> !isReachable(s, "w1"));
        fixture.protect(fixture.backUp());
        Result saved = fixture.holdfast.execute("ack-policy", "availability");
        assertThat(saved.exit()).as(saved.err()).isZero();
        assertThat(saved.out()).endsWith("Saved. PROTECTED\n");
        // Nobody is missed who could have prevented it: nothing moves, however long it lasts.
        long until = System.nanoTime() + (DOWN_SECONDS + 2) * 1_000_000_000;
        while (System.nanoTime() < until) {
            assertThat(fixture.statusOf("l1").role()).isEqualTo("ACTIVE");
            assertThat(fixture.statusOf("d1").role()).isEqualTo("STANDBY");
            Thread.sleep(200);
        }
        fixture.backend.start(fixture.profile.witness());
        fixture.allIsWell("local");
        assertThat(fixture.holdfast.status().epoch())
                .as("nothing was taken over")
                .isEqualTo(epoch);
    }

    @Test
    @Order(2)
    @Tag("gate")
    void localIsCutOffFromBoth() throws Exception {
        String before = fixture.holdfast.status().epoch();
        UUID known = fixture.protect(fixture.backUp());
        // It was killed and has just been started again.
        TestCliDriver witness = fixture.holdfast.restrictedToWitness();
        Result jobs = fixture.await(
                "the witness to answer", () -> witness.execute("jobs", "--json"), said -> said.exit() == 0);
        assertThat(jobs.out()).contains(Protection.DR_PROTECTED.name());
        TestCliDriver local = fixture.holdfast.restrictedTo("l1");
        TestCliDriver dr = fixture.holdfast.restrictedTo("d1");
        fixture.cutOffLocal();

        // First the one stops, then the other begins: whoever is seen active leaves none beside it.
        StatusView taken = fixture.await(
                "d1 to take over without a command",
                () -> {
                    StatusView there = dr.status();
                    if (there.role().equals("ACTIVE")) {
                        assertThat(local.status().role())
                                .as("l1 after d1 began")
                                .isEqualTo("AWAIT_CONFIRM");
                    }
                    return there;
                },
                s -> s.role().equals("ACTIVE"));
        actsOnNobody(local);
        assertThat(taken.epoch()).isNotEqualTo(before).endsWith(".dr");
        UUID atDr = fixture.backUp();
        assertThat(fixture.protection(atDr)).isEqualTo(Protection.UNPROTECTED);
        fixture.assertRestores(known);
        actsOnNobody(local);
        assertThat(local.status().epoch()).as("l1 has heard nothing").isEqualTo(before);

        fixture.joinSites();
        fixture.awaitRole("l1", "STANDBY");
        fixture.awaitWell("dr");
        assertThat(fixture.holdfast.status().epoch()).isEqualTo(taken.epoch());
        fixture.nothingToSign();
        fixture.protect(atDr);
        fixture.goHome(known, atDr);
    }

    /** A backup is refused, and none is under way. */
    private static void actsOnNobody(TestCliDriver local) throws Exception {
        Result refused = local.execute("backup", ScenarioCluster.CLIENT);
        assertThat(refused.exit()).as(refused.err()).isEqualTo(3);
        assertThat(refused.err()).contains("Refused at node l1").contains("AWAIT_CONFIRM");
        assertThat(local.status().openJobs()).isZero();
    }

    @Test
    @Order(3)
    void withTheSwitchOffTheOperatorDecides() throws Exception {
        Result off = fixture.holdfast.execute("auto-failover", "off", "--reason", "maintenance");
        assertThat(off.exit()).as(off.err()).isZero();
        assertThat(off.out()).endsWith("Saved. PROTECTED\n");
        UUID known = fixture.protect(fixture.backUp());
        TestCliDriver dr = fixture.holdfast.restrictedTo("d1");
        String before = dr.status().epoch();
        fixture.backend.kill(fixture.localMachines());
        fixture.await("d1 to lead the record", dr::status, s -> "d1".equals(s.leader()));
        // From here on only the switch stands in the way; with it on, DR takes over in this time.
        long until = System.nanoTime() + 2 * DOWN_SECONDS * 1_000_000_000;
        while (System.nanoTime() < until) {
            StatusView now = dr.status();
            assertThat(now.role()).isEqualTo("STANDBY");
            assertThat(now.epoch()).isEqualTo(before);
            assertThat(now.autoFailover()).isEqualTo("off");
            Thread.sleep(200);
        }
        FailoverView taken = dr.failover();
        assertThat(taken.epoch()).isNotEqualTo(before).endsWith(".dr");
        fixture.assertRestores(known);
        UUID atDr = fixture.backUp();

        fixture.backend.start(fixture.localMachines());
        fixture.awaitRole("l1", "STANDBY");
        fixture.awaitWell("dr");
        fixture.nothingToSign();
        fixture.protect(atDr);
        Result on = fixture.holdfast.execute("auto-failover", "on");
        assertThat(on.exit()).as(on.err()).isZero();
        fixture.goHome(known, atDr);
    }

    private static boolean isReachable(StatusView status, String node) {
        return status.members().stream().filter(m -> m.node().equals(node)).allMatch(StatusView.Member::reachable);
    }
}
