package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link SiteStateMachineDriver} in profile P3: the group is stretched over both sites and the witness. */
class SiteControllerWitnessTest {
    private static final Epoch FIRST = TestCluster.FIRST;
    private static final Epoch TAKEN = new Epoch(2, Site.DR);
    private static final long LEASE = 600;

    @TempDir
    Path temp;

    private @Nullable FakeSite site;

    @AfterEach
    void end() {
        if (site != null) {
            site.close();
        }
    }

    private static Mbr mbr() {
        Mbr two = TestCluster.mbr();
        return new Mbr(
                two.cluster(),
                two.name(),
                "p3-small",
                Map.of(
                        Site.LOCAL,
                        two.nodes(Site.LOCAL),
                        Site.DR,
                        two.nodes(Site.DR),
                        Site.WITNESS,
                        List.of(new NodeAddress("w1", "127.90.0.9", 8443, 9871, 9872, Set.of("witness")))),
                two.resourceDb(),
                two.defaultCatalog(),
                two.methodRepository(),
                two.epoch(),
                two.lineage(),
                two.chunking());
    }

    private FakeSite start(Site where, SiteRole durable) throws Exception {
        FailoverProfile p3 = new FailoverProfile(
                FailoverProfile.Kind.P3, "w1", 400, LEASE, 100, true, FailoverProfile.Requires.METADATA);
        boolean local = where == Site.LOCAL;
        SiteStateMachineConfig config = where == Site.WITNESS
                ? new SiteStateMachineConfig(where, "w1", Set.of("l1"), Set.of("d1"), 1000, 1, 60_000, p3)
                : new SiteStateMachineConfig(
                        where,
                        local ? "l1" : "d1",
                        Set.of(local ? "l1" : "d1"),
                        Set.of(local ? "d1" : "l1"),
                        1000,
                        1,
                        60_000,
                        p3);
        FakeSite started = new FakeSite(temp, config, FIRST, mbr());
        started.lineage = started.controller.lineageOf(FIRST);
        site = started.start(durable, FIRST);
        return started;
    }

    private static void majority(FakeSite of, long term) {
        of.controller.renewLease(System.nanoTime());
        of.controller.post(new SiteEvent.RaftMajority(term, 0));
    }

