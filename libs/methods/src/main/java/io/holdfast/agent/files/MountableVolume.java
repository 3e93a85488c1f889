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
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file system that an agent mounts for one job at a time: a disk of the storage network, or another system's export. The
 * file {@code volumes} in the agent's folder lists them, as {@code fstab} would, and an order can only choose one by its name.
 *
 * @param home the agent's folder
 * @param name {@code DEVICE}, {@code HOST} or {@code HOST/DISK}
 * @param what is mounted: a device, or {@code host:/export}
 */
record MountableVolume(Path home, String name, String what, String type, List<String> options) {
    /** What is mounted in here may be malicious, so no symlink in it is followed. */
    static final Path MOUNTS = Path.of("/run/holdfast-volumes");

    private static final Logger log = LoggerFactory.getLogger(MountableVolume.class);
    private static final Duration LIMIT = Duration.ofMinutes(10);

    /** @throws JobFailed when the file does not list it */
    static MountableVolume named(Path home, String name) throws IOException {
        return all(home).stream()
                .filter(volume -> volume.name().equals(name))
                .findFirst()
                .orElseThrow(() ->
                        new JobFailed(
                                "This client has no volume %s. To allow it, write the line '%s WHAT TYPE OPTIONS' into %s"
                                        .formatted(name, name, home.resolve("volumes"))));
    }

    private static List<MountableVolume> all(Path home) throws IOException {
        Path file = home.resolve("volumes");
        List<String[]> lines =
                AgentAllowListFiles.lines(file, file).stream()
                        .map(line -> line.split("\\s+", -1))
                        .toList();
        if (lines.stream().anyMatch(words -> words.length != 4)) {
            throw new JobFailed(file + " has a line that is not NAME WHAT TYPE OPTIONS");
        }
        return lines.stream()
                .map(w -> new MountableVolume(home, w[0], w[1], w[2], List.of(w[3].split(",", -1))))
                .toList();
    }

    /** Unmounts, and removes the snapshots, that an agent had when it was killed. */
    static void clearLeftovers(Path home) {
        JobMonitor monitor = new JobMonitor((_, who, what) -> log.info("{}: {}", who, what));
        try {
            for (MountableVolume volume : all(home)) {
                try (Lease _ = volume.take(monitor)) {
                    log.debug("volume {} is clear", volume.name());
                } catch (IOException e) {
                    log.warn("volume {}: {}", volume.name(), e.getMessage());
                }
            }
        } catch (IOException e) {
            log.warn("{}", e.getMessage());
        }
    }

    /** The same in every job, so that the agent knows unchanged files again. */
    Path mountPoint() {
        return MOUNTS.resolve(id());
    }

    private String id() {
        return UUID.nameUUIDFromBytes(
                        (home.toAbsolutePath() + "\n" + name).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /** Waits until no other job uses it, in this process or in another of the agent. */
    Lease take(JobMonitor monitor) throws IOException {
        Closeable held =
                MountPointLocks.take(
                        home.resolve("volume-" + id() + ".lock"), monitor::checkCancelled);
        Lease turn = new Lease(this, held, monitor);
        try {
            turn.clear();
            return turn;
        } catch (IOException | RuntimeException e) {
            held.close();
            throw e;
        }
    }

    /** One job's use of a volume. Closing it undoes all, also after a cancel. */
    static final class Lease implements AutoCloseable {
        private final MountableVolume volume;
        private final Closeable held;
        private final JobMonitor monitor;
        private final JobMonitor lasting;

        /** Has the place of a snapshot that is still to be removed. */
        private final Path owed;

        private Lease(MountableVolume volume, Closeable held, JobMonitor monitor) {
            this.volume = volume;
            this.held = held;
            this.monitor = monitor;
            this.lasting = new JobMonitor((_, who, what) -> monitor.say(who, what));
            this.owed = volume.home().resolve("snapshot-of-" + volume.id());
        }

        /** Lets the system that has the volume put a snapshot at a place in it. */
        void snap(String place) throws IOException {
            var _ = program("unsnap", place);
            // Not stopped half-way: only a snapshot that this job has made may be removed.
            program("snap", place).run(lasting, InputStream.nullInputStream());
            DurableFile.write(owed, place.getBytes(StandardCharsets.UTF_8));
        }

        private ExternalProgram program(String role, String place) throws IOException {
            String[] names = volume.name().split("/", 2);
            return AgentAllowListFiles.program(volume.home(), names[0], role)
                    .and(names[names.length - 1], place)
                    .silentFor(LIMIT);
        }

        void mount(boolean writes) throws IOException {
            if (writes && !volume.options().contains("rw")) {
                throw JobFailed.refusal(
                        "This client may only read volume %s; nothing was restored. To let it write, add the option rw in %s"
                                .formatted(volume.name(), volume.home().resolve("volumes")));
            }
            Files.createDirectories(
                    volume.mountPoint(),
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rwx------")));
            String options =
                    String.join(",", volume.options())
                            + ",nosuid,nodev,noexec,"
                            + (writes ? "rw" : "ro");
            ExternalProgram.of(
                            "mount",
                            "-t",
                            volume.type(),
                            "-o",
                            options,
                            "--",
                            volume.what(),
                            volume.mountPoint().toString())
                    .silentFor(LIMIT)
                    .run(monitor, InputStream.nullInputStream());
        }

        private void clear() throws IOException {
            // A folder that is no mount point is empty, and goes.
            // Of a mount that has gone stale, nobody can say that it exists.
            if (!Files.notExists(volume.mountPoint()) && !volume.mountPoint().toFile().delete()) {
                ExternalProgram.of("umount", "--lazy", volume.mountPoint().toString())
                        .silentFor(LIMIT)
                        .run(lasting, InputStream.nullInputStream());
                Files.delete(volume.mountPoint());
            }
            if (Files.exists(owed)) {
                String place = Files.readString(owed);
                try {
                    program("unsnap", place).run(lasting, InputStream.nullInputStream());
                } catch (JobFailed e) {
                    throw new JobFailed(
                            "Snapshot %s of volume %s is not removed: %s. The next job tries again, unless you remove %s"
                                    .formatted(place, volume.name(), e.getMessage(), owed));
                }
                Files.delete(owed);
            }
        }

        @Override
        public void close() throws IOException {
            try {
                clear();
            } finally {
                held.close();
            }
        }
    }
}
