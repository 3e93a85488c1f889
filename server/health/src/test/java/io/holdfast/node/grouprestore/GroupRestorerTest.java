package io.holdfast.node.grouprestore;

import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.FAILED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.NO_MATCH;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.RESTORED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.SILENT;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.SKIPPED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.UNCHANGED;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.UNKNOWN;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.WAITING;
import static io.holdfast.node.api.GroupRestoreApi.DeviceResult.WOULD_RESTORE;
import static io.holdfast.node.grouprestore.DeviceFleet.FACTORY;
import static io.holdfast.node.grouprestore.DeviceFleet.NORTH;
import static io.holdfast.node.grouprestore.DeviceFleet.SOUTH;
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
import io.holdfast.node.grouprestore.DeviceFleet.House;
import io.holdfast.node.health.GroupRestoreHealthChecks;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.web.http.RequestBodyLimiter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GroupRestorerTest {
    private final DeviceFleet fleet = new DeviceFleet(TestCluster.create());

    GroupRestorerTest() throws Exception {}

    private GroupRestore run(boolean dryRun) {
        return fleet.finish(fleet.leader(), fleet.start(fleet.plan(dryRun)));
    }

    @Test
    @Tag("slow")
    void aRestoreOf5000DevicesSurvivesALyingDeviceAndSiteLoss() {
        buildFiveThousand();
        restoreFiveThousand();
    }

    @Test
    @Tag("slow")
    @Tag("seldom")
    void aGroupRestoreOverTlsSurvivesALyingDeviceAndSiteLoss() throws Exception {
        buildFiveThousand();
        try (DeviceNetwork wires = new DeviceNetwork(fleet)) {
            for (House house : fleet.houses) {
                wires.connect(house, house.id);
            }
            restoreFiveThousand();
        }
    }

    @Test
    @Tag("slow")
    void aDeviceThatAnswersAtItsNeighboursAddressIsSentNothing() throws Exception {
        House honest = fleet.house(NORTH);
        House taken = fleet.house(SOUTH);
        try (DeviceNetwork wires = new DeviceNetwork(fleet)) {
            wires.connect(honest, honest.id);
            wires.connect(taken, honest.id);

            assertThat(run(false).devices()).extracting(GroupDevice::result).containsExactly(RESTORED, FAILED);
        }
        assertThat(taken.seen).isEmpty();
        assertThat(fleet.alarms).isNotEmpty();
    }

    @Test
    void aDeviceWhoseSettingsCannotBeSavedGetsNewOnesOnlyKnowingly() {
        fleet.house(NORTH);
        fleet.saveFailure = "the storage is full";
        assertThat(run(false).devices())
                .extracting(GroupDevice::result, GroupDevice::message)
                .containsExactly(tuple(FAILED, "the storage is full"));
        assertThat(fleet.writes).hasValue(0);

        fleet.noUndo = true;
        assertThat(run(false).devices()).extracting(GroupDevice::result).containsExactly(RESTORED);
    }

    private void buildFiveThousand() {
        for (int i = 0; i < 5_000; i++) {
            fleet.house(i % 100 == 99 ? "Other Inc. door lock" : i % 2 == 0 ? NORTH : SOUTH).silent =
                    i % 50 == 7 ? 3 : 0;
        }
    }

    private void restoreFiveThousand() {
        House liar = fleet.houses.get(10);
        liar.tag = SOUTH;
        fleet.houses.get(4_000).silent = Integer.MAX_VALUE;
        GroupPlan plan = fleet.plan(false);
        assertThat(ApiJson.print(plan).length()).isLessThan(RequestBodyLimiter.MAX_BODY_BYTES / 2);
        UUID job = fleet.start(plan);

        // The site is lost when 2,000 devices were called; its last entries do not reach the other
        // site.
        TestCluster local = fleet.cluster;
        AtomicInteger dialled = new AtomicInteger();
        AtomicReference<TestCluster> dr = new AtomicReference<>();
        fleet.commands = () -> dialled.get() < 2_000;
        fleet.atDial = dialled::incrementAndGet;
        fleet.beforeEntry = () -> {
            if (dialled.get() >= 2_000 && dr.get() == null) {
                dr.set(local.failover(new Epoch(2, Site.DR)));
            }
        };
        fleet.leader().run();
        fleet.cluster = dr.get();
        fleet.commands = () -> true;
        assertThat(fleet.writes.get())
                .isBetween(1_900, 2_000 + GroupRestorer.MAX_CONCURRENT_DEVICES)
                .isGreaterThan(fleet.view(job).counts().getOrDefault(RESTORED, 0));
        fleet.now = fleet.now.plus(Duration.ofHours(5));

        GroupRestore ended = fleet.finish(fleet.leader(), job);

        assertThat(ended.state()).isEqualTo(GroupState.INCOMPLETE);
        assertThat(ended.counts()).isEqualTo(Map.of(RESTORED, 4_948, NO_MATCH, 50, FAILED, 1, UNKNOWN, 1));
        for (int i = 0; i < 5_000; i++) {
            House house = fleet.houses.get(i);
            GroupDevice shown = ended.devices().get(i);
            boolean restored = shown.result() == RESTORED;
            assertThat(List.of(house.name, house.plan, house.written))
                    .isEqualTo(List.of(
                            shown.name(), !restored ? FACTORY : i % 2 == 0 ? "north" : "south", restored ? 1 : 0));
        }
        assertThat(liar.seen).isEmpty();
        assertThat(fleet.alarms).containsOnly("client " + liar.name + " false-report");
        assertThat(fleet.cluster
                        .handOver("l1", local)
                        .state()
                        .divergenceReports()
                        .getFirst()
                        .resources())
                .as("to reconcile")
                .isEmpty();
        assertThat(fleet.state()
                        .resources(Resource.Type.GROUP_RESTORE)
                        .toString()
                        .length())
                .isLessThan(300_000);
    }

    @Test
    void eachDeviceGetsTheSettingsOfItsTagAndAResultOfItsOwn() {
        fleet.house(NORTH);
        fleet.house(SOUTH).plan = "south";
        fleet.house("Other");
        fleet.house(SOUTH).silent = 2;
        fleet.house(NORTH).lost = 1;
        fleet.house(NORTH).silent = Integer.MAX_VALUE;
        House gone = fleet.house(SOUTH);
        gone.lost = 1;
        gone.afterTag = () -> gone.silent = Integer.MAX_VALUE;
        fleet.cluster.set(TestCluster.NONCRIT, Map.of("group", "New houses"));

        GroupRestore job = run(false);

        assertThat(job.devices())
                .extracting(GroupDevice::result)
                .containsExactly(RESTORED, UNCHANGED, NO_MATCH, RESTORED, RESTORED, SILENT, UNKNOWN, SKIPPED);
        assertThat(job.devices()).extracting(GroupDevice::tries).startsWith(1, 1, 1, 3, 2);
        assertThat(job.devices().get(5).tries()).as("in ten minutes").isBetween(10, 20);
        assertThat(fleet.houses)
                .extracting(h -> h.plan)
                .containsExactly("north", "south", FACTORY, "south", "north", FACTORY, "south");
        assertThat(fleet.houses).extracting(h -> h.written).containsExactly(1, 0, 0, 1, 1, 0, 1);
        assertThat(fleet.houses.get(2).seen).isEmpty();
        assertThat(fleet.deeds)
                .singleElement()
                .extracting(Deed::detail)
                .asString()
                .contains("INCOMPLETE: 3 RESTORED, 1 UNCHANGED");
        GroupRestoreRecord kept =
                GroupRestoreRecord.find(fleet.state(), job.id()).orElseThrow();
        assertThat(kept.terms().order()).isEmpty();
        assertThat(kept.devices(fleet.state()))
                .extracting(GroupRestoreRecord.Device::pads)
                .containsOnly("");
    }

    @Test
    void aDryRunSendsNoSettings() {
        House house = fleet.house(SOUTH);

        GroupRestore job = run(true);

        assertThat(job.state()).isEqualTo(GroupState.COMPLETE);
        assertThat(job.devices())
                .containsExactly(new GroupDevice(house.id, house.name, WOULD_RESTORE, SOUTH, "south", 1, ""));
        assertThat(house.seen).isEmpty();
    }

    @Test
    void aDevicesOwnWordGetsItNothing() {
        House stolen = fleet.house(SOUTH);
        fleet.cluster.put(fleet.untagged(stolen));
        fleet.house(NORTH);

        assertThat(run(true).devices().getFirst().result().isGood()).isFalse();
        GroupRestore job = run(false);

        assertThat(stolen.seen).isEmpty();
        assertThat(job.devices())
                .extracting(d -> d.result().name(), GroupDevice::tag, GroupDevice::reference)
                .containsExactly(tuple("UNCONFIRMED", SOUTH, "south"), tuple("RESTORED", NORTH, "north"));
        assertThat(fleet.alarms).isEmpty();
    }

    @Test
    void aLiarGetsOneKindAtMostAndHarmsNobodyElse() {
        House greedy = fleet.house(NORTH);
        greedy.lost = 1;

        fleet.house(SOUTH).tag = "\u001b[2J" + SOUTH;
        fleet.house(SOUTH).tag = SOUTH.repeat(100);
        House turning = fleet.house(NORTH);
        turning.afterTag = () -> turning.tag = SOUTH;
        fleet.house(SOUTH);
        UUID id = fleet.start(fleet.plan(false));
        GroupRestorer leader = fleet.leader();
        leader.run();
        greedy.tag = SOUTH;

        GroupRestore job = fleet.finish(leader, id);

        assertThat(job.devices())
                .extracting(GroupDevice::result)
                .containsExactly(FAILED, FAILED, FAILED, FAILED, RESTORED);
        assertThat(greedy.seen).hasSize(1);
        assertThat(turning.plan).isEqualTo(FACTORY);
        assertThat(job.toString()).doesNotContain("\u001b").hasSizeLessThan(3_000);
        assertThat(fleet.alarms).hasSize(3).allMatch(alarm -> alarm.endsWith("false-report"));
    }

    @Test
    void aBackupThatCannotBeReadIsWaitedForAndThenNamed() {
        fleet.house(NORTH);
        fleet.house(SOUTH);
        List<UUID> pieces = List.copyOf(fleet.rows.keySet());
        SettingsPiece north = fleet.stored.get(pieces.getFirst());
        fleet.stored.clear();
        UUID id = fleet.start(fleet.plan(false));
        GroupRestorer leader = fleet.leader();
        leader.run();
        assertThat(fleet.view(id).counts()).isEqualTo(Map.of(WAITING, 2));
        fleet.stored.put(pieces.getFirst(), north);

        GroupRestore job = fleet.finish(leader, id);

        assertThat(job.devices()).extracting(GroupDevice::result).containsExactly(RESTORED, FAILED);
        assertThat(job.devices().getLast().message()).contains("The backup of south cannot be read");
    }

    @Test
    void whatIsNotStartedOrCancelledAsksNobody() {
        House house = fleet.house(NORTH);
        UUID lapsing = fleet.prepare(fleet.plan(false));
        UUID cancelled = fleet.start(fleet.plan(false));
        fleet.set(cancelled, GroupState.CANCELLING);

        fleet.leader().run();
        assertThat(fleet.view(lapsing).state()).isEqualTo(GroupState.PREPARED);
        fleet.now = fleet.now.plus(Duration.ofDays(8));
        fleet.leader().run();

        for (UUID job : List.of(lapsing, cancelled)) {
            assertThat(fleet.view(job).state()).isEqualTo(GroupState.CANCELLED);
            assertThat(fleet.view(job).counts()).isEqualTo(Map.of(SKIPPED, 1));
        }
        assertThat(house.seen).isEmpty();
    }

    private String south() {
        return "agent/" + List.copyOf(fleet.rows.values()).getLast().client();
    }

    @Test
    void aRevokedReferenceIsRefusedUnlessItsBackupWasChosen() {
        fleet.house(SOUTH);
        fleet.revoke(south());
        assertThatThrownBy(() -> run(false)).hasMessageContaining("south was revoked after its backup");

        fleet.chosen = true;
        GroupRestore job = run(false);

        assertThat(job.state()).isEqualTo(GroupState.COMPLETE);
        assertThat(job.references()).extracting(ReferenceBackup::revoked).containsExactly(false, true);
    }

    @Test
    void revokingAReferenceEndsAJobInTheMiddleOfItsPass() {
        int count = 60;
        for (int i = 0; i < count; i++) {
            fleet.house(SOUTH);
        }
        fleet.chosen = true;
        AtomicInteger asked = new AtomicInteger();
        fleet.commands = () -> {
            int times = asked.incrementAndGet();
            if (times == 10 || times == 30) {
                fleet.revoke(times == 10 ? "agent/" + TestCluster.CRIT : south());
            }
            return true;
        };

        GroupRestore job = run(false);

        assertThat(fleet.writes.get())
                .as("another client's revocation ends nothing")
                .isBetween(11, 30);
        assertThat(job.state()).isEqualTo(GroupState.INCOMPLETE);
        assertThat(job.counts()).isEqualTo(Map.of(RESTORED, fleet.writes.get(), SKIPPED, count - fleet.writes.get()));
        assertThat(job.devices().getLast().message()).contains("south was revoked");
    }

    @Test
    void revokingTheOperatorEndsWhatWaitsForASecondPerson() {
        fleet.house(NORTH);
        UUID id = fleet.prepare(fleet.plan(false));
        fleet.revoke("operator/ada");

        GroupRestore job = fleet.finish(fleet.leader(), id);

        assertThat(job.state()).isEqualTo(GroupState.CANCELLED);
        assertThat(job.devices().getFirst().message()).contains("Operator ada was revoked");
    }

    private List<Need> needs(Duration later) {
        long now = fleet.now.plus(later).toEpochMilli() * 1000;
        return HealthChecks.evaluate(GroupRestoreHealthChecks.facts(fleet.state(), now), now);
    }

    @Test
    void anIncompleteOneNeedsSomebodyForADayOrUntilALaterOneIsComplete() {
        fleet.house(NORTH);
        House odd = fleet.house("Other");
        run(true);
        assertThat(needs(Duration.ZERO)).as("a dry run").isEmpty();

        UUID job = run(false).id();
        odd.tag = SOUTH;
        fleet.cluster.set(odd.id, Map.of("tag", SOUTH));
        assertThat(run(true).state()).isEqualTo(GroupState.COMPLETE);
        assertThat(needs(Duration.ofHours(23))).singleElement().satisfies(need -> {
            assertThat(need.what()).contains("'New houses'", "1 RESTORED, 1 NO_MATCH");
            assertThat(need.next()).isEqualTo("holdfast group restores " + job);
        });
        assertThat(needs(Duration.ofHours(25))).isEmpty();

        fleet.now = fleet.now.plus(Duration.ofMinutes(1));
        assertThat(run(false).state()).isEqualTo(GroupState.COMPLETE);
        assertThat(needs(Duration.ZERO)).isEmpty();
    }

    @Test
    void theRecordKeepsFewJobs() {
        fleet.house(NORTH);
        UUID real = run(false).id();
        for (int i = 0; i < GroupRestorer.MAX_ENDED_JOBS + 3; i++) {
            run(true);
        }
        assertThat(GroupRestoreRecord.all(fleet.state()))
                .hasSize(GroupRestorer.MAX_ENDED_JOBS + 1)
                .extracting(GroupRestoreRecord::id)
                .endsWith(real);
        assertThat(fleet.state().resources(Resource.Type.GROUP_RESTORE))
                .hasSize(2 * (GroupRestorer.MAX_ENDED_JOBS + 1));

        for (int i = 0; i < GroupRestorePlanner.MAX_OPEN_JOBS; i++) {
            fleet.prepare(fleet.plan(true));
        }
        assertThatThrownBy(() -> fleet.prepare(fleet.plan(true))).hasMessageContaining("have not ended");
    }

    @Test
    void aPlanMustSayWhatWasSignedAndFitTheRecord() {
        fleet.house(NORTH);
        GroupPlan good = fleet.plan(false);
        List<GroupRule> everybody = List.of(new GroupRule("*", true, 0));

        assertThatThrownBy(
                        () -> fleet.prepare(with(good, good.referenceGroup(), good.pieces(), everybody, good.keys())))
                .hasMessageContaining("it does not match the signed request");
        assertThatThrownBy(() -> fleet.prepare(
                        with(good, good.referenceGroup(), good.pieces().reversed(), good.rules(), good.keys())))
                .hasMessageContaining("it does not match the signed request");
        assertThatThrownBy(() -> fleet.prepare(with(good, "daily", good.pieces(), good.rules(), good.keys())))
                .hasMessageContaining("not a backup of a device of group 'daily'");
        assertThatThrownBy(() ->
                        fleet.prepare(with(good, good.referenceGroup(), good.pieces(), good.rules(), List.of("AAAA"))))
                .hasMessageContaining("a key has 3 bytes");
        assertThat(GroupRestoreRecord.all(fleet.state())).isEmpty();
    }

    private static GroupPlan with(
            GroupPlan plan, String from, List<UUID> pieces, List<GroupRule> rules, List<String> keys) {
        return new GroupPlan(
                plan.id(),
                from,
                plan.to(),
                pieces,
                false,
                rules,
                plan.retrySeconds(),
                plan.order(),
                keys,
                plan.noUndo());
    }
}