    @Test
    void aLeaderWithoutItsMajorityStopsItsServices() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.ACTIVE);
        local.controller.post(new SiteEvent.RaftLeading(4));
        majority(local, 4);
        FakeSite.eventually("services", () -> local.did.contains("allow 1.local"));
        FakeSite.eventually("services stop", () -> local.did.contains("forbid"));
        local.awaitRole(SiteRole.AWAIT_CONFIRM);
        assertThat(local.controller.mayCommand()).isFalse();
        assertThat(local.guard.max()).isEqualTo(FIRST);
        majority(local, 4);
        FakeSite.eventually(
                "services again",
                () -> local.did.stream().filter("allow 1.local"::equals).count() == 2);
    }

    /** Of the time that a process stood still its machine knows nothing. */
    @Test
    void anAnswerFromBeforeAStandstillIsNoLease() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.ACTIVE);
        local.controller.post(new SiteEvent.RaftLeading(4));
        local.controller.post(new SiteEvent.RaftMajority(4, 0));
        FakeSite.eventually("services", () -> local.did.contains("allow 1.local"));
        assertThat(local.controller.mayCommand()).isFalse();
        assertThat(local.controller.isServing()).isFalse();
    }

    @Test
    void drTakesOverByItselfInTheSameLineage() throws Exception {
        FakeSite dr = start(Site.DR, SiteRole.STANDBY);
        dr.witnessLost = true;
        dr.controller.post(new SiteEvent.RaftLeading(5));
        FakeSite.eventually(
                "a change of epoch", () -> dr.submitted.stream().anyMatch(StateCommand.EpochChange.class::isInstance));
        assertThat(dr.did).contains("ask w1 about [l1]");
        StateCommand.EpochChange change = (StateCommand.EpochChange) dr.submitted.stream()
                .filter(StateCommand.EpochChange.class::isInstance)
                .findFirst()
                .orElseThrow();
        assertThat(change.epoch()).isEqualTo(TAKEN);
        assertThat(change.lineage()).isEqualTo(dr.controller.lineageOf(FIRST));
        assertThat(change.kind()).isEqualTo(EpochChangeKind.AUTOMATIC);
        assertThat(change.coordinator()).isEqualTo("d1");
        assertThat(dr.guard.max()).as("no promise before it is applied").isEqualTo(FIRST);

        dr.silent.set(2);
        dr.controller.post(new SiteEvent.EpochApplied(TAKEN, change.coordinator()));
        majority(dr, 5);
        FakeSite.eventually("services", () -> dr.did.contains("replication ASYNC"));
        assertThat(dr.did).containsSubsequence("promise 2.dr", "allow 2.dr", "replication ASYNC");
        assertThat(dr.did).noneMatch(d -> d.startsWith("open") || d.startsWith("close"));
        assertThat(SiteRoleFile.read(dr.roleFile))
                .contains(new SiteRoleFile(SiteRole.ACTIVE, TAKEN, dr.controller.lineageOf(FIRST)));
        FakeSite.eventually(
                "the lead is kept, at the third attempt",
                () -> dr.did.stream().filter("prefer dr"::equals).count() == 3);
    }

    @Test
    void aNewRoleIsNeverShownWithThePreviousEpoch() throws Exception {
        FakeSite dr = start(Site.DR, SiteRole.STANDBY);
        CompletableFuture<String> shown = new CompletableFuture<>();
        dr.beforePromise = () -> shown.complete(dr.controller.role() + " " + dr.controller.epoch());
        dr.controller.post(new SiteEvent.RaftLeading(5));
        majority(dr, 5);

        dr.controller.post(new SiteEvent.EpochApplied(TAKEN, "d1"));

        assertThat(shown.get(1, TimeUnit.MINUTES)).isIn("ACTIVE 2.dr", "AWAIT_CONFIRM 2.dr");
    }

    @Test
    void aWitnessThatHearsTheOtherSiteKeepsIt() throws Exception {
        FakeSite dr = start(Site.DR, SiteRole.STANDBY);
        dr.controller.post(new SiteEvent.RaftLeading(5));
        FakeSite.eventually(
                "it was asked more than once",
                () -> dr.did.stream().filter(d -> d.startsWith("ask w1")).count() > 2);
        assertThat(dr.submitted).noneMatch(StateCommand.EpochChange.class::isInstance);
        assertThat(dr.controller.state().role()).isEqualTo(SiteRole.STANDBY);
    }

    @Test
    void theWitnessAnswersForItself() throws Exception {
        FakeSite witness = start(Site.WITNESS, SiteRole.STANDBY);
        witness.awaitRole(SiteRole.WITNESS);
        witness.answers("l1", SiteRole.ACTIVE, FIRST, FIRST, true);
        FakeSite.eventually(
                "it hears of local",
                () -> witness.controller.state().group().heard().containsKey("l1"));
        assertThat(witness.controller.handleWitnessQuery("d1", Set.of("l1"), 5, 1))
                .isFalse();
        witness.isSilent("l1");
        FakeSite.eventually("local is lost", () -> {
            try {
                return witness.controller.handleWitnessQuery("d1", Set.of("l1"), 5, 2);
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });
    }

    /** A start after a takeover: its lineage is older than its epoch. */
    @Test
    void theLineageOfADurableRoleIsFoundAgain() throws Exception {
        FakeSite local = new FakeSite(temp, FakeSite.small(Site.LOCAL), TAKEN);
        site = local;
        local.operations.start(new SiteRoleFile(SiteRole.STANDBY, TAKEN, local.controller.lineageOf(FIRST)));
        local.awaitRole(SiteRole.STANDBY);
        assertThat(local.controller.state().lineage()).isEqualTo(FIRST);
        assertThat(local.lineage()).isEqualTo(local.controller.lineageOf(FIRST));
    }
}
