package io.holdfast.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.common.Waits;
import io.holdfast.drill.process.ProcessSignals;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The faults do what they say: a test bed that breaks nothing would prove nothing. */
class FaultsIT {
    @TempDir
    Path folder;

    @ParameterizedTest
    @EnumSource
    void powerLossKeepsWhatWasSyncedAndLosesTheRest(PowerLossDisk.FileSystem type) throws Exception {
        try (PowerLossDisk disk = FaultAssumptions.orSkip(() -> PowerLossDisk.mount(folder, type, 320))) {
            Path synced = disk.folder().resolve("synced");
            Path forgotten = disk.folder().resolve("forgotten");
            try (FileChannel file = open(synced);
                    FileChannel directory = FileChannel.open(disk.folder())) {
                file.write(ByteBuffer.wrap(new byte[1000]));
                file.force(true);
                directory.force(true);
                file.write(ByteBuffer.wrap(new byte[500]));
                Files.write(forgotten, new byte[700]);
                disk.cutPower();
                assertThatThrownBy(() -> file.force(true)).isInstanceOf(IOException.class);
            }
            disk.restorePower();
            assertThat(synced).hasSize(1000);
            assertThat(forgotten).doesNotExist();
        }
    }

    @ParameterizedTest
    @EnumSource
    void powerReturnsWhileAnotherMountNamespaceHoldsTheDisk(PowerLossDisk.FileSystem type) throws Exception {
        try (PowerLossDisk disk = FaultAssumptions.orSkip(() -> PowerLossDisk.mount(folder, type, 320))) {
            Path synced = disk.folder().resolve("synced");
            try (FileChannel file = open(synced);
                    FileChannel directory = FileChannel.open(disk.folder())) {
                file.write(ByteBuffer.wrap(new byte[1000]));
                file.force(true);
                directory.force(true);
            }
            Process holder = new ProcessBuilder("unshare", "--mount", "sh", "-c", "echo && exec cat").start();
            try {
                assertThat(holder.getInputStream().read()).isEqualTo('\n');
                disk.cutPower();
                disk.restorePower();
                assertThat(Files.readAllBytes(synced)).hasSize(1000);
            } finally {
                holder.destroyForcibly().waitFor();
            }
        }
    }

    private static FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    @Test
    void aFullDiskRefusesAndRecovers() throws Exception {
        Path mount = folder.resolve("small");
        try (FillableDisk disk = FaultAssumptions.orSkip(() -> FillableDisk.mount(mount, 1 << 20))) {
            disk.fill(0);
            assertThatThrownBy(() -> Files.write(mount.resolve("more"), new byte[100_000]))
                    .hasMessageContaining("No space left");
            disk.free();
            Files.write(mount.resolve("more"), new byte[100_000]);
        }
    }

    @Test
    void aFlippedBitIsOneBit() throws Exception {
        Path file = folder.resolve("pack");
        Files.write(file, new byte[] {0, 0, 0, 0});
        FileCorruptor.flipBit(file, -1, 3);
        assertThat(Files.readAllBytes(file)).containsExactly(0, 0, 0, 8);
        FileCorruptor.flipBit(file, 3, 3);
        assertThat(Files.readAllBytes(file)).containsExactly(0, 0, 0, 0);
        FileCorruptor.truncateTail(file, 3);
        assertThat(file).hasSize(1);
    }

    @Test
    void signalsStopContinueAndKill() throws Exception {
        Process sleep = new ProcessBuilder("sleep", "600").start();
        try {
            ProcessSignals.pause(sleep.pid());
            Waits.await(Duration.ofSeconds(1)).until(() -> state(sleep) == 'T');
            ProcessSignals.resume(sleep.pid());
            Waits.await(Duration.ofSeconds(1)).until(() -> state(sleep) != 'T');
            sleep.destroyForcibly();
            assertThat(sleep.waitFor()).isEqualTo(128 + 9);
        } finally {
            sleep.destroyForcibly();
        }
    }

    /** The letter in /proc/PID/stat. */
    private static char state(Process process) throws Exception {
        String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
        return stat.charAt(stat.lastIndexOf(')') + 2);
    }
}
