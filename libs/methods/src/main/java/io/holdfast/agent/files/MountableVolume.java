package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.AgentAllowListFiles;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.common.DurableFile;
import io.holdfast.common.MountPointLocks;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file system that an agent mounts for one job at a time: a disk of the storage network, or another system's export. The
 * file {@code volumes} in the agent's folder lists them, as {@code fstab} would, and a job order can only choose one by its name.
 *
 * @param home the agent's folder
 * @param name {@code DEVICE}, {@code HOST} or {@code HOST/DISK}
 * @param device a block device, or {@code host:/export}
 */
record MountableVolume(Path home, String name, String device, String type, List<String> options) {
    /** Volumes mounted here may be malicious, so their symlinks are not followed. */
    static final Path MOUNT_ROOT = Path.of("/run/holdfast-volumes");

    private static final Logger log = LoggerFactory.getLogger(MountableVolume.class);
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(10);

    /** Where the superblock has {@code s_feature_incompat}. */
    private static final int EXT_FEATURES_OFFSET = 1024 + 0x60;

    private static final int EXT_NEEDS_RECOVERY = 0x4;

    /** @throws JobFailed if the {@code volumes} file has no such entry */
    static MountableVolume named(Path home, String name) throws IOException {
        return readAll(home).stream()
                .filter(volume -> volume.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new JobFailed(
                        "This client has no volume %s. To allow it, write the line '%s WHAT TYPE OPTIONS' into %s"
                                .formatted(name, name, home.resolve("volumes"))));
    }

    private static List<MountableVolume> readAll(Path home) throws IOException {
        Path file = home.resolve("volumes");
        List<String[]> lines = AgentAllowListFiles.lines(file, file).stream()
                .map(line -> line.split("\\s+", -1))
                .toList();
        if (lines.stream().anyMatch(words -> words.length != 4)) {
            throw new JobFailed(file + " has a line that is not NAME WHAT TYPE OPTIONS");
        }
        return lines.stream()
                .map(w -> new MountableVolume(home, w[0], w[1], w[2], List.of(w[3].split(",", -1))))
                .toList();
    }

    /** Removes the mounts and snapshots that a killed agent left behind. */
    static void clearLeftovers(Path home) {
        JobMonitor monitor = new JobMonitor((_, who, what) -> log.info("{}: {}", who, what));
        try {
            for (MountableVolume volume : readAll(home)) {
                try (Lease _ = volume.acquire(monitor)) {
                    log.debug("volume {} is clear", volume.name());
                } catch (IOException e) {
                    log.warn("volume {}: {}", volume.name(), e.getMessage());
                }
            }
        } catch (IOException e) {
            log.warn("{}", e.getMessage());
        }
    }

    /** Stable across jobs, so that the file cache stays valid. */
    Path mountPoint() {
        return MOUNT_ROOT.resolve(id());
    }

    /** Whether it is an ext file system whose journal has changes that its mount will not replay, as while another machine uses it. */
    boolean skipsJournal() throws IOException {
        if (!type.startsWith("ext")
                || Collections.disjoint(options, List.of("noload", "norecovery"))
                || !Files.exists(Path.of(device))) {
            return false;
        }
        try (InputStream in = Files.newInputStream(Path.of(device))) {
            byte[] start = in.readNBytes(EXT_FEATURES_OFFSET + 1);
            return start.length > EXT_FEATURES_OFFSET && (start[EXT_FEATURES_OFFSET] & EXT_NEEDS_RECOVERY) != 0;
        }
    }

    private String id() {
        return UUID.nameUUIDFromBytes((home.toAbsolutePath() + "\n" + name).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** Waits until no other job, in any of the agent's processes, uses this volume. */
    Lease acquire(JobMonitor monitor) throws IOException {
        Closeable lock = MountPointLocks.take(home.resolve("volume-" + id() + ".lock"), monitor::checkCancelled);
        Lease lease = new Lease(this, lock, monitor);
        try {
            lease.cleanUp();
            return lease;
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** One job's exclusive use of a volume. Closing it unmounts the volume and removes the snapshot, even after a cancel. */
    static final class Lease implements AutoCloseable {
        private final MountableVolume volume;
        private final Closeable lock;
        private final JobMonitor monitor;
        private final JobMonitor uncancellable;

        /** Holds the location of a snapshot that still has to be removed. */
        private final Path snapshotMarker;

        private Lease(MountableVolume volume, Closeable lock, JobMonitor monitor) {
            this.volume = volume;
            this.lock = lock;
            this.monitor = monitor;
            this.uncancellable = new JobMonitor((_, who, device) -> monitor.say(who, device));
            this.snapshotMarker = volume.home().resolve("snapshot-of-" + volume.id());
        }

        /** Asks the volume's host to create a snapshot at a location within the volume. */
        void createSnapshot(String location) throws IOException {
            var _ = program("unsnap", location);
            // Not cancellable: the job must know whether it created the snapshot, since it may
            // remove only its own.
            program("snap", location).run(uncancellable, InputStream.nullInputStream());
            DurableFile.write(snapshotMarker, location.getBytes(StandardCharsets.UTF_8));
        }

        private ExternalProgram program(String role, String location) throws IOException {
            String[] names = volume.name().split("/", 2);
            return AgentAllowListFiles.program(volume.home(), names[0], role)
                    .and(names[names.length - 1], location)
                    .silentFor(COMMAND_TIMEOUT);
        }

        void mount(boolean writable) throws IOException {
            if (writable && !volume.options().contains("rw")) {
                throw JobFailed.refusal(
                        "This client may only read volume %s; nothing was restored. To let it write, add the option rw in %s"
                                .formatted(volume.name(), volume.home().resolve("volumes")));
            }
            Files.createDirectories(
                    volume.mountPoint(),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            String options = String.join(",", volume.options()) + ",nosuid,nodev,noexec," + (writable ? "rw" : "ro");
            ExternalProgram.of("mount", "-t", volume.type(), "-o", options)
                    .and("--", volume.device(), volume.mountPoint().toString())
                    .silentFor(COMMAND_TIMEOUT)
                    .run(monitor, InputStream.nullInputStream());
        }

        private void cleanUp() throws IOException {
            // An unmounted folder is empty and can be deleted. A stale mount's existence is
            // unknown, hence notExists.
            if (!Files.notExists(volume.mountPoint())
                    && !volume.mountPoint().toFile().delete()) {
                ExternalProgram.of("umount", "--lazy", volume.mountPoint().toString())
                        .silentFor(COMMAND_TIMEOUT)
                        .run(uncancellable, InputStream.nullInputStream());
                Files.delete(volume.mountPoint());
            }
            if (Files.exists(snapshotMarker)) {
                String location = Files.readString(snapshotMarker);
                try {
                    program("unsnap", location).run(uncancellable, InputStream.nullInputStream());
                } catch (JobFailed e) {
                    throw new JobFailed(
                            "Snapshot %s of volume %s is not removed: %s. The next job tries again, unless you remove %s"
                                    .formatted(location, volume.name(), e.getMessage(), snapshotMarker));
                }
                Files.delete(snapshotMarker);
            }
        }

        @Override
        public void close() throws IOException {
            try {
                cleanUp();
            } finally {
                lock.close();
            }
        }
    }
}
