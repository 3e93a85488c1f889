package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.storage.Shares;
import io.holdfast.agent.storage.StoreStatus;
import io.holdfast.chunk.LogPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The peer is a single store on a disk of 1,000 units. */
class PeerRoomTest {
    private static final int UNIT = 1_000;
    private static final long DISK = 1_000L * UNIT;

    private long nanos;
    private final PeerRoom room = new PeerRoom(Duration.ofSeconds(10), () -> nanos);
    private long free = 800;
    private long freeFrames = Long.MAX_VALUE;
    private long usualThere;
    private long bucketDisk;
    private Map<String, Long> sentThere = Map.of();

    /** @return how many of so many units the peer is sent today */
    private int aDay(UUID sender, int units) {
        long all = Long.MAX_VALUE;
        long bytes = free * UNIT;
        room.heard(
                new StoreStatus(
                        PeerRoom.LOG,
                        0,
                        0,
                        0,
                        bytes,
                        DISK,
                        bytes,
                        all,
                        all,
                        freeFrames,
                        usualThere * UNIT,
                        sentThere,
                        bucketDisk,
                        LogPosition.START));
        if (sender.equals(PeerRoom.LOG)) {
            var _ = room.isShortOf((long) units * UNIT);
        }
        int sent = 0;
        while (sent < units && room.take(sender, UNIT)) {
            sent++;
        }
        free -= sent;
        nanos += Duration.ofDays(1).toNanos();
        return sent;
    }

    @Test
    void aFloodInTheLogGetsNoMoreForWaiting() {
        for (int day = 0; day < 9; day++) {
            aDay(PeerRoom.LOG, 5_000);
        }
        assertThat(free).isEqualTo(100);
    }

    /** A site that has returned sends what it took while it was the active one. */
    @Test
    void itLeavesWhatThePeersClientsSendInTwoWeeks() {
        usualThere = 10;
        aDay(PeerRoom.LOG, 5_000);
        assertThat(free).isEqualTo(14 * 10 + 50);
    }

    @Test
    void soDoesAWholeBackupThatOvertakesAndOthersGoOnThere() {
        usualThere = 10;
        aDay(new UUID(6, 6), 5_000);
        assertThat(free).isEqualTo(14 * 10 + 50);
        for (int day = 0; day < 14; day++) {
            assertThat(aDay(new UUID(7, 7), 10)).isEqualTo(10);
        }
    }

    @Test
    void whoHasFloodedThePeerGetsNoSecondShareThroughAFailover() {
        UUID thief = new UUID(6, 6);
        sentThere = Map.of(thief.toString(), 700L * UNIT);
        free = 100;
        assertThat(aDay(thief, 5_000)).isZero();
        assertThat(aDay(new UUID(7, 7), 40)).isEqualTo(40);
    }

    @Test
    void aLogThatKeepsUpUsesThatRoom() {
        usualThere = 10;
        aDay(PeerRoom.LOG, 600);
        for (int day = 0; day < 14; day++) {
            room.level();
            assertThat(aDay(PeerRoom.LOG, 10)).isEqualTo(10);
        }
    }

    @Test
    void theSmallerDiskBeforeABucketBoundsManifestsAtBothSites() {
        Shares clients = new Shares(() -> nanos, Instant.EPOCH);
        room.keepsFor(clients);
        assertThat(clients.mostManifestBytes(0)).isEqualTo(Long.MAX_VALUE);

        bucketDisk = DISK;
        aDay(PeerRoom.LOG, 1);

        assertThat(clients.mostManifestBytes(0)).isEqualTo(DISK / 8);
        assertThat(clients.mostManifestBytes(DISK / 2)).isEqualTo(DISK / 16);
    }

    private long tiny(UUID sender) {
        long sent = 0;
        while (sent < 5_000_000 && room.take(sender, 0)) {
            sent++;
        }
        return sent;
    }

    @Test
    void aFloodOfTinyChunksLeavesRoomInThePeersIndex() {
        freeFrames = 2_000_000;
        aDay(PeerRoom.LOG, 0);

        assertThat(tiny(PeerRoom.LOG)).isEqualTo(1_800_000);
        assertThat(room.complaint()).contains("index", "-Xmx");
        assertThat(tiny(new UUID(6, 6))).as("his own backup, which overtakes").isEqualTo(100_000);
        assertThat(room.take(new UUID(7, 7), UNIT)).isTrue();
    }
}
