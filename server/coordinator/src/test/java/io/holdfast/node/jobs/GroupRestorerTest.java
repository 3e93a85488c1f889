package io.holdfast.node.jobs;

import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.FAILED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.NO_MATCH;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.RESTORED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.SILENT;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.SKIPPED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.UNCHANGED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.UNKNOWN;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.WAITING;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.WOULD_RESTORE;
import static io.holdfast.node.jobs.Estate.FACTORY;
import static io.holdfast.node.jobs.Estate.NORTH;
import static io.holdfast.node.jobs.Estate.SOUTH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.node.api.GroupRestoreApi.GroupDevice;
import io.holdfast.node.api.GroupRestoreApi.GroupPlan;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupRule;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.jobs.Estate.House;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.view.GroupNeeds;
import io.holdfast.node.view.Needs;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.web.http.Allowance;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GroupRestorerTest {
    private final Estate estate = new Estate(TestCluster.create());

    GroupRestorerTest() throws Exception {}

    private GroupRestore run(boolean dryRun) {
        return estate.finish(estate.leader(), estate.start(estate.plan(dryRun)));
    }

    @Test
    @Tag("slow")
    void fiveThousandDevicesWithALiarAndTheLossOfTheSiteInTheMiddle() {
        buildFiveThousand();
        restoreFiveThousand();
    }

    @Test
    @Tag("slow")
    @Tag("seldom")
    void theSameOverTlsWithAKeyAndAListenerForEachDevice() throws Exception {
        buildFiveThousand();
        try (Wires wires = new Wires(estate)) {
            for (House house : estate.houses) {
                wires.connect(house, house.id);
            }
            restoreFiveThousand();
        }
    }

    @Test
    @Tag("slow")
    void aDeviceThatAnswersAtItsNeighboursAddressIsSentNothing() throws Exception {
        House honest = estate.house(NORTH);
        House taken = estate.house(SOUTH);
        try (Wires wires = new Wires(estate)) {
            wires.connect(honest, honest.id);
            wires.connect(taken, honest.id);

            assertThat(run(false).devices())
                    .extracting(GroupDevice::result)
                    .containsExactly(RESTORED, FAILED);
        }
        assertThat(taken.seen).isEmpty();
        assertThat(estate.alarms).isNotEmpty();
    }

    private void buildFiveThousand() {
        for (int i = 0; i < 5_000; i++) {
            estate.house(i % 100 == 99 ? "Other Inc. door lock" : i % 2 == 0 ? NORTH : SOUTH)
                            .silent =
                    i % 50 == 7 ? 3 : 0;
        }
    }

    private void restoreFiveThousand() {
        House liar = estate.houses.get(10);
        liar.tag = SOUTH;
        estate.houses.get(4_000).silent = Integer.MAX_VALUE;
        GroupPlan plan = estate.plan(false);
        assertThat(ApiJson.print(plan).length()).isLessThan(Allowance.LARGEST / 2);
        UUID job = estate.start(plan);

        // The site is lost when 2,000 devices were called; its last entries do not reach the other
        // site.
        TestCluster local = estate.cluster;
        AtomicInteger dialled = new AtomicInteger();
        AtomicReference<TestCluster> dr = new AtomicReference<>();
        estate.commands = () -> dialled.get() < 2_000;
        estate.atDial = dialled::incrementAndGet;
        estate.beforeEntry =
                () -> {
                    if (dialled.get() >= 2_000 && dr.get() == null) {
                        dr.set(local.failover(new Epoch(2, Site.DR)));
                    }
                };
        estate.leader().run();
        estate.cluster = dr.get();
        estate.commands = () -> true;
        assertThat(estate.writes.get())
                .isBetween(1_900, 2_000 + GroupRestorer.AT_ONCE)
                .isGreaterThan(estate.view(job).counts().getOrDefault(RESTORED, 0));
        estate.now = estate.now.plus(Duration.ofHours(5));

        GroupRestore ended = estate.finish(estate.leader(), job);

        assertThat(ended.state()).isEqualTo(GroupState.INCOMPLETE);
        assertThat(ended.counts())
                .isEqualTo(Map.of(RESTORED, 4_948, NO_MATCH, 50, FAILED, 1, UNKNOWN, 1));
        for (int i = 0; i < 5_000; i++) {
            House house = estate.houses.get(i);
            GroupDevice shown = ended.devices().get(i);
            boolean restored = shown.result() == RESTORED;
            assertThat(List.of(house.name, house.plan, house.written))
                    .isEqualTo(
                            List.of(
                                    shown.name(),
                                    !restored ? FACTORY : i % 2 == 0 ? "north" : "south",
                                    restored ? 1 : 0));
        }
        assertThat(liar.seen).isEmpty();
        assertThat(estate.alarms).containsOnly("client " + liar.name + " false-report");
        assertThat(estate.cluster.handOver("l1", local).state().reports().getFirst().resources())
                .as("to reconcile")
                .isEmpty();
        assertThat(estate.state().resources(Resource.Type.GROUP_RESTORE).toString().length())
                .isLessThan(300_000);
    }

    @Test
    void eachDeviceGetsTheSettingsOfItsTagAndAResultOfItsOwn() {
        estate.house(NORTH);
        estate.house(SOUTH).plan = "south";
        estate.house("Other");
        estate.house(SOUTH).silent = 2;
        estate.house(NORTH).lost = 1;
        estate.house(NORTH).silent = Integer.MAX_VALUE;
        House gone = estate.house(SOUTH);
        gone.lost = 1;
        gone.afterTag = () -> gone.silent = Integer.MAX_VALUE;
        estate.cluster.set(TestCluster.NONCRIT, Map.of("group", "New houses"));

        GroupRestore job = run(false);

        assertThat(job.devices())
                .extracting(GroupDevice::result)
                .containsExactly(
                        RESTORED, UNCHANGED, NO_MATCH, RESTORED, RESTORED, SILENT, UNKNOWN,
                        SKIPPED);
        assertThat(job.devices()).extracting(GroupDevice::tries).startsWith(1, 1, 1, 3, 2);
        assertThat(job.devices().get(5).tries()).as("in ten minutes").isBetween(10, 20);
        assertThat(estate.houses)
                .extracting(h -> h.plan)
                .containsExactly("north", "south", FACTORY, "south", "north", FACTORY, "south");
        assertThat(estate.houses).extracting(h -> h.written).containsExactly(1, 0, 0, 1, 1, 0, 1);
        assertThat(estate.houses.get(2).seen).isEmpty();
        assertThat(estate.deeds)
                .singleElement()
                .extracting(Deed::detail)
                .asString()
                .contains("INCOMPLETE: 3 RESTORED, 1 UNCHANGED");
        GroupJob kept = GroupJob.find(estate.state(), job.id()).orElseThrow();
        assertThat(kept.terms().order()).isEmpty();
        assertThat(kept.devices(estate.state())).extracting(GroupJob.Device::pads).containsOnly("");
    }

    @Test
    void aDryRunSendsNoSettings() {
        House house = estate.house(SOUTH);

        GroupRestore job = run(true);

        assertThat(job.state()).isEqualTo(GroupState.COMPLETE);
        assertThat(job.devices())
                .containsExactly(
                        new GroupDevice(
                                house.id, house.name, WOULD_RESTORE, SOUTH, "south", 1, ""));
        assertThat(house.seen).isEmpty();
    }

    @Test
    void aDevicesOwnWordGetsItNothing() {
        House stolen = estate.house(SOUTH);
        estate.cluster.put(estate.untagged(stolen));
        estate.house(NORTH);

        assertThat(run(true).devices().getFirst().result().isGood()).isFalse();
        GroupRestore job = run(false);

        assertThat(stolen.seen).isEmpty();
        assertThat(job.devices())
                .extracting(d -> d.result().name(), GroupDevice::tag, GroupDevice::reference)
                .containsExactly(
                        tuple("UNCONFIRMED", SOUTH, "south"), tuple("RESTORED", NORTH, "north"));
        assertThat(estate.alarms).isEmpty();
    }

    @Test
    void aLiarGetsOneKindAtMostAndHarmsNobodyElse() {
        House greedy = estate.house(NORTH);
        greedy.lost = 1;

        estate.house(SOUTH).tag = "\u001b[2J" + SOUTH;
        estate.house(SOUTH).tag = SOUTH.repeat(100);
        House turning = estate.house(NORTH);
        turning.afterTag = () -> turning.tag = SOUTH;
        estate.house(SOUTH);
        UUID id = estate.start(estate.plan(false));
        GroupRestorer leader = estate.leader();
        leader.run();
        greedy.tag = SOUTH;

        GroupRestore job = estate.finish(leader, id);

        assertThat(job.devices())
                .extracting(GroupDevice::result)
                .containsExactly(FAILED, FAILED, FAILED, FAILED, RESTORED);
        assertThat(greedy.seen).hasSize(1);
        assertThat(turning.plan).isEqualTo(FACTORY);
        assertThat(job.toString()).doesNotContain("\u001b").hasSizeLessThan(3_000);
        assertThat(estate.alarms).hasSize(3).allMatch(alarm -> alarm.endsWith("false-report"));
    }

    @Test
    void aBackupThatCannotBeReadIsWaitedForAndThenNamed() {
        estate.house(NORTH);
        estate.house(SOUTH);
        List<UUID> pieces = List.copyOf(estate.rows.keySet());
        SettingsPiece north = estate.stored.get(pieces.getFirst());
        estate.stored.clear();
        UUID id = estate.start(estate.plan(false));
        GroupRestorer leader = estate.leader();
        leader.run();
        assertThat(estate.view(id).counts()).isEqualTo(Map.of(WAITING, 2));
        estate.stored.put(pieces.getFirst(), north);

        GroupRestore job = estate.finish(leader, id);

        assertThat(job.devices()).extracting(GroupDevice::result).containsExactly(RESTORED, FAILED);
        assertThat(job.devices().getLast().message())
                .contains("The backup of south cannot be read");
    }

    @Test
    void whatIsNotStartedOrCancelledAsksNobody() {
        House house = estate.house(NORTH);
        UUID lapsing = estate.prepare(estate.plan(false));
        UUID cancelled = estate.start(estate.plan(false));
        estate.set(cancelled, GroupState.CANCELLING);

        estate.leader().run();
        assertThat(estate.view(lapsing).state()).isEqualTo(GroupState.PREPARED);
        estate.now = estate.now.plus(Duration.ofDays(8));
        estate.leader().run();

        for (UUID job : List.of(lapsing, cancelled)) {
            assertThat(estate.view(job).state()).isEqualTo(GroupState.CANCELLED);
            assertThat(estate.view(job).counts()).isEqualTo(Map.of(SKIPPED, 1));
        }
        assertThat(house.seen).isEmpty();
    }

    private String south() {
        return "agent/" + List.copyOf(estate.rows.values()).getLast().client();
    }

    @Test
    void aRevokedReferenceIsRefusedUnlessItsBackupWasChosen() {
        estate.house(SOUTH);
        estate.revoke(south());
        assertThatThrownBy(() -> run(false))
                .hasMessageContaining("south was revoked after its backup");

        estate.chosen = true;
        GroupRestore job = run(false);

        assertThat(job.state()).isEqualTo(GroupState.COMPLETE);
        assertThat(job.references())
                .extracting(ReferenceBackup::revoked)
                .containsExactly(false, true);
    }

    @Test
    void revokingAReferenceEndsAJobInTheMiddleOfItsPass() {
        int count = 60;
        for (int i = 0; i < count; i++) {
            estate.house(SOUTH);
        }
        estate.chosen = true;
        AtomicInteger asked = new AtomicInteger();
        estate.commands =
                () -> {
                    int times = asked.incrementAndGet();
                    if (times == 10 || times == 30) {
                        estate.revoke(times == 10 ? "agent/" + TestCluster.CRIT : south());
                    }
                    return true;
                };

        GroupRestore job = run(false);

        assertThat(estate.writes.get())
                .as("another client's revocation ends nothing")
                .isBetween(11, 30);
        assertThat(job.state()).isEqualTo(GroupState.INCOMPLETE);
        assertThat(job.counts())
                .isEqualTo(
                        Map.of(
                                RESTORED,
                                estate.writes.get(),
                                SKIPPED,
                                count - estate.writes.get()));
        assertThat(job.devices().getLast().message()).contains("south was revoked");
    }

    @Test
    void revokingTheOperatorEndsWhatWaitsForASecondPerson() {
        estate.house(NORTH);
        UUID id = estate.prepare(estate.plan(false));
        estate.revoke("operator/ada");

        GroupRestore job = estate.finish(estate.leader(), id);

        assertThat(job.state()).isEqualTo(GroupState.CANCELLED);
        assertThat(job.devices().getFirst().message()).contains("Operator ada was revoked");
    }

    private List<Need> needs(Duration later) {
        long now = estate.now.plus(later).toEpochMilli() * 1000;
        return Needs.of(GroupNeeds.facts(estate.state(), now), now);
    }

    @Test
    void anIncompleteOneNeedsSomebodyForADayOrUntilALaterOneIsComplete() {
        estate.house(NORTH);
        House odd = estate.house("Other");
        run(true);
        assertThat(needs(Duration.ZERO)).as("a dry run").isEmpty();

        UUID job = run(false).id();
        odd.tag = SOUTH;
        estate.cluster.set(odd.id, Map.of("tag", SOUTH));
        assertThat(run(true).state()).isEqualTo(GroupState.COMPLETE);
        assertThat(needs(Duration.ofHours(23)))
                .singleElement()
                .satisfies(need -> {
                    assertThat(need.what()).contains("'New houses'", "1 RESTORED, 1 NO_MATCH");
                    assertThat(need.next()).isEqualTo("holdfast group restores " + job);
                });
        assertThat(needs(Duration.ofHours(25))).isEmpty();

        estate.now = estate.now.plus(Duration.ofMinutes(1));
        assertThat(run(false).state()).isEqualTo(GroupState.COMPLETE);
        assertThat(needs(Duration.ZERO)).isEmpty();
    }

    @Test
    void theRecordKeepsFewJobs() {
        estate.house(NORTH);
        UUID real = run(false).id();
        for (int i = 0; i < GroupRestorer.KEPT + 3; i++) {
            run(true);
        }
        assertThat(GroupJob.all(estate.state()))
                .hasSize(GroupRestorer.KEPT + 1)
                .extracting(GroupJob::id)
                .endsWith(real);
        assertThat(estate.state().resources(Resource.Type.GROUP_RESTORE))
                .hasSize(2 * (GroupRestorer.KEPT + 1));

        for (int i = 0; i < GroupPlanner.MOST_OPEN; i++) {
            estate.prepare(estate.plan(true));
        }
        assertThatThrownBy(() -> estate.prepare(estate.plan(true)))
                .hasMessageContaining("have not ended");
    }

    @Test
    void aPlanMustSayWhatWasSignedAndFitTheRecord() {
        estate.house(NORTH);
        GroupPlan good = estate.plan(false);
        List<GroupRule> everybody = List.of(new GroupRule("*", true, 0));

        assertThatThrownBy(() ->
                        estate.prepare(
                                with(
                                        good,
                                        good.referenceGroup(),
                                        good.pieces(),
                                        everybody,
                                        good.keys())))
                .hasMessageContaining("the signed order says something else");
        assertThatThrownBy(() ->
                        estate.prepare(
                                with(
                                        good,
                                        good.referenceGroup(),
                                        good.pieces().reversed(),
                                        good.rules(),
                                        good.keys())))
                .hasMessageContaining("the signed order says something else");
        assertThatThrownBy(() ->
                        estate.prepare(
                                with(good, "daily", good.pieces(), good.rules(), good.keys())))
                .hasMessageContaining("no backup of a device of group 'daily'");
        assertThatThrownBy(() ->
                        estate.prepare(
                                with(
                                        good,
                                        good.referenceGroup(),
                                        good.pieces(),
                                        good.rules(),
                                        List.of("AAAA"))))
                .hasMessageContaining("a key has 3 bytes");
        assertThat(GroupJob.all(estate.state())).isEmpty();
    }

    private static GroupPlan with(
            GroupPlan plan,
            String from,
            List<UUID> pieces,
            List<GroupRule> rules,
            List<String> keys) {
        return new GroupPlan(
                plan.id(),
                from,
                plan.to(),
                pieces,
                false,
                rules,
                plan.retrySeconds(),
                plan.order(),
                keys);
    }
}
