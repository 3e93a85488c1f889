package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.common.DurableFile;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The LVM snapshots of one backup. Used once, by one thread.
 *
 * <p>Their names begin with a random prefix, which is recorded as a file before the first one is created. So an agent that was killed
 * finds its own snapshots, and no others.
 */
public final class LvmSnapshots {
    private static final Logger log = LoggerFactory.getLogger(LvmSnapshots.class);
    private static final String PREFIX_PATTERN = "holdfast-[0-9a-f-]{36}";
    private static final long MIB = 1 << 20;
    private static final long MIN_WANTED_MIB = 1024;
    private static final long MIN_MIB = 16;
    private static final int FULL_POOL_PERCENT = 80;
    private static final Duration PROGRAM_TIMEOUT = Duration.ofMinutes(10);

    /** The prefixes of the running backups. Shared, because files and disks have different methods. */
    private static final Set<String> IN_USE = ConcurrentHashMap.newKeySet();

    private final Path journalFolder;
    private final String prefix;
    private boolean sparesFullPools;
    private final List<Taken> taken = new ArrayList<>();

    /** Each name is {@code GROUP/VOLUME}; the pool is empty for a thick volume. */
    private record Taken(String origin, String snapshot, String pool) {}

    /** @param snapshotFolder the agent's folder for records of snapshots */
    public LvmSnapshots(Path snapshotFolder) {
        this(snapshotFolder, "holdfast-" + UUID.randomUUID());
    }

    private LvmSnapshots(Path snapshotFolder, String prefix) {
        this.journalFolder = snapshotFolder.resolve("lvm");
        this.prefix = prefix;
    }

    /** Takes no snapshot in a thin pool that is nearly full: an overflow would stop the volume's own writes. */
    LvmSnapshots sparingFullPools() {
        sparesFullPools = true;
        return this;
    }

    /** Whether the block device with this {@code MAJOR:MINOR} is a logical volume. */
    static boolean isLogicalVolume(String device) {
        try {
            return Files.readString(Path.of("/sys/dev/block", device, "dm/uuid"))
                    .startsWith("LVM-");
        } catch (IOException notMapped) {
            return false;
        }
    }

    /** Whether a path leads to a logical volume. */
    public static boolean isLogicalVolume(Path device) {
        try {
            return isLogicalVolume(deviceNumber(device));
        } catch (IOException notADevice) {
            return false;
        }
    }

    static String deviceNumber(Path device) throws IOException {
        long number = (Long) Files.getAttribute(device, "unix:rdev");
        // The layout of makedev(3).
        return (number >> 8 & 0xfff) + ":" + ((number & 0xff) | (number >> 12 & 0xfffff00));
    }

    /** Takes a snapshot of the logical volume at a path, and returns the snapshot's device. */
    public Path take(Path device, JobMonitor monitor) throws IOException {
        return take(deviceNumber(device), monitor);
    }

    private Path take(String device, JobMonitor monitor) throws IOException {
        String[] numbers = device.split(":", 2);
        List<String> found = report(
                "vg_name,lv_name,pool_lv,segtype,lv_size,vg_free",
                "--select",
                "lv_kernel_major=%s && lv_kernel_minor=%s".formatted(numbers[0], numbers[1]));
        if (found.isEmpty()) {
            throw new IOException("LVM does not list its device " + device);
        }
        String[] volume = found.getFirst().split(",", -1);
        String group = volume[0];
        String name = prefix + "-" + taken.size();
        boolean isThin = volume[3].equals("thin");
        Taken next = new Taken(group + "/" + volume[1], group + "/" + name, isThin ? group + "/" + volume[2] : "");
        long mib = sizeMib(Long.parseLong(volume[4]) / MIB, Long.parseLong(volume[5]) / MIB);
        if (!isThin && mib < MIN_MIB) {
            throw new IOException("volume group %s has no free space for a snapshot. Extend it".formatted(group));
        }
        if (isThin && sparesFullPools && isNearlyFull(next.pool())) {
            throw new IOException("thin pool %s is nearly full".formatted(next.pool()));
        }
        if (IN_USE.add(prefix)) {
            Files.createDirectories(journalFolder);
            DurableFile.syncParent(journalFolder);
            DurableFile.syncParent(journalFolder.resolveSibling(""));
            DurableFile.write(journalFolder.resolve(prefix), new byte[0]);
        }
        // A thin snapshot keeps its flag to skip activation, so that no boot mounts it by its
        // origin's UUID.
        run(change("lvcreate")
                .and("--snapshot", "--name", name)
                .and(isThin ? "--ignoreactivationskip" : "--size=" + mib + "m")
                .and(next.origin()));
        taken.add(next);
        monitor.say(
                "LVM",
                "took a snapshot of "
                        + next.origin()
                        + (isThin ? " in its thin pool" : " with up to " + mib + " MiB for changes"));
        return Path.of("/dev", next.snapshot());
    }

    private static boolean isNearlyFull(String pool) throws IOException {
        return report(
                                "lv_name",
                                "--select",
                                "lv_full_name=%s && (data_percent>=%2$d || metadata_percent>=%2$d)"
                                        .formatted(pool, FULL_POOL_PERCENT))
                        .size()
                == 1;
    }

