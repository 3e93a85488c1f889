package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.ReplicationState;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StepView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.PendingSwitchover;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link SiteStateMachineDriver} and {@link SiteSwitchService} over everything else in memory. */
@Tag("slow")
class SiteStateMachineDriverTest {
    private static final Epoch FIRST = TestCluster.FIRST;
    private static final Epoch TAKEN = new Epoch(2, Site.DR);

    @TempDir
    Path temp;

    private @Nullable FakeSite site;

    @AfterEach
    void end() {
        if (site != null) {
            site.close();
        }
    }

    private FakeSite start(Site where, SiteRole durable, Epoch epoch, Epoch promise) throws IOException {
        FakeSite started = new FakeSite(temp, FakeSite.small(where), promise).start(durable, epoch);
        site = started;
        return started;
    }

    private FakeSite standby() throws Exception {
        FakeSite dr = start(Site.DR, SiteRole.STANDBY, FIRST, FIRST);
        dr.awaitRole(SiteRole.STANDBY);
        return dr;
    }

    private static Requests.Failover failover(boolean force) {
        return new Requests.Failover(force, "ada", "fire", UUID.randomUUID());
    }

    @Test
    void aFailoverPersistsBeforeItOpensAndOpensBeforeItCommands() throws Exception {
        FakeSite dr = standby();
        FailoverView done = dr.operations.failover(failover(false));
        assertThat(done.epoch()).isEqualTo("2.dr");
        dr.awaitDid("replication ASYNC"); // told in a thread of its own
        assertThat(dr.did)
                .containsSubsequence(
                        "promise 2.dr",
                        "tails [d1]",
                        "close lineages",
                        "open 2.dr",
                        "seed 2.dr failover: fire",
                        "submit SetSuspended",
                        "allow 2.dr",
                        "replication ASYNC");
        assertThat(SiteRoleFile.read(dr.roleFile))
                .contains(new SiteRoleFile(SiteRole.ACTIVE, TAKEN, dr.controller.lineageOf(TAKEN)));
        assertThat(dr.controller.isServing()).isTrue();
    }

    @Test
    void theSameOperationIsDoneOnce() throws Exception {
        FakeSite dr = standby();
        Requests.Failover once = failover(false);
        assertThat(dr.operations.failover(once).epoch()).isEqualTo("2.dr");
        assertThat(dr.operations.failover(once).epoch()).isEqualTo("2.dr");
        assertThat(dr.did).containsOnlyOnce("open 2.dr");
        assertThatThrownBy(() -> dr.operations.failover(failover(false)))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("ACTIVE already");
    }

    @Test
    void aSiteThatAnswersNeedsForce() throws Exception {
        FakeSite dr = standby();
        dr.answers("l1", SiteRole.ACTIVE, FIRST, FIRST, true);
        PreflightView before = dr.operations.preflight();
        assertThat(before.verdict()).isEqualTo(PreflightView.Verdict.NEEDS_FORCE);
        assertThatThrownBy(() -> dr.operations.failover(failover(false)))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("l1");
        assertThat(dr.controller.state().role()).isEqualTo(SiteRole.STANDBY);
        assertThat(dr.operations.failover(failover(true)).epoch()).isEqualTo("2.dr");
    }

    /** Its address was changed, or it was moved to the other site: not even force helps. */
    @Test
    void aNodeThatTheMbrDoesNotListAtThisSiteTakesNothingOver() throws Exception {
        FakeSite dr = standby();
        NodeAddress l1 = dr.mbr.node("l1").orElseThrow();
        NodeAddress d1 = dr.mbr.node("d1").orElseThrow();
        NodeAddress other = at(d1, "d2", "127.50.4.5");
        for (Map<Site, List<NodeAddress>> sites : List.of(
                Map.of(Site.LOCAL, List.of(l1), Site.DR, List.of(at(d1, "d1", "127.9.9.9"))),
                Map.of(Site.LOCAL, List.of(l1), Site.DR, List.of(other)),
                Map.of(Site.LOCAL, List.of(l1, d1), Site.DR, List.of(other)))) {
            dr.mbr = with(dr.mbr, sites);
            PreflightView before = dr.operations.preflight();
            assertThat(before.verdict()).isEqualTo(PreflightView.Verdict.REFUSED);
            for (boolean force : new boolean[] {false, true}) {
                assertThatThrownBy(() -> dr.operations.failover(failover(force)))
                        .isInstanceOf(ApiException.class)
                        .hasMessageContaining("The MBR does not list node d1 at 127.50.4.4 under site dr");
            }
        }
        assertThat(dr.controller.state().role()).isEqualTo(SiteRole.STANDBY);
        assertThat(dr.did).noneMatch(d -> d.startsWith("promise") || d.startsWith("open"));
        dr.mbr = TestCluster.mbr();
        assertThat(dr.operations.failover(failover(false)).epoch()).isEqualTo("2.dr");
    }

