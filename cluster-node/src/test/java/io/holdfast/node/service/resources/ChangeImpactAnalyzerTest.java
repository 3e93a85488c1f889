package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ChangeImpactAnalyzerTest {
    private final ClusterState now = TestCluster.create().state();
    private final List<ForecastView.Refusal> refused = new ArrayList<>();

    private ClusterState after(StateCommand... commands) {
        ChangeImpactAnalyzer.DryRun trial = new ChangeImpactAnalyzer.DryRun(now, Instant.EPOCH);
        for (StateCommand command : commands) {
            trial.apply("it", command, refused);
        }
        return trial.state();
    }

    private Resource first(Resource.Type type) {
        return now.resources(type).getFirst().resource();
    }

    private static StateCommand put(Resource resource, String field, String value) {
        return new StateCommand.PutResource(
                ResourceView.of(resource, -1).with(field, value).toResource(), StateCommand.ANY_VERSION);
    }

    @Test
    void aSystemThatIsNoLongerBackedUpIsALoss() {
        StateQueries folder = StateQueries.of(now);
        StateQueries system = TestCluster.create()
                .set(TestCluster.CRIT, Map.of("system", "true"))
                .lookup();

        assertThat(ChangeImpactAnalyzer.droppedSources(folder, system)).isEmpty();
        assertThat(ChangeImpactAnalyzer.droppedSources(system, system)).isEmpty();
        assertThat(ChangeImpactAnalyzer.droppedSources(system, folder))
                .containsExactly("/ of client crit", "rescue://system of client crit");
    }

    @Test
    void aRefusalIsTheRecordsOwnAndChangesNothing() {
        Resource group = first(Resource.Type.GROUP);
        ClusterState after = after(
                new StateCommand.DeleteResource(group.id(), StateCommand.ANY_VERSION), put(group, "policy", "none"));
        assertThat(refused).hasSize(2);
        assertThat(refused.getFirst().message()).contains("names it");
        assertThat(refused.getLast().message()).contains("policy 'none'");
        assertThat(after.resources()).isEqualTo(now.resources());
    }

    @Test
    void whoIsBackedUpNoMoreIsNamed() {
        StateQueries before = StateQueries.of(now);
        Resource client = first(Resource.Type.CLIENT);
        assertThat(ChangeImpactAnalyzer.unscheduledClients(
                        before, StateQueries.of(after(put(client, "retired", "true")))))
                .containsExactly(client.name());
        Resource schedule = first(Resource.Type.SCHEDULE);
        assertThat(ChangeImpactAnalyzer.unscheduledClients(
                        before, StateQueries.of(after(put(schedule, "level", "rehearsal")))))
                .as("a schedule of rehearsals backs nobody up")
                .contains(client.name());
        assertThat(ChangeImpactAnalyzer.unscheduledClients(before, before)).isEmpty();
    }

    @Test
    void whatDrCanDialNoMoreIsNamed() {
        StateQueries before = StateQueries.of(now);
        StateCommand[] all = now.resources(Resource.Type.REPLICATION).stream()
                .map(r -> new StateCommand.DeleteResource(r.resource().id(), StateCommand.ANY_VERSION))
                .toArray(StateCommand[]::new);
        assertThat(ChangeImpactAnalyzer.newlyUnreachable(before, StateQueries.of(after(all))))
                .isNotEmpty();
        assertThat(ChangeImpactAnalyzer.newlyUnreachable(before, before)).isEmpty();
    }

    @Test
    void aLockIsNamedOnlyWhereItGrows() {
        Resource policy = first(Resource.Type.POLICY);
        StateQueries before = StateQueries.of(now);
        StateQueries locked = StateQueries.of(after(put(policy, "lock", "P30D")));
        assertThat(ChangeImpactAnalyzer.extendedLocks(before, locked)).containsExactly(policy.name() + " for P30D");
        assertThat(ChangeImpactAnalyzer.extendedLocks(locked, locked)).isEmpty();
    }

    @Test
    void aLockUntilExpiryGrowsAndShrinksWithTheRetention() {
        Resource policy = ResourceView.of(first(Resource.Type.POLICY), -1)
                .with("lock", "until-expiry")
                .toResource();
        StateQueries month = StateQueries.of(after(put(policy, "retention", "P35D")));
        StateQueries year = StateQueries.of(after(put(policy, "retention", "P35D, monthly 12")));
        assertThat(ChangeImpactAnalyzer.extendedLocks(month, year))
                .containsExactly(policy.name() + " until expiry (P35D, monthly 12)");
        assertThat(ChangeImpactAnalyzer.extendedLocks(year, month)).isEmpty();
        assertThat(ProtectionDowngradeFinder.of(year, month))
                .hasSize(2)
                .asString()
                .contains("may go sooner", "new backups are no longer locked until expiry (P35D, monthly 12)");
    }

    @Test
    void aLockWithoutAQuotaIsToldWhenItComesAbout() {
        Resource policy = first(Resource.Type.POLICY);
        Resource locking = ResourceView.of(policy, -1).with("lock", "P30D").toResource();
        StateQueries before = StateQueries.of(now);
        StateQueries open = StateQueries.of(after(put(policy, "lock", "P30D")));
        StateQueries bounded = StateQueries.of(after(put(locking, "quota", "500000000000")));
        assertThat(refused).isEmpty();
        assertThat(ChangeImpactAnalyzer.missingQuotaWarning(before, open).orElseThrow())
                .contains(first(Resource.Type.CLIENT).name(), "--quota");
        assertThat(ChangeImpactAnalyzer.missingQuotaWarning(bounded, open)).isPresent();
        assertThat(ChangeImpactAnalyzer.missingQuotaWarning(before, bounded)).isEmpty();
        assertThat(ChangeImpactAnalyzer.missingQuotaWarning(open, open)).isEmpty();
    }

    @Test
    void whatExpiresIsCountedByClient() {
        UUID old = new UUID(0, 1);
        List<RetentionView.Piece> before =
                List.of(piece(old, "a", 1, "EXPIRE", "KEEP"), piece(new UUID(0, 2), "a", 2, "KEEP", "KEEP"));
        List<RetentionView.Piece> after = List.of(
                piece(old, "a", 1, "EXPIRE", "KEEP"),
                piece(new UUID(0, 2), "a", 2, "KEEP", "EXPIRE"),
                piece(new UUID(0, 3), "a", 9, "EXPIRE", "EXPIRE"));
        assertThat(ChangeImpactAnalyzer.newlyExpiring(before, after))
                .containsExactly(new ForecastView.Ending("a", 2, Moment.of(2), Moment.of(9)));
        assertThat(ChangeImpactAnalyzer.newlyExpiring(after, after)).isEmpty();
    }

    @Test
    void aBackupThatWouldHaveExpiredSoonAnywayLosesTimeOnlyToAShorterRetention() {
        String client = first(Resource.Type.CLIENT).name();
        List<RetentionView.Piece> today = List.of(piece(new UUID(0, 1), client, 1, "KEEP", "KEEP"));
        List<RetentionView.Piece> later = List.of(piece(new UUID(0, 1), client, 1, "EXPIRE", "EXPIRE"));
        Resource policy = first(Resource.Type.POLICY);
        StateQueries before = StateQueries.of(now);

        assertThat(ChangeImpactAnalyzer.baseline(
                        before, StateQueries.of(after(put(policy, "retention", "P8D"))), today, later))
                .isEqualTo(today);
        assertThat(ChangeImpactAnalyzer.baseline(
                        before, StateQueries.of(after(put(policy, "retention", "forever"))), today, later))
                .isEqualTo(later);
    }

    private static RetentionView.Piece piece(UUID id, String client, long micros, String local, String dr) {
        return new RetentionView.Piece(
                id,
                client,
                "/",
                Moment.of(micros),
                "",
                "",
                List.of(new RetentionView.AtSite("local", local, ""), new RetentionView.AtSite("dr", dr, "")));
    }

    private List<String> weaker(Resource.Type type, String field, String value) {
        return ProtectionDowngradeFinder.of(
                StateQueries.of(now), StateQueries.of(after(put(first(type), field, value))));
    }

    @Test
    void theExcludesOfAGroupAreCheckedAndCountAsThoseOfItsClients() {
        assertThat(weaker(Resource.Type.GROUP, "exclude", "*"))
                .containsExactly("Client crit and 1 more: its excludes match everything.");
        ResourceView group = ResourceView.of(first(Resource.Type.GROUP), -1);
        var more = new Requests.Changes(List.of(group.with("exclude", "*.db")), List.of());
        assertThat(DestructiveChanges.of(now, more).describe())
                .containsExactly("More may be left out of new backups: crit, noncrit.");
        assertThatThrownBy(() -> ResourceService.validate(group.with("exclude", "/")))
                .hasMessageContaining("Refused group daily: exclude pattern '/'");
    }

    @Test
    void whatIsProtectedLessIsNamedOnceForAllClients() {
        assertThat(weaker(Resource.Type.POLICY, "retention", "P15D"))
                .hasSize(2)
                .allMatch(l -> l.startsWith("Client crit and 1 more") && l.contains("P15D instead"));
        assertThat(weaker(Resource.Type.POLICY, "retention", "P99D")).isEmpty();
        assertThat(weaker(Resource.Type.CLIENT, "exclude", "*"))
                .containsExactly("Client crit: its excludes match everything.");
        assertThat(weaker(Resource.Type.DEVICE, "storage", "127.10.11.9:6543"))
                .anyMatch(l -> l.contains("has no storage at 127.10.11.9:6543"));
    }
}
