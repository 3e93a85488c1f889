package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AbsentMemberTest {
    private static final UUID ID = new UUID(1, 2);

    @Test
    void absentMembersAreStoredBesideThePoolAndDoNotChangeIt() {
        PoolResource pool = PoolResource.of(new PoolMap.Member("l1", Endpoint.parse("l1.example:1")));
        Instant since = Instant.parse("2026-03-01T10:00:00Z");
        List<AbsentMember> absent = List.of(
                new AbsentMember("l4", AbsentMember.State.BLOCKED, since, "there is no room"),
                new AbsentMember("l5", AbsentMember.State.EVICTED, since, ""));
        Resource stored = AbsentMember.addTo(pool.toResource(ID), absent);
        assertThat(stored.info())
                .containsEntry("absent.l4", "blocked 2026-03-01T10:00:00Z there is no room")
                .containsEntry("absent.l5", "evicted 2026-03-01T10:00:00Z");
        assertThat(AbsentMember.of(stored)).isEqualTo(absent);
        assertThat(PoolResource.of(stored)).isEqualTo(pool);
    }

    private static DeviceResource device(String rebuildAfter) {
        return DeviceResource.of(ResourceInfo.newResource(
                ID,
                Resource.Type.DEVICE,
                "pool",
                Map.of("ip", "10.0.0.1", "storage", "10.0.0.1:1", "location", "/b", "rebuildAfter", rebuildAfter)));
    }

    @Test
    void theTimeBeforeARebuildIsStoredUnlessItIsTheDefault() {
        assertThat(device("").rebuildAfter()).contains(Duration.ofDays(1));
        assertThat(device("24 hours").toResource(ID).info()).doesNotContainKey("rebuildAfter");
        assertThat(device("90 minutes").toResource(ID).info()).containsEntry("rebuildAfter", "90m");
        assertThat(device("Never").rebuildAfter()).isEmpty();
        assertThat(device("Never").toResource(ID).info()).containsEntry("rebuildAfter", "never");
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "0s", "9s", "-1h", "soon"})
    void aBadTimeIsRefusedWithTheFormsThatWork(String text) {
        assertThatThrownBy(() -> device(text)).hasMessageContainingAll("rebuildAfter", "12h", "never");
    }
}
