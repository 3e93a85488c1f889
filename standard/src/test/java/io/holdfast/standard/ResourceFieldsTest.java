package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ResourceFieldsTest {
    private static final UUID ID = new UUID(1, 1);

    /** One of each, with all that it can have. */
    private static final List<Resource> ALL = List.of(
            new ClientResource(
                            "crit",
                            Endpoint.parse("10.10.11.22:3456"),
                            Optional.of(Endpoint.parse("10.50.4.22:3456")),
                            List.of("/home", "/etc"),
                            true,
                            "ann",
                            "default",
                            "daily",
                            Optional.of("main"),
                            true,
                            new BackupRules(
                                    List.of("*.tmp"),
                                    true,
                                    true,
                                    Optional.of(1000L),
                                    BackupRules.Snapshots.NEVER,
                                    Optional.of("freeze"),
                                    Optional.of("thaw"),
                                    java.time.Duration.ofMinutes(5),
                                    Optional.of(1000L),
                                    Optional.of(1_000_000L),
                                    false),
                            Optional.empty(),
                            false,
                            ClientResource.DEFAULT_AWAY_LIMIT,
                            false,
                            false,
                            false)
                    .toResource(ID),
            new GroupResource("daily", "nightly", "month", "disk").toResource(ID),
            new DeviceResource("disk", "10.10.11.45", Endpoint.parse("10.10.11.44:1"), "/m").toResource(ID),
            new ScheduleResource("nightly", CronSchedule.parse("0 1 * * *"), ZoneOffset.UTC, "full").toResource(ID),
            new PolicyResource(
                            "month",
                            Retention.of(Duration.ofDays(30)),
                            Optional.of(Retention.of(Duration.ofDays(9))),
                            true,
                            PolicyResource.GreenAt.LOCAL,
                            Duration.ZERO,
                            Optional.empty(),
                            Optional.empty(),
                            PolicyResource.USUAL_SHRINK,
                            Optional.empty(),
                            false,
                            Optional.empty(),
                            Optional.empty())
                    .toResource(ID),
            new CatalogResource("main", Endpoint.parse("10.10.11.44:2"), true).toResource(ID),
            new ReplicationResource(Endpoint.parse("10.10.11.44:2"), Endpoint.parse("10.50.4.4:2")).toResource(ID),
            DomainKeyResource.of("default", ID, 1, Map.of("recovery", new byte[9]))
                    .toResource(ID));

    @Test
    void whatTheViewsWriteIsKnown() {
        ALL.forEach(ResourceFields::requireKnown);
    }

    @Test
    void aFieldThatNothingReadsIsRefusedByName() {
        for (Resource resource : ALL) {
            Map<String, String> info = new TreeMap<>(resource.info());
            info.put("colour", "red");
            Resource misspelt = new Resource(
                    ID, "", resource.category(), resource.name(), resource.type(), info, resource.catalog(), Map.of());
            assertThatThrownBy(() -> ResourceFields.requireKnown(misspelt))
                    .isInstanceOf(FormatException.class)
                    .hasMessageContaining("'colour'")
                    .hasMessageContaining(resource.name());
        }
    }

    @Test
    void aRetiredClientComesBackAsOne() {
        assertThat(ClientResource.of(ALL.getFirst()).retired()).isTrue();
    }
}
