package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.LinkView;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.ShipFlow;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.LinkResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LinkPlannerTest {
    private static final long MB = 1_000_000;

    /** 17:00 in Berlin, on the Friday before summer time begins. */
    private static final Instant FRIDAY = Instant.parse("2026-03-27T16:00:00Z");

    private static final LinkResource OFFICE = link("officeRate", "1MB", "zone", "Europe/Berlin");

    private static Resource resource(String name, String... fields) {
        Map<String, String> info = new HashMap<>();
        for (int i = 0; i < fields.length; i += 2) {
            info.put(fields[i], fields[i + 1]);
        }
        return ResourceFields.canonical(
                new Resource(new UUID(0x11, 7), "", "", name, Resource.Type.LINK, info, Optional.empty(), Map.of()));
    }

    private static LinkResource link(String... fields) {
        return LinkResource.of(resource("dr", fields));
    }

    private static LinkView view(LinkResource link, ShipFlow... flows) {
        Map<String, Optional<ShipFlow>> stores = new HashMap<>();
        for (ShipFlow flow : flows) {
            stores.put("l" + stores.size(), Optional.of(flow));
        }
        return LinkPlanner.view(link, Site.DR, FRIDAY, stores);
    }

    private static ShipFlow limited(long backlog, long linkSpeed) {
        return new ShipFlow(backlog, true, true, true, linkSpeed);
    }

    private static long secondsLeft(LinkView view) {
        return view.caughtUpAt().micros() / 1_000_000 - FRIDAY.getEpochSecond();
    }

    @Test
    void officeHoursFollowTheirZoneAndTheirDays() {
        assertThat(OFFICE.rateAt(FRIDAY)).contains(MB);
        assertThat(OFFICE.rateAt(FRIDAY.plusSeconds(3_600))).isEmpty();
        assertThat(OFFICE.rateAt(FRIDAY.plusSeconds(86_400))).isEmpty();
        assertThat(OFFICE.nextChange(FRIDAY.plusSeconds(3_600))).contains(Instant.parse("2026-03-30T06:00:00Z"));
        LinkResource night =
                link("rate", "80Mbit", "officeRate", "1MB", "officeHours", "22:00-06:00", "officeDays", "Friday");
        assertThat(night.rateAt(Instant.parse("2026-03-28T05:59:00Z"))).contains(MB);
        assertThat(night.rateAt(Instant.parse("2026-03-27T05:59:00Z"))).contains(10 * MB);
        assertThat(resource("dr", "officeRate", "1 MB/s", "officeDays", "Sun - Thu")
                        .info())
                .isEqualTo(Map.of(
                        "officeRate", "1MB", "officeDays", "mon-thu,sun", "officeHours", "08:00-18:00", "zone", "UTC"));
    }

    @Test
    void whatWouldStopReplicationOrDoNothingIsRefused() {
        assertThatThrownBy(() -> link("rate", "20"))
                .isInstanceOf(FormatException.class)
                .hasMessageContaining("with its unit");
        assertThatThrownBy(() -> link("rate", "1MB", "officeHours", "08:00-17:00"))
                .hasMessageContaining("--office-rate");
        assertThatThrownBy(() -> link("officeRate", "1MB", "officeDays", "mon,"))
                .hasMessageContaining("days of the week");
        assertThatThrownBy(() -> resource("wan", "rate", "1MB")).hasMessageContaining("a cluster has one link");
    }

    @Test
    void theStoresThatSendShareTheRate() {
        ShipFlow idle = new ShipFlow(0, true, false, false, 0);
        assertThat(LinkPlanner.rateShare(OFFICE, FRIDAY, List.of(idle))).isEqualTo(MB);
        assertThat(LinkPlanner.rateShare(OFFICE, FRIDAY, List.of(idle, limited(MB, 0))))
                .isEqualTo(MB / 2);
        assertThat(LinkPlanner.rateShare(OFFICE, FRIDAY.plusSeconds(3_600), List.of(limited(MB, 0))))
                .isEqualTo(FrameShipper.NO_LIMIT);
    }

    @Test
    void aSwitchoverLiftsTheLimits() {
        TestCluster cluster = TestCluster.create().put(OFFICE.toResource(new UUID(0x11, 7)));
        assertThat(LinkPlanner.limits(cluster.reread().state())).isEqualTo(OFFICE);
        cluster.apply(new StateCommand.SwitchPrepare(Site.DR, "", "ada", 1_000));
        assertThat(LinkPlanner.limits(cluster.state())).isEqualTo(LinkResource.UNLIMITED);
    }

    @Test
    void theEstimateFollowsTheRateOfEachHour() {
        assertThat(secondsLeft(view(OFFICE, limited(100 * MB, 0), limited(200 * MB, 0))))
                .isEqualTo(300);
        assertThat(secondsLeft(view(OFFICE, limited(4_600 * MB, 10 * MB))))
                .as("the evening at the measured speed")
                .isEqualTo(3_600 + 100);
        LinkResource both = link("rate", "5MB", "officeRate", "1MB", "zone", "Europe/Berlin");
        assertThat(secondsLeft(view(both, limited(4_600 * MB, 0)))).isEqualTo(3_600 + 200);
        assertThat(secondsLeft(view(both, new ShipFlow(100 * MB, true, true, false, MB / 2))))
                .as("a link that is slower than its limit")
                .isEqualTo(200);
    }

    @Test
    void whatCannotBeEstimatedSaysWhy() {
        assertThat(view(OFFICE, new ShipFlow(0, true, false, false, 0)))
                .isEqualTo(new LinkView("dr", MB, true, 0L, null, null));
        assertThat(view(OFFICE, limited(4_600 * MB, 0)).unknown()).contains("outside office hours");
        assertThat(view(OFFICE, new ShipFlow(MB, true, true, false, 0)).unknown())
                .contains("not been measured");
        assertThat(view(OFFICE, new ShipFlow(MB, false, false, false, MB)).unknown())
                .contains("not making progress");
        assertThat(view(link("rate", "1MB"), limited(MB * MB * 100, 0)).unknown())
                .contains("more than a year");
        assertThat(LinkPlanner.view(OFFICE, Site.DR, FRIDAY, Map.of("l2:6543", Optional.empty())))
                .isEqualTo(new LinkView("dr", MB, true, null, null, "storage l2:6543 does not report its backlog"));
    }
}