    private static NodeAddress at(NodeAddress node, String id, String host) {
        return new NodeAddress(id, host, node.restPort(), node.raftPort(), node.sitePort(), node.roles());
    }

    private static Mbr with(Mbr mbr, Map<Site, List<NodeAddress>> sites) {
        return new Mbr(
                mbr.cluster(),
                mbr.name(),
                mbr.profile(),
                sites,
                mbr.resourceDb(),
                mbr.defaultCatalog(),
                mbr.methodRepository(),
                mbr.epoch(),
                mbr.lineage(),
                mbr.chunking());
    }

    @Test
    void aStepThatFailsIsToldToTheOperatorAndTheNextAttemptMaySucceed() throws Exception {
        FakeSite dr = standby();
        dr.noLineage = Optional.of(new IOException("the port is taken"));
        assertThatThrownBy(() -> dr.operations.failover(failover(false)))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("the port is taken");
        assertThat(dr.controller.problem()).contains("the port is taken");
        assertThat(dr.controller.state().mayCommand()).isFalse();
        assertThat(dr.did).noneMatch(d -> d.startsWith("allow"));
    }

    /** The operator has said that nobody is there: a reboot of the site that is left needs no second word. */
    @Test
    void afterARestartItGoesOnAloneWhereTheOtherSiteWasDeclaredLost() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.ACTIVE, FIRST, FIRST);
        local.awaitRole(SiteRole.AWAIT_CONFIRM);
        local.state = TestCluster.create()
                .apply(new StateCommand.AbandonSite(Site.DR, "ada", "burnt"))
                .state();
        local.awaitRole(SiteRole.ACTIVE);
        assertThat(local.did).anyMatch(d -> d.startsWith("seed") && d.contains("site dr was declared lost"));
    }

    /** A server of the DR site that restarts in the midst of a disaster: nobody need wake an operator for it. */
    @Test
    void afterARestartItGoesOnAloneWhereItHasTakenOver() throws Exception {
        FakeSite dr = start(Site.DR, SiteRole.ACTIVE, TAKEN, TAKEN);
        dr.awaitRole(SiteRole.AWAIT_CONFIRM);
        dr.state = TestCluster.create().failover(TAKEN).state();
        dr.awaitRole(SiteRole.ACTIVE);
        assertThat(dr.did).anyMatch(d -> d.startsWith("seed") && d.contains("site local was abandoned"));
    }

    /** What both sites have could have gone on at the other one: then somebody has to say that it did not. */
    @Test
    void aSiteIsGivenUpUntilItIsLevelAgain() {
        TestCluster cluster = TestCluster.create();
        assertThat(SiteWaitWaiver.of(cluster.state(), Site.LOCAL)).isEmpty();
        TestCluster taken = cluster.failover(TAKEN);
        assertThat(SiteWaitWaiver.of(taken.state(), Site.DR))
                .hasValueSatisfying(g -> assertThat(g.operator()).isEqualTo("ada"));
        assertThat(SiteWaitWaiver.of(taken.state(), Site.LOCAL)).isEmpty();
        ReplicationStatus level = new ReplicationStatus(ReplicationStatus.Mode.SYNC, 1, 0);
        taken.apply(new StateCommand.ReplStateChange(level));
        assertThat(SiteWaitWaiver.of(taken.state(), Site.DR)).isEmpty();
    }

    /** T5f: the active site was lost before the fenced one had joined it. */
    @Test
    void aFencedSiteGoesOnByForceOnly() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.FENCED, FIRST, TAKEN);
        local.awaitRole(SiteRole.FENCED);
        PreflightView before = local.operations.preflight();
        assertThat(before.verdict()).isEqualTo(PreflightView.Verdict.NEEDS_FORCE);
        assertThat(before.refusals().getFirst()).contains("FENCED", "2.dr", "--force");
        assertThatThrownBy(() -> local.operations.failover(failover(false)))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("FENCED");
        assertThat(local.operations.failover(failover(true)).epoch()).isEqualTo("3.local");
    }

    /** A new role is visible before its step's effects are done, so a command can begin in between. */
    @Test
    void aCommandIsNotEndedByAStepThatBeganBeforeIt() throws Exception {
        FakeSite local = inSync();
        CompletableFuture<Void> released = new CompletableFuture<>();
        local.onForbid = released::join;
        local.isSilent("d1");
        local.controller.post(new SiteEvent.HigherEpochSeen("d1", TAKEN));
        local.awaitRole(SiteRole.FENCED);
        Requests.Failover forced = failover(true);
        CompletableFuture<FailoverView> done = CompletableFuture.supplyAsync(() -> local.operations.failover(forced));
        FakeSite.eventually(
                "the failover has begun",
                () -> local.operations.switchProgress(forced.operation()).isPresent());
        released.complete(null);
        assertThat(done.get(30, TimeUnit.SECONDS).epoch()).isEqualTo("3.local");
    }

    /** Otherwise it would drain for ever: neither ended, nor taken back, nor begun again. */
    @Test
    void aPlannedMoveThatCannotBePreparedIsGivenUp() throws Exception {
        FakeSite local = inSync();
        local.unavailable.put(StateCommand.SwitchPrepare.class, 1);
        Requests.Switchover move = new Requests.Switchover("dr", "ada", "tidy", UUID.randomUUID(), null, null);
        assertThatThrownBy(() -> local.operations.switchover(move))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("nobody leads");
        local.awaitRole(SiteRole.ACTIVE);
        FakeSite.eventually("it takes jobs again", () -> local.did.contains("submit SwitchAbort"));
    }

    /** Past the barrier there is no way back, and nobody else writes it. */
    @Test
    void aHandoverIsWrittenAgainUntilItStands() throws Exception {
        FakeSite local = inSync();
        local.unavailable.put(StateCommand.EpochChange.class, 2);
        CompletableFuture<?> move = movePastItsBarrier(local);
        local.awaitRole(SiteRole.STANDBY);
        local.answers("d1", SiteRole.ACTIVE, TAKEN, TAKEN, true);
        move.get(30, TimeUnit.SECONDS);
    }

    @Test
    void aDrainIsLeftBehindWhenItsTimeIsOver() {
        Instant began = Instant.parse("2026-11-22T10:00:00Z");
        PendingSwitchover drain =
                new PendingSwitchover(Site.DR, ChronoUnit.MICROS.between(Instant.EPOCH, began), "", "", 0);
        assertThat(SwitchoverDrain.isStale(drain, began.plusSeconds(200))).isFalse();
        assertThat(SwitchoverDrain.isStale(drain, began.plusSeconds(301))).isTrue();
        PendingSwitchover longer = new PendingSwitchover(
                Site.DR, drain.sinceMicros(), "", "", Duration.ofHours(1).toMillis());
        assertThat(SwitchoverDrain.isStale(longer, began.plusSeconds(301))).isFalse();
        assertThat(SwitchoverDrain.isStale(longer, began.plusSeconds(3601))).isTrue();
    }

    /** What runs when the drain's time is over is stopped, and the move goes on. */
    @Test
    void aJobThatRunsTooLongIsCheckpointed() throws Exception {
        FakeSite local = inSync();
        TestCluster cluster = TestCluster.create();
        JobRecord running = cluster.backup(TestCluster.CRIT, 1);
        local.state = cluster.state();
        local.checkpoint = job -> {
            cluster.apply(new StateCommand.SwitchPrepare(Site.DR, "tidy", "ada", 0));
            cluster.end(job, JobState.CHECKPOINTED, "Checkpointed");
            local.state = cluster.state();
        };
        CompletableFuture<SwitchoverView> move = moveWithoutDrain(local);
        local.awaitRole(SiteRole.STANDBY);
        local.answers("d1", SiteRole.ACTIVE, TAKEN, TAKEN, true);
        assertThat(move.get(30, TimeUnit.SECONDS).steps())
                .filteredOn(s -> s.name().equals("checkpoint"))
                .extracting(StepView::detail)
                .containsExactly("1 backup will continue");
        assertThat(local.did).containsOnlyOnce("checkpoint " + running.id());
    }

    /** A site that stands still answers later than the barrier waits, or never. */
    @Test
    void aMoveThatIsNotLevelInTimeIsTakenBack() throws Exception {
        FakeSite local = inSync();
        CountDownLatch released = new CountDownLatch(1);
        local.level = () -> {
            try {
                return !released.await(60, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                return false;
            }
        };
        CompletableFuture<SwitchoverView> move = moveWithoutDrain(local);
        assertThatThrownBy(() -> move.get(30, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("did not catch up within 1 s")
                .hasMessageContaining("epoch 1.local continues");
        released.countDown();
        local.awaitRole(SiteRole.ACTIVE);
        FakeSite.eventually("it takes jobs again", () -> local.did.contains("submit SwitchAbort"));
    }

    @Test
    void aMoveThatIsNotLevelSaysWhoseBackupsItWaitedFor() throws Exception {
        FakeSite local = inSync();
        TestCluster cluster = TestCluster.create();
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 2));
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 3));
        cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 4)));
        local.state = cluster.state();
        local.level = () -> false;
        assertThatThrownBy(() -> moveWithoutDrain(local).get(30, TimeUnit.SECONDS))
                .hasMessageContaining("not there: 2 of client noncrit, 500 B; 1 of client crit, 250 B")
                .hasMessageContaining("--barrier")
                .hasMessageContaining("holdfast client revoke");

        cluster.apply(cluster.revocation(TestCluster.CRIT));
        cluster.apply(cluster.revocation(TestCluster.NONCRIT));
        assertThat(SwitchoverDrain.describeBacklog(cluster.state()))
                .contains("while a node is unreachable", "2 of client noncrit");
    }

    @Test
    void aSwitchoverRefusedAtOnceNamesThePendingBackups() throws Exception {
        FakeSite local = inSync();
        TestCluster cluster = TestCluster.create();
        cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        local.state = cluster.state();
        local.lagBounded = false;
        assertThatThrownBy(() -> moveWithoutDrain(local).get(30, TimeUnit.SECONDS))
                .hasMessageContaining("lag too far behind")
                .hasMessageContaining("1 of client crit");
    }

    /** Another leader found it left behind: a job may begin at any time, so nothing is promised. */
    @Test
    void aMoveThatTheRecordDoesNotWaitForIsTakenBack() throws Exception {
        FakeSite local = inSync();
        local.level = () -> {
            local.submit(new StateCommand.SwitchAbort("who had prepared it did not end it"));
            return false;
        };
        CompletableFuture<SwitchoverView> move = moveWithoutDrain(local);
        assertThatThrownBy(() -> move.get(30, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("another leader has rolled this switchover back");
        local.awaitRole(SiteRole.ACTIVE);
        assertThat(local.guard.max()).isEqualTo(FIRST);
    }

    private static CompletableFuture<SwitchoverView> moveWithoutDrain(FakeSite local) {
        return CompletableFuture.supplyAsync(() ->
                local.operations.switchover(new Requests.Switchover("dr", "ada", "tidy", UUID.randomUUID(), 0, 1)));
    }

    /** T8f: the target is lost between the last entry of a planned move and its promotion. */
    @Test
    void aPlannedMovePastItsBarrierIsTakenBackByForce() throws Exception {
        FakeSite local = inSync();
        local.protectsAtOnce = false;
        CompletableFuture<?> move = movePastItsBarrier(local);
        local.isSilent("d1");
        PreflightView before = local.operations.preflight();
        assertThat(before.verdict()).isEqualTo(PreflightView.Verdict.NEEDS_FORCE);
        assertThat(before.refusals().getFirst()).contains("rolls the switchover back");
        assertThat(local.operations.failover(failover(true)).epoch()).isEqualTo("3.local");
        assertThatThrownBy(() -> move.get(30, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("rolled back");
    }

    @Test
    void howFarAMoveIsCanBeAskedWhileItGoesOn() throws Exception {
        FakeSite local = inSync();
        local.protectsAtOnce = false;
        UUID operation = UUID.randomUUID();
        assertThat(local.operations.switchProgress(operation)).isEmpty();
        CompletableFuture<SwitchoverView> move = movePastItsBarrier(local, operation);
        MoveView under = local.operations.switchProgress(operation).orElseThrow();
        assertThat(under.operation()).isEqualTo(operation);
        assertThat(under.steps().stream().map(StepView::name))
                .startsWith("pre-flight", "drain", "barrier")
                .doesNotContain("activate");
        assertThat(under.doing()).isEqualTo("commits the change of active site");
        assertThat(local.operations.switchProgress(UUID.randomUUID())).isEmpty();
        local.answers("d1", SiteRole.ACTIVE, TAKEN, TAKEN, true);
        List<StepView> all = move.get(30, TimeUnit.SECONDS).steps();
        assertThat(all).startsWith(under.steps().toArray(StepView[]::new));
        assertThat(local.operations.switchProgress(operation).map(MoveView::steps))
                .contains(all);
    }

    /** Begins a planned move to DR and waits for its last entry. */
    private static CompletableFuture<?> movePastItsBarrier(FakeSite local) throws InterruptedException {
        return movePastItsBarrier(local, UUID.randomUUID());
    }

    private static CompletableFuture<SwitchoverView> movePastItsBarrier(FakeSite local, UUID operation)
            throws InterruptedException {
        CompletableFuture<SwitchoverView> move = CompletableFuture.supplyAsync(
                () -> local.operations.switchover(new Requests.Switchover("dr", "ada", "tidy", operation, null, null)));
        FakeSite.eventually(
                "the last entry of the move",
                () -> local.submitted.stream().anyMatch(StateCommand.EpochChange.class::isInstance));
        return move;
    }

    private FakeSite inSync() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.ACTIVE, FIRST, FIRST);
        local.answers("d1", SiteRole.STANDBY, FIRST, FIRST, false);
        local.awaitRole(SiteRole.ACTIVE);
        local.inTime = true;
        FakeSite.eventually("SYNC", () -> local.controller.state().replication() == ReplicationState.SYNC);
        return local;
    }

    /** Its own idea of the replication state may be another leader's. */
    @Test
    void aMemberThatLeadsAnewSaysAsyncBeforeItReliesOnIt() throws Exception {
        FakeSite local = inSync();
        local.inTime = false;
        local.did.clear();
        local.controller.post(new SiteEvent.RaftLeading(7));
        FakeSite.eventually("ASYNC is committed", () -> local.did.contains("replication ASYNC"));
    }

    @Test
    void aHigherEpochEndsTheServices() throws Exception {
        FakeSite local = inSync();
        local.guard.promise(TAKEN); // a node has presented it
        local.awaitRole(SiteRole.FENCED);
        FakeSite.eventually("it has promised", () -> local.did.contains("promise 2.dr"));
        assertThat(local.did).containsSubsequence("forbid", "promise 2.dr");
        assertThat(local.controller.isServing()).isFalse();
        assertThat(local.guard.max()).isEqualTo(TAKEN);
    }

    /** Whoever has one agent's certificate could end the services for ever. */
    @Test
    void whatAnAgentSaysOfEpochsEndsNothing() throws Exception {
        FakeSite local = inSync();
        local.inTime = false;
        local.did.clear();
        local.controller.onHigherEpoch(Epoch.parse("900.dr"));
        local.controller.post(new SiteEvent.RaftLeading(7));
        FakeSite.eventually("both are heard", () -> local.did.contains("replication ASYNC"));
        assertThat(local.controller.state().role()).isEqualTo(SiteRole.ACTIVE);
        assertThat(local.guard.max()).isEqualTo(FIRST);
    }

    @Test
    void aReturnedSiteReconcilesThenRests() throws Exception {
        FakeSite local = start(Site.LOCAL, SiteRole.ACTIVE, FIRST, FIRST);
        local.answers("d1", SiteRole.ACTIVE, TAKEN, TAKEN, true);
        local.awaitRole(SiteRole.STANDBY);
        assertThat(local.did).contains("reconcile 2.dr");
        assertThat(local.controller.activeLeader()).contains("d1");
        SiteRoleFile rests = new SiteRoleFile(SiteRole.STANDBY, TAKEN, local.controller.lineageOf(TAKEN));
        FakeSite.eventually("the durable role is STANDBY", () -> {
            try {
                return SiteRoleFile.read(local.roleFile).equals(Optional.of(rests));
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });
    }
}
