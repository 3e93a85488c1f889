package io.holdfast.node.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.Micros;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProtectionHealthChecksTest {
    private final TestCluster cluster = TestCluster.create();

    private List<String> kinds() {
        return HealthChecks.evaluate(
                        ProtectionHealthChecks.facts(cluster.lookup(), Micros.toInstant(cluster.now())), cluster.now())
                .stream()
                .map(StatusView.Need::kind)
                .toList();
    }

    private UUID newId() {
        cluster.pass(Duration.ofSeconds(1));
        return Uuid7.of(cluster.now() / 1000, 1, 1);
    }

    private void alert(String name, Map<String, String> scope) {
        Map<String, String> fields = new HashMap<>(scope);
        fields.putAll(Map.of("via", "program", "program", "page"));
        cluster.put(EditableResourceType.ALERT.toResource(newId(), name, fields, "", Optional.empty()));
    }

    private void rehearse(String verdict) {
        UUID id = newId();
        cluster.put(
                new RehearsalResource(Micros.toInstant(cluster.now()) + " d1", verdict, "{}", "text").toResource(id));
    }

    private void scheduleRehearsals() {
        cluster.put(new ScheduleResource(
                        "weekly", CronSchedule.parse("0 4 * * 0"), ZoneOffset.UTC, ScheduleResource.REHEARSAL)
                .toResource(newId()));
    }

    private void expireTen(String reason) {
        List<StateCommand.Expiring> pieces = IntStream.range(0, 10)
                .mapToObj(n -> new StateCommand.Expiring(
                        newId(), TestCluster.chunkId(n), TestCluster.CRIT, Optional.empty(), reason))
                .toList();
        cluster.apply(new StateCommand.EndLater(
                pieces, Optional.empty(), cluster.now() + Micros.of(Duration.ofDays(7)), "eve", reason));
    }

    @Test
    void onlyAnAlertForTheWholeClusterIsEnough() {
        assertThat(kinds()).containsExactly("no-alert");
        alert("finance", Map.of("owner", "finance"));
        assertThat(kinds()).containsExactly("no-alert");
        alert("ops", Map.of());
        assertThat(kinds()).isEmpty();
    }

    @Test
    void aRehearsalNeedsAttentionWhileItIsOverdueOrHasFailed() {
        alert("ops", Map.of());
        scheduleRehearsals();
        assertThat(kinds()).isEmpty();
        cluster.pass(Duration.ofDays(8));
        assertThat(kinds()).containsExactly("rehearsal-due");
        rehearse("FAILED");
        assertThat(kinds()).containsExactly("rehearsal-failed");
        rehearse("GAPS");
        assertThat(kinds()).isEmpty();
    }

    @Test
    void manyExpiriesNeedAttentionUnlessRetentionHasMadeThem() {
        expireTen(PendingExpiry.RETENTION_REASON);
        assertThat(kinds()).doesNotContain("mass-expiry");
        expireTen("tidying up");
        assertThat(kinds()).contains("mass-expiry");
    }

    @Test
    void anOlderClusterIsToldWhatItLacks() {
        assertThat(ProtectionHealthChecks.notes(cluster.lookup()))
                .hasSize(3)
                .asString()
                .contains("--lock", "--critical-rpo", "rehearse schedule");
        scheduleRehearsals();
        cluster.set(new UUID(0x70, 1), Map.of("lock", "P7D", "criticalRpo", "4h"));
        assertThat(ProtectionHealthChecks.notes(cluster.lookup())).isEmpty();
    }

    @Test
    void manyExpiriesByARetentionThatWasJustChangedNeedAttention() {
        cluster.set(new UUID(0x70, 1), Map.of("retention", "last 1"));
        cluster.pass(Duration.ofDays(7));
        expireTen(PendingExpiry.RETENTION_REASON);
        assertThat(kinds()).contains("mass-expiry");
    }
}
