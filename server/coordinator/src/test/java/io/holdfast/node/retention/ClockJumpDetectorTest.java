package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClockJumpDetectorTest {
    @TempDir
    Path dir;

    private Instant wall = Instant.parse("2027-01-01T00:00:00Z");
    private long uptime;

    private ClockJumpDetector start(String boot) {
        return new ClockJumpDetector(dir.resolve("clock"), () -> wall, () -> uptime, boot);
    }

    private void jump(int days) {
        wall = wall.plus(Duration.ofDays(days));
    }

    private void pass(int days) {
        jump(days);
        uptime += Duration.ofDays(days).toMillis();
    }

    @Test
    void aJumpSuspendsUntilThatTimeHasPassed() {
        ClockJumpDetector guard = start("a");
        pass(100);
        assertThat(guard.remainingPause()).isZero();
        jump(60);
        assertThat(guard.remainingPause()).hasDays(60);
        pass(59);
        assertThat(guard.remainingPause()).hasDays(1);
        pass(1);
        assertThat(guard.remainingPause()).isZero();
    }

    @Test
    void neitherRestartNorRebootHidesAJumpAndCorrectingItEndsThePause() {
        start("a").close();
        pass(9);
        assertThat(start("a").remainingPause()).isZero();
        jump(60);
        assertThat(start("a").remainingPause()).hasDays(60);
        assertThat(start("b").remainingPause()).hasDays(60);
        jump(-60);
        assertThat(start("b").remainingPause()).isZero();
    }

    @Test
    void aConfirmationLasts() {
        start("a").close();
        jump(60);
        ClockJumpDetector guard = start("b");
        assertThat(guard.remainingPause()).hasDays(60);
        guard.confirmClock();
        assertThat(start("b").remainingPause()).isZero();
    }

    @Test
    void backupsFromAClockThatWasBehindAreProtectedToo() {
        ClockJumpDetector guard = start("a");
        jump(-60);
        assertThat(guard.remainingPause()).isZero();
        jump(60);
        assertThat(guard.remainingPause()).hasDays(60);
    }
}
