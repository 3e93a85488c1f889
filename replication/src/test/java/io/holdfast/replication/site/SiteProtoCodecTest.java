package io.holdfast.replication.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.SecurityAlarmLog.Alarm;
import io.holdfast.replication.proto.site.v1.DescribeReply;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SiteProtoCodecTest {
    private static final ShipReport SHIPPING =
            new ShipReport(new ShipStatus.CatchUp(false, 7, 700, 3, 300), List.of("chunk a is damaged"));

    private static final HostHealthReport MACHINE = new HostHealthReport(
            7_000,
            List.of(new HostHealthReport.Disk("/srv/d1/data", 118_000, 400_000_000, 9_000)),
            List.of(new HostHealthReport.ExpiringCertificate("node/d1", "d1", 8_000, "")),
            List.of(),
            Optional.of(new HostHealthReport.BucketState("s3://backups/d1", "away", 6_000, 4711, true)),
            Optional.of(
                    new HostHealthReport.Intake("/srv/d1/data", true, List.of(new ClientBudgets.Sender("c", 9, 7)))),
            List.of(new Flood(6543, "10.1.2.3", "ada")),
            List.of(new Alarm("client evil", "request", 3, Instant.ofEpochSecond(9), "no")));

    private static NodeDescription description(ShipReport shipping) {
        return new NodeDescription(
                "d1",
                UUID.randomUUID(),
                Site.DR,
                "ACTIVE",
                Optional.of(new Epoch(2, Site.DR)),
                Optional.empty(),
                true,
                Optional.of(UUID.randomUUID()),
                5,
                2,
                6,
                1_000,
                true,
                "ASYNC",
                900,
                "1.0",
                shipping,
                MACHINE,
                1);
    }

    @Test
    void aDescriptionComesBackAsItWasSent() {
        for (ShipReport shipping : List.of(SHIPPING, ShipReport.NONE)) {
            NodeDescription sent = description(shipping);
            assertThat(SiteProtoCodec.fromProto(SiteProtoCodec.toProto(sent))).isEqualTo(sent);
        }
    }

    /** A node that has not been updated says nothing of its store. */
    @Test
    void whoSaysNothingOfAStoreHasNothingToCatchUp() {
        DescribeReply old = SiteProtoCodec.toProto(description(SHIPPING)).toBuilder()
                .clearCatchUp()
                .clearDamage()
                .clearClockMicros()
                .clearDisks()
                .clearEndings()
                .clearBucket()
                .clearIntake()
                .clearFloods()
                .clearAlarms()
                .build();
        assertThat(SiteProtoCodec.fromProto(old).shipping()).isEqualTo(ShipReport.NONE);
        assertThat(SiteProtoCodec.fromProto(old).machine()).isEqualTo(HostHealthReport.NONE);
    }

    /** A site's stores may be at several nodes, and a store may be damaged from end to end. */
    @Test
    void reportsOfASiteAddUpAndStaySmall() {
        ShipReport twice = SHIPPING.plus(SHIPPING);
        assertThat(twice.catchUp()).isEqualTo(new ShipStatus.CatchUp(false, 14, 1400, 6, 600));
        assertThat(twice.damage()).hasSize(2);
        assertThat(ShipReport.NONE.plus(SHIPPING)).isEqualTo(SHIPPING);
        List<String> all = IntStream.range(0, 1_000).mapToObj(i -> "chunk " + i).toList();
        assertThat(new ShipReport(ShipStatus.CatchUp.NONE, all).damage()).hasSize(ShipReport.MAX_DAMAGE);
    }
}
