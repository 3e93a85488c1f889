package io.holdfast.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import java.time.Duration;
import java.time.Instant;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Weeks of a store on a disk of 10,000 GB, from which nothing is deleted. */
class SharesTest {
    private static final long GB = 1_000_000_000;
    private static final long DISK = 10_000 * GB;

    private long nanos;
    private final Shares shares = new Shares(() -> nanos, Instant.parse("2026-03-01T00:00:00Z"));
    private long free = DISK;
    private Duration lock = Duration.ZERO;

    /** As a job with the widest margin is taken. @return whether all of it */
    private boolean sends(String client, int gigabytes) {
        Share share = shares.of(client);
        for (int i = 0; i < gigabytes; i++) {
            share.sent(1, GB);
            var usage = new ChunkStore.Usage(0, 0, 0, free - GB, DISK, 1 << 30);
            if (usage.freeBytes() <= share.leavesBytes(usage, lock, 1)) {
                return false;
            }
            free -= GB;
        }
        return true;
    }

    private void aDayPasses() {
        nanos += Duration.ofDays(1).toNanos();
        shares.look();
    }

    /** Together they send a hundredth of the disk a day, one of them most of it. */
    private void othersGoOnFor(int days) {
        for (int day = 0; day < days; day++) {
            assertThat(sends("db", 60)).as("db on day " + day).isTrue();
            for (int client = 0; client < 8; client++) {
                assertThat(sends("web" + client, 5)).as("web on day " + day).isTrue();
            }
            aDayPasses();
        }
    }

    /** He is first refused, and so named, on one day, goes on for two more, and is revoked. */
    @ParameterizedTest
    @ValueSource(ints = {10_000, 1_000, 400, 250})
    void othersGoOnUntilAFloodIsDeletedHoweverItIsSpread(int aDay) {
        othersGoOnFor(15);
        while (sends("evil", aDay)) {
            othersGoOnFor(1);
        }
        for (int day = 0; day < 2; day++) {
            othersGoOnFor(1);
            assertThat(shares.most().getFirst().client()).isEqualTo("evil");
            assertThat(sends("evil", aDay)).isFalse();
        }
        shares.without(() -> "evil"::equals);
        othersGoOnFor(9);
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 1_000})
    void underALockOthersGoOnForItsTimeToo(int aDay) {
        lock = Duration.ofDays(21);
        othersGoOnUntilAFloodIsDeletedHoweverItIsSpread(aDay);
        othersGoOnFor(21);
    }

    @Test
    void aFirstBackupTakesNineTenthsOfANewStore() {
        lock = Duration.ofDays(365);
        assertThat(sends("big", 8_990)).isTrue();
    }

    @Test
    void firstBackupsAreNoReasonToKeepRoom() {
        for (int week = 0; week < 4; week++) {
            assertThat(sends("big" + week, 2_240)).isTrue();
            for (int day = 0; day < 7; day++) {
                aDayPasses();
            }
        }
    }

    /** He can send the same chunk again and again, which takes no room. */
    @Test
    void noRoomIsKeptForARevokedClient() {
        for (int day = 0; day < 15; day++) {
            shares.of("evil").sent(1, 200 * GB);
            aDayPasses();
        }
        assertThat(sends("big", 8_000)).isFalse();
        assertThat(free).isBetween(DISK / 4, DISK / 4 + 5 * GB);
        shares.without(() -> "evil"::equals);
        shares.look();
        assertThat(sends("big", 1_400)).isTrue();
    }

    @Test
    void firstBackupsDoNotHideAFlood() {
        for (int client = 0; client < 5; client++) {
            sends("big" + client, 1_000 + client);
        }
        aDayPasses();
        aDayPasses();
        sends("evil", 500);
        shares.look();
        assertThat(shares.most())
                .containsExactly(
                        new Shares.Sender("evil", 500 * GB, 500 * GB),
                        new Shares.Sender("big4", 1_004 * GB, 0),
                        new Shares.Sender("big3", 1_003 * GB, 0));
    }

    @Test
    void manifestsCountOverARestartAndForTwoWeeks() {
        Share before = new Share(0);
        assertThat(before.fitsManifests(FrameKind.NODE, 45_000, 100_000)).isTrue();

        Share after = new Share(Duration.ofDays(14).toNanos(), before.saved());
        assertThat(after.fitsManifests(FrameKind.NODE, 5_000, 100_000)).isFalse();
        assertThat(after.fitsManifests(FrameKind.DATA, 10_000, 100_000)).isTrue();
        after.at(Duration.ofDays(15).toNanos());
        assertThat(after.fitsManifests(FrameKind.NODE, 45_000, 100_000)).isTrue();
    }

    @Test
    void theStepsOfADayCountOverARestart() {
        var node = new Share.Counted(FrameKind.NODE, (int) Share.FEW_STEPS / 2 * 512, 0);
        var small = new ChunkStore.Usage(0, 0, 0, DISK, DISK, 1);
        Share before = new Share(0);
        assertThat(before.fitsWalks(node, small)).isTrue();

        assertThat(new Share(1, before.saved()).fitsWalks(node, small)).isFalse();
        assertThat(new Share(Duration.ofDays(1).toNanos(), before.saved()).fitsWalks(node, small))
                .isTrue();
    }

    @Test
    void atTheEndOfItsStepsNoAnswerDependsOnAFrameThatAwaitsItsSync() {
        var node = new Share.Counted(FrameKind.NODE, 100, 0);
        var chunk = new Share.Counted(FrameKind.DATA, 100, 0);
        LongFunction<ChunkStore.Usage> store =
                free -> new ChunkStore.Usage(0, 0, 0, DISK, DISK, free);
        Share share = new Share(0);
        long nodes = 0;
        while (share.fitsWalks(node, store.apply(8_000_000))) {
            nodes++;
        }

        assertThat(nodes).isBetween(990_000L, 1_000_000L);
        assertThat(share.fitsWalks(chunk, store.apply(7_000_000))).isTrue();
        assertThat(share.fitsWalks(node, store.apply(9_000_000))).isFalse();
    }
}
