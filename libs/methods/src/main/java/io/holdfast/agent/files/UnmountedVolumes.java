package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The logical volumes whose data is in no mounted file system, such as a database's raw volume. A rescue recreates them empty. */
public final class UnmountedVolumes {
    private UnmountedVolumes() {}

    /** Their paths, as {@code /dev/GROUP/NAME}. */
    public static List<Path> list() throws IOException {
        try {
            var _ = ExternalProgram.of("lvs").executable();
        } catch (JobFailed withoutLvm) {
            return List.of();
        }
        return of(LvmSnapshots.report("lv_path,origin,lv_kernel_major,lv_kernel_minor"), usedDevices());
    }

    /**
     * A pool has no path, and a snapshot has its origin's data.
     *
     * @param report lines of path, origin, major and minor
     * @param used as {@code MAJOR:MINOR}
     */
    static List<Path> of(List<String> report, Set<String> used) {
        return report.stream()
                .map(line -> line.split(",", -1))
                .filter(volume -> !volume[0].isEmpty() && volume[1].isEmpty())
                .filter(volume -> !used.contains(volume[2] + ":" + volume[3]))
                .map(volume -> Path.of(volume[0]))
                .toList();
    }

    /** The devices that are mounted, are swap, or carry another device, as for LUKS. */
    static Set<String> usedDevices() throws IOException {
        Set<String> used = new HashSet<>();
        MountTable table = MountTable.read();
        for (Path point : table.localMountPoints()) {
            used.add(table.mountOf(point).orElseThrow().blockDevice());
        }
        for (String line : Files.readAllLines(Path.of("/proc/swaps"))) {
            Path swap = Path.of(line.split(" ", 2)[0]);
            if (swap.startsWith("/dev") && Files.exists(swap)) {
                used.add(LvmSnapshots.deviceNumber(swap));
            }
        }
        try (Stream<Path> devices = Files.list(Path.of("/sys/dev/block"))) {
            devices.filter(UnmountedVolumes::hasHolder)
                    .forEach(device -> used.add(device.getFileName().toString()));
        }
        return used;
    }

    private static boolean hasHolder(Path device) {
        try (Stream<Path> holders = Files.list(device.resolve("holders"))) {
            return holders.findAny().isPresent();
        } catch (IOException gone) {
            return false;
        }
    }
}
