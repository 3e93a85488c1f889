package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.stores.DiskSpaceMonitor.Sample;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceMonitorTest {
    private static final long DAY = Duration.ofDays(1).toMillis() * 1000;

    @Test
    void aDiskIsFullWhenItGoesOnLikeThat() {
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, 500), new Sample(2 * DAY, 300)))
                .isEqualTo(5 * DAY);
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, 500), new Sample(2 * DAY, 0)))
                .isEqualTo(2 * DAY);
    }

    @Test
    void nobodyCanTellFromAnHourNorOfADiskThatGetsEmptier() {
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, 500), new Sample(DAY / 24, 300)))
                .isZero();
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, 500), new Sample(2 * DAY, 500)))
                .isZero();
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, 500), new Sample(2 * DAY, 700)))
                .isZero();
        assertThat(DiskSpaceMonitor.forecastFullMicros(new Sample(0, Long.MAX_VALUE), new Sample(DAY, 1L << 62)))
                .isPositive();
    }

    @Test
    void twoFoldersOfOneDiskAreOneAndAMissingOneIsNone(@TempDir Path folder) {
        DiskSpaceMonitor watch = new DiskSpaceMonitor(
                List.of(folder, folder.resolveSibling("."), folder.resolve("none")), InstantSource.system());
        assertThat(watch.disks()).singleElement().satisfies(disk -> {
            assertThat(disk.folder()).isEqualTo(folder.toString());
            assertThat(disk.freeBytes()).isBetween(1L, disk.totalBytes());
            assertThat(disk.fullMicros()).isZero();
        });
    }
}
