package io.holdfast.agent.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.standard.EndReason;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the guests and programs that use a device or image file.
 *
 * @param path exists, and has no symbolic links
 * @param home the agent's folder
 */
record DiskUsers(Path path, Path home, JobMonitor monitor) {
    private static final Path SYSFS = Path.of("/sys/class/block");

    /** How the disk is used, and what ends that. */
    record Use(String state, String nextStep) {}

    /** Whether the disk may change during a backup. */
    boolean mayHaveWriter() throws IOException {
        boolean isDevice = BlockFile.isDevice(path);
        try (ImageLock lock = new ImageLock(path)) {
            return lock.hasWriter()
                    || (isDevice && (BlockFile.isInUse(path) || findGuest().isPresent()));
        } catch (JobFailed e) {
            monitor.say("libvirt", unknownUsageMessage(e));
            return false;
        }
    }

    /** Refuses a disk that has any user, and takes the lock that keeps guests from opening it. */
    void requireUnused(ImageLock lock) throws IOException {
        Optional<Use> use = findUse(lock);
        if (use.isPresent()) {
            throw new JobFailed(
                    EndReason.TARGET_RUNS,
                    "%s is %s; nothing was restored. %s"
                            .formatted(path, use.get().state(), use.get().nextStep()));
        }
    }

    Optional<Use> findUse() throws IOException {
        try (ImageLock lock = new ImageLock(path)) {
            return findUse(lock);
        }
    }

    private Optional<Use> findUse(ImageLock lock) throws IOException {
        boolean isLocked = lock.tryLock();
        Optional<String> guest = Optional.empty();
        try {
            guest = findGuest();
        } catch (JobFailed e) {
            // Guests keep running while libvirt is down. Locks reveal them on files, but not on
            // devices.
            if (BlockFile.isDevice(path)) {
                throw new JobFailed("Nothing was restored. Start libvirt, or correct the agent's libvirt.conf. "
                        + unknownUsageMessage(e));
            }
            monitor.warn(unknownUsageMessage(e));
        }
        if (guest.isPresent()) {
            return use("in use by the running or saved guest " + guest.get(), "Shut that down");
        }
        if (!isLocked) {
            return use("in use by QEMU or another program", "Stop that; fuser names it");
        }
        if (BlockFile.isDevice(path) && BlockFile.isInUse(path)) {
            return use("mounted or otherwise in use", "Unmount it");
        }
        if (hasLoopDevice()) {
            return use("in use by a loop device", "Detach that with losetup");
        }
        return Optional.empty();
    }

    private String unknownUsageMessage(JobFailed cause) {
        return "Whether a guest uses %s is unknown: %s".formatted(path, cause.getMessage());
    }

    private static Optional<Use> use(String state, String nextStep) {
        return Optional.of(new Use(state, nextStep));
    }

    /** Locks do not show every guest: a saved one has none, and libvirt gives a running one device nodes of its own. */
    private Optional<String> findGuest() throws IOException {
        if (!LibvirtHost.isPresent(home)) {
            return Optional.empty();
        }
        Path own = identity(path);
        for (Map.Entry<Path, String> used : new LibvirtHost(home).disksInUse().entrySet()) {
            if (Files.exists(used.getKey())) {
                Path other = identity(used.getKey().toRealPath());
                if (!Files.isDirectory(used.getKey()) && (own.startsWith(other) || other.startsWith(own))) {
                    return Optional.of(used.getValue());
                }
            }
        }
        return Optional.empty();
    }

    /** A device's folder in sysfs, where a partition lies below its disk; otherwise the path itself. */
    private static Path identity(Path real) throws IOException {
        Path entry = SYSFS.resolve(real.getFileName());
        return !Files.isRegularFile(real) && Files.exists(entry) ? entry.toRealPath() : real;
    }

    static boolean isReadOnly(Path device) throws IOException {
        return !Files.isWritable(device)
                || readSysfsAttribute(SYSFS.resolve(device.getFileName()), "ro").equals("1");
    }

    private boolean hasLoopDevice() throws IOException {
        if (Files.isDirectory(SYSFS)) {
            try (DirectoryStream<Path> loops = Files.newDirectoryStream(SYSFS, "loop*")) {
                for (Path loop : loops) {
                    if (readSysfsAttribute(loop, "loop/backing_file").equals(path.toString())) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** Empty if the device lacks the attribute, or has just gone. */
    private static String readSysfsAttribute(Path device, String name) {
        try {
            return new String(Files.readAllBytes(device.resolve(name)), UTF_8).strip();
        } catch (IOException e) {
            return "";
        }
    }
}
