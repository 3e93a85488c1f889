package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.LogPosition;
import io.holdfast.storage.client.StoreStatus;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerSpaceBudgetsTest {
    private static final int UNIT = 1_000;
    private static final long DISK = 1_000L * UNIT;
    private static final UUID FLOOD = new UUID(6, 6);
    private static final UUID HONEST = new UUID(7, 7);

    private long nanos;
    private final PeerSpaceBudgets budgets = new PeerSpaceBudgets(Duration.ofSeconds(10), () -> nanos);
    private long free = 800;
    private long frames;
    private long freeFrames = Long.MAX_VALUE;

    /** @return how many of so many units the peer is sent today */
    private int aDay(UUID sender, int units) {
        budgets.update(new StoreStatus(
                PeerSpaceBudgets.LOG_ORDER,
                frames,
                0,
                0,
                free * UNIT,
                DISK,
                free * UNIT,
                freeFrames,
                1,
                0,
                LogPosition.START,
                false));
        if (sender.equals(PeerSpaceBudgets.LOG_ORDER)) {
            var _ = budgets.lacksSpaceFor((long) units * UNIT);
        }
        int sent = 0;
        while (sent < units && budgets.tryReserve(sender, UNIT)) {
            sent++;
        }
        free -= sent;
        frames += sent;
        freeFrames -= sent;
        nanos += Duration.ofDays(1).toNanos();
        return sent;
    }

    @Test
    void aFloodInTheLogGetsNoMoreForWaitingAndOthersGoOn() {
        for (int day = 0; day < 9; day++) {
            aDay(PeerSpaceBudgets.LOG_ORDER, 5_000);
        }
        assertThat(free).isEqualTo(100);
        assertThat(budgets.waitReason()).contains("disk");

        aDay(FLOOD, 5_000);
        assertThat(free).isEqualTo(51);
        assertThat(aDay(HONEST, 10)).isEqualTo(10);
    }

    @Test
    void aFloodThatTheLinkKeepsUpWithLeavesHalfOfTheLastTenth() {
        free = 120;
        for (int day = 0; day < 14; day++) {
            aDay(PeerSpaceBudgets.LOG_ORDER, 10);
        }
        assertThat(free).isEqualTo(60);
    }

    @Test
    void theLogIsShortOfSpaceOnlyForARestThatItsBudgetDoesNotCover() {
        free = 60;
        assertThat(aDay(PeerSpaceBudgets.LOG_ORDER, 10)).isEqualTo(10);
        assertThat(budgets.lacksSpaceFor(10 * UNIT)).isFalse();
        assertThat(budgets.lacksSpaceFor(30 * UNIT)).isTrue();
    }

    @Test
    void aFloodOfTinyChunksLeavesRoomInThePeersIndex() {
        freeFrames = 400;
        aDay(PeerSpaceBudgets.LOG_ORDER, 5_000);
        assertThat(freeFrames).isEqualTo(21);
        assertThat(budgets.waitReason()).contains("index");
        assertThat(aDay(HONEST, 5)).isEqualTo(5);
    }
}