    /** A thick snapshot gets a fifth of its volume, but leaves half of the free space to the next one. */
    static long sizeMib(long volumeMib, long freeMib) {
        return Math.min(Math.max(volumeMib / 5, MIN_WANTED_MIB), freeMib / 2);
    }

    /**
     * Takes a snapshot of a mounted file system. Its mount is detached at once, so that it ends with the descriptor, even in a kill.
     *
     * @return a descriptor of the snapshot's root folder, which the caller closes before {@link #remove}
     */
    int open(MountTable.Mount mount, JobMonitor monitor) throws IOException {
        Path device = take(mount.device(), monitor);
        Path point = Files.createDirectories(mountPoint());
        // XFS refuses a second file system with the same UUID.
        String options = "ro,nosuid,nodev,noexec" + (mount.type().equals("xfs") ? ",nouuid" : "");
        run(ExternalProgram.of("mount", "-n", "-t", mount.type(), "-o", options)
                .and(device.toString(), point.toString()));
        try {
            return Posix.openat(Posix.AT_FDCWD, PathBytes.of(point), Posix.O_DIRECTORY, 0);
        } finally {
            detach();
        }
    }

    private Path mountPoint() {
        return journalFolder.resolve(prefix + ".mount");
    }

    private void detach() throws IOException {
        if (Files.exists(mountPoint())) {
            Path point = mountPoint().toRealPath();
            if (MountTable.read().isMountPoint(point)) {
                run(ExternalProgram.of("umount", "-n", "--lazy", point.toString()));
            }
            Files.delete(point);
        }
    }

    /** Fails if a snapshot has overflowed, since what was read from it may then be incomplete. */
    public void requireIntact() throws IOException {
        for (Taken one : taken) {
            boolean isThin = !one.pool().isEmpty();
            // See lv_attr in lvs(8): the fifth letter is the state, and the ninth the health.
            String attributes =
                    report("lv_attr", isThin ? one.pool() : one.snapshot()).getFirst();
            if (isThin && "FDM".indexOf(attributes.charAt(8)) >= 0) {
                throw new JobFailed(
                        "Thin pool %s has overflowed or failed while the snapshot of %s was read, so nothing of it was backed up. Extend or repair the pool"
                                .formatted(one.pool(), one.origin()));
            }
            if (!isThin && attributes.charAt(4) != 'a') {
                throw new JobFailed(
                        "The snapshot of %s has overflowed, so nothing of it was backed up. Free space in its volume group, set snapshot_autoextend_threshold in lvm.conf, or back it up when less is written"
                                .formatted(one.origin()));
            }
        }
    }

    /**
     * Removes the snapshots, if any.
     *
     * @throws IOException if some remain; {@link #removeLeftovers} retries them
     */
    public void remove() throws IOException {
        if (IN_USE.contains(prefix)) {
            try {
                removeRecorded();
            } finally {
                IN_USE.remove(prefix);
            }
        }
    }

    private void removeRecorded() throws IOException {
        try {
            detach();
            for (String snapshot : report("lv_full_name", "--select", "lv_name=~^" + prefix)) {
                run(change("lvremove").and("--force", snapshot));
            }
        } catch (IOException e) {
            throw new IOException(
                    "an LVM snapshot %s-* may be left: %s. The agent tries again when it starts"
                            .formatted(prefix, e.getMessage()),
                    e);
        }
        Files.deleteIfExists(journalFolder.resolve(prefix));
    }

    /** Removes the snapshots of all backups that are no longer running. Failures are logged. */
    public static synchronized void removeLeftovers(Path snapshotFolder) throws IOException {
        Path folder = snapshotFolder.resolve("lvm");
        if (!Files.isDirectory(folder)) {
            return;
        }
        List<String> prefixes;
        try (Stream<Path> all = Files.list(folder)) {
            prefixes = all.map(journal -> journal.getFileName().toString()).toList();
        }
        for (String prefix : prefixes) {
            try {
                if (prefix.matches(PREFIX_PATTERN) && !IN_USE.contains(prefix)) {
                    new LvmSnapshots(snapshotFolder, prefix).removeRecorded();
                    log.info("removed the leftover LVM snapshots {}-*", prefix);
                }
            } catch (IOException e) {
                log.warn("{}", e.getMessage());
            }
        }
    }

    /** Nightly snapshots would push the administrator's own changes out of LVM's archive of metadata. */
    private static ExternalProgram change(String program) {
        return ExternalProgram.of(program, "--config", "backup{archive=0}");
    }

    static List<String> report(String fields, String... selection) throws IOException {
        return run(ExternalProgram.of("lvs", "--noheadings", "--separator=,", "--units=b")
                        .and("--nosuffix", "--options", fields)
                        .and(selection))
                .lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .toList();
    }

    /** Cannot be cancelled: a killed lvcreate may leave its volume suspended. */
    private static String run(ExternalProgram program) throws IOException {
        return program.silentFor(PROGRAM_TIMEOUT).runForText(new JobMonitor((_, _, _) -> {}), "");
    }
}
