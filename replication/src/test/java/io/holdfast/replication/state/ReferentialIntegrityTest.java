package io.holdfast.replication.state;

import static io.holdfast.replication.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.ScheduleResource;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The record keeps what its resources need, whoever writes. */
class ReferentialIntegrityTest {
    private static final Resource SCHEDULE =
            new ScheduleResource("nightly", CronSchedule.parse("0 1 * * *"), ZoneOffset.UTC, "full").toResource(id(1));
    private static final Resource POLICY = new PolicyResource(
                    "month", Retention.of(Duration.ofDays(30)), PolicyResource.GreenAt.LOCAL)
            .toResource(id(2));
    private static final Resource LOCKED = new PolicyResource(
                    "month",
                    Retention.of(Duration.ofDays(30)),
                    Optional.empty(),
                    false,
                    PolicyResource.GreenAt.LOCAL,
                    Duration.ofDays(7),
                    Optional.empty(),
                    Optional.empty(),
                    PolicyResource.USUAL_SHRINK,
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    Optional.empty())
            .toResource(id(2));
    private static final Resource DEVICE =
            new DeviceResource("disk", "127.10.11.45", Endpoint.parse("127.10.11.44:6543"), "/mtree").toResource(id(3));
    private static final Resource CATALOG =
            new CatalogResource("branch", Endpoint.parse("127.10.11.44:9873"), false).toResource(id(4));
    private static final Resource KEY = DomainKeyResource.of("default", id(99), 1, Map.of("recovery", new byte[9]))
            .toResource(id(5));
    private static final Resource GROUP = new GroupResource("daily", "nightly", "month", "disk").toResource(id(6));
    private static final Resource CLIENT = new ClientResource(
                    "crit",
                    Endpoint.parse("127.10.11.22:3456"),
                    Optional.empty(),
                    List.of("/home"),
                    true,
                    "ann",
                    "default",
                    "daily",
                    Optional.of("branch"),
                    false,
                    BackupRules.NONE,
                    Optional.empty(),
                    false,
                    ClientResource.DEFAULT_AWAY_LIMIT,
                    false,
                    false,
                    false)
            .toResource(id(10));
    private static final List<Resource> ALL = List.of(CLIENT, GROUP, SCHEDULE, POLICY, DEVICE, CATALOG, KEY);

    private ClusterState state;
    private long index;

    @BeforeEach
    void begin() {
        state = ClusterState.empty();
        index = 0;
        done(StateCommand.EpochChange.first(Samples.FIRST, Samples.LINEAGE, "init"));
        done(new StateCommand.PutMbr(Samples.mbr()));
    }

    private CommandReply apply(StateCommand command) {
        LogEntryResult applied =
                state.apply(new CommandEntry(UUID.randomUUID(), Samples.FIRST, 1_000 * ++index, command), index);
        state = applied.state();
        return applied.reply();
    }

    private void done(StateCommand command) {
        assertThat(apply(command)).isInstanceOf(CommandReply.Done.class);
    }

    private String refused(StateCommand command) {
        var before = state.resources();
        CommandReply reply = apply(command);
        assertThat(reply).isInstanceOf(CommandReply.Refused.class);
        assertThat(state.resources()).isEqualTo(before);
        return ((CommandReply.Refused) reply).message();
    }

    private static StateCommand put(Resource resource) {
        return new StateCommand.PutResource(resource, StateCommand.ANY_VERSION);
    }

    private void putAll() {
        ReferentialIntegrity.inDependencyOrder(ALL).forEach(r -> done(put(r)));
    }

    @Test
    void nobodyNamesWhatIsNotThere() {
        for (Resource needed : List.of(SCHEDULE, POLICY, DEVICE)) {
            List<Resource> others = new ArrayList<>(List.of(SCHEDULE, POLICY, DEVICE));
            others.remove(needed);
            others.forEach(r -> done(put(r)));
            assertThat(refused(put(GROUP))).contains("'" + needed.name() + "', which does not exist");
            others.forEach(r -> done(new StateCommand.DeleteResource(r.id(), StateCommand.ANY_VERSION)));
        }
    }

    @Test
    void whatSomebodyNamesNeitherGoesNorChangesItsName() {
        putAll();
        for (Resource needed : List.of(GROUP, SCHEDULE, POLICY, DEVICE, CATALOG, KEY)) {
            assertThat(refused(new StateCommand.DeleteResource(needed.id(), StateCommand.ANY_VERSION)))
                    .contains("'" + needed.name() + "' cannot go", "names it");
            Resource renamed = new Resource(
                    needed.id(),
                    needed.domain(),
                    needed.category(),
                    "other",
                    needed.type(),
                    needed.info(),
                    needed.catalog(),
                    needed.optional());
            assertThat(refused(put(renamed))).contains("cannot be renamed", "names it");
            done(put(needed));
        }
        List<Resource> order = new ArrayList<>(ReferentialIntegrity.inDependencyOrder(ALL));
        Collections.reverse(order);
        order.forEach(r -> done(new StateCommand.DeleteResource(r.id(), StateCommand.ANY_VERSION)));
        assertThat(state.resources()).isEmpty();
    }

    @Test
    void aClientStaysAsLongAsItsPieces() {
        putAll();
        done(Samples.opened(40));
        done(Samples.completed(40));
        assertThat(refused(new StateCommand.DeleteResource(CLIENT.id(), StateCommand.ANY_VERSION)))
                .contains("1 piece needs it until they have expired");
    }

    /** A client takes its keys with it: what its first backup is still writing could never be read. */
    @Test
    void aClientStaysWhileAJobOfItIsOpen() {
        putAll();
        done(Samples.opened(40));
        assertThat(refused(new StateCommand.DeleteResource(CLIENT.id(), StateCommand.ANY_VERSION)))
                .contains("'crit' cannot go", "job " + id(40) + " of it has not ended");
        done(put(CLIENT));
    }

    @Test
    void aLockIsNeverMadeShorter() {
        assertThat(ReferentialIntegrity.weakenedLock(POLICY, LOCKED)).isEmpty();
        assertThat(ReferentialIntegrity.weakenedLock(LOCKED, LOCKED)).isEmpty();
        assertThat(ReferentialIntegrity.weakenedLock(LOCKED, POLICY)).contains("it is locked for P7D");
        assertThat(ReferentialIntegrity.weakenedLock(GROUP, POLICY)).isEmpty();
        done(put(POLICY));
        done(put(LOCKED));
        assertThat(refused(put(POLICY))).contains("policy 'month': it is locked for P7D");
        assertThat(state.resource(POLICY.id()).orElseThrow().retentionChangedMicros())
                .isZero();
    }

    @Test
    void onlyWhatSaysHowLongDataStaysCountsAsSuch() {
        assertThat(ReferentialIntegrity.differsInRetention(POLICY, LOCKED)).isFalse();
        Resource longer =
                new PolicyResource("month", Retention.FOREVER, PolicyResource.GreenAt.LOCAL).toResource(id(2));
        assertThat(ReferentialIntegrity.differsInRetention(POLICY, longer)).isTrue();
        Resource other = new GroupResource("daily", "nightly", "year", "disk").toResource(id(6));
        assertThat(ReferentialIntegrity.differsInRetention(GROUP, other)).isTrue();
    }

    @Test
    void aKeyInUseIsNotWrittenOver() {
        putAll();
        done(put(KEY));
        Resource other = DomainKeyResource.of("default", id(99), 1, Map.of("recovery", new byte[8]))
                .toResource(KEY.id());
        assertThat(refused(put(other))).contains("cannot be changed", "names it");
    }
}
