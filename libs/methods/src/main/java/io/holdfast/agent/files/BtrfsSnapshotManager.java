package io.holdfast.agent.files;

import io.holdfast.common.DurableFile;
import io.holdfast.common.PathBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes the snapshots of one agent's jobs. Thread-safe.
 *
 * <p>A snapshot is kept in the folder {@value #SNAPSHOT_FOLDER} at the mount point of its file system, and has its job's id in its name.
 * Before the agent creates one, it writes the mount point into a file, so that it can remove the snapshot after it was killed.
 *
 * <p>The mount point may belong to a user, who can rename the folder, or put something else in its place. So the agent creates and
 * removes snapshots only in an open folder that it has verified to be private to itself, and removes only those with
 * the job's id.
 */
final class BtrfsSnapshotManager {
    static final String SNAPSHOT_FOLDER = ".holdfast-snapshots";

    private static final Logger log = LoggerFactory.getLogger(BtrfsSnapshotManager.class);
    private static final byte[] FOLDER_NAME = RestoreFolderManager.utf8(SNAPSHOT_FOLDER);
    private static final int OPEN_FOLDER_FLAGS = Posix.O_DIRECTORY | Posix.O_NOFOLLOW;

    private final Path journalFolder;
    private final Set<String> runningJobs = new HashSet<>();

    /** @param journalFolder where each job's mount points are recorded; created on demand */
    BtrfsSnapshotManager(Path journalFolder) {
        this.journalFolder = journalFolder;
    }

    /** Whether this is the snapshot folder, which backups skip. The owner check keeps users from hiding files this way. */
    static boolean isSnapshotFolder(byte[] name, FileScanner.Stat stat) {
        return Arrays.equals(name, FOLDER_NAME) && isPrivateFolder(stat);
    }

    private static boolean isPrivateFolder(FileScanner.Stat folder) {
        return (folder.mode() & (Posix.S_IFMT | 077)) == Posix.S_IFDIR
                && (folder.uid() == 0 || folder.uid() == Posix.effectiveUid());
    }

    /**
     * Takes a read-only snapshot, which stays until {@link #remove}.
     *
     * @param subvolumeFd the subvolume's root folder
     * @param mount the mount point of its file system
     * @return a descriptor of the snapshot's root folder, which the caller closes
     */
    synchronized int take(UUID job, int subvolumeFd, Path mount) throws IOException {
        if (!BtrfsIoctls.canRemoveSnapshots(subvolumeFd)) {
            throw new IOException("this agent lacks the capability CAP_SYS_ADMIN. Run it as root, and keep that"
                    + " capability in CapabilityBoundingSet of its systemd unit");
        }
        runningJobs.add(job.toString());
        recordMount(journalFolder.resolve(job.toString()), mount);
        byte[] name = RestoreFolderManager.utf8(job + "." + UUID.randomUUID());
        int folder = -1;
        try {
            folder = openSnapshotFolder(mount);
            BtrfsIoctls.createSnapshot(subvolumeFd, folder, name);
            return Posix.openat(folder, name, OPEN_FOLDER_FLAGS, 0);
        } catch (Posix.Failure e) {
            throw new IOException(explain(e, mount), e);
        } finally {
            Posix.close(folder);
        }
    }

    private static String explain(Posix.Failure e, Path mount) {
        return switch (e.errno()) {
            case BtrfsIoctls.EROFS ->
                "%s is read-only for this agent. Mount it for writing, or name it in ReadWritePaths of the agent's systemd unit"
                        .formatted(mount);
            case Posix.EPERM, Posix.EACCES ->
                "this agent may not create a snapshot in %s. It needs the capabilities CAP_FOWNER and CAP_DAC_OVERRIDE"
                        .formatted(mount.resolve(SNAPSHOT_FOLDER));
            case BtrfsIoctls.ETXTBSY -> "its subvolume has an active swap file. Give that a subvolume of its own";
            default -> "btrfs at " + mount + " answers: " + e.reason();
        };
    }

    private static int openSnapshotFolder(Path mount) throws IOException {
        int mountFd = Posix.openat(Posix.AT_FDCWD, PathBytes.of(mount), OPEN_FOLDER_FLAGS, 0);
        try {
            try {
                Posix.mkdirat(mountFd, FOLDER_NAME, 0700);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.EEXIST) {
                    throw e;
                }
            }
            int folder = openPrivateFolder(mountFd, FOLDER_NAME);
            if (folder < 0) {
                throw new IOException(
                        mount.resolve(SNAPSHOT_FOLDER) + " is not a folder that root alone can reach. Move it away");
            }
            return folder;
        } finally {
            Posix.close(mountFd);
        }
    }

    /** Opens a folder that no user can enter; returns -1 if the name is missing or is anything else. */
    private static int openPrivateFolder(int parentFd, byte[] name) throws Posix.Failure {
        try {
            if (!isPrivateFolder(Posix.stat(parentFd, name))) {
                return -1;
            }
            int folder = Posix.openat(parentFd, name, OPEN_FOLDER_FLAGS, 0);
            FileScanner.Stat opened = Posix.fstat(folder, name);
            if (isPrivateFolder(opened)
                    && opened.device() == Posix.fstat(parentFd, name).device()) {
                return folder;
            }
            Posix.close(folder);
        } catch (Posix.Failure e) {
            if (!e.isGone()) {
                throw e;
            }
        }
        return -1;
    }

    private void recordMount(Path journal, Path mount) throws IOException {
        Set<Path> mounts = recordedMounts(journal);
        if (mounts.add(mount)) {
            ByteArrayOutputStream text = new ByteArrayOutputStream();
            for (Path each : mounts) {
                text.writeBytes(PathBytes.of(each));
                text.write(0);
            }
            Files.createDirectories(journalFolder);
            DurableFile.syncParent(journalFolder);
            DurableFile.write(journal, text.toByteArray());
        }
    }

    private static Set<Path> recordedMounts(Path journal) throws IOException {
        Set<Path> mounts = new LinkedHashSet<>();
        if (Files.exists(journal)) {
            for (String mount :
                    Files.readString(journal, StandardCharsets.ISO_8859_1).split("\0")) {
                if (mount.startsWith("/")) {
                    mounts.add(PathBytes.path(mount.getBytes(StandardCharsets.ISO_8859_1)));
                }
            }
        }
        return mounts;
    }

    /**
     * Removes a job's snapshots, if any.
     *
     * @throws IOException if some remain; {@link #removeLeftovers} retries them
     */
    synchronized void remove(UUID job) throws IOException {
        if (runningJobs.remove(job.toString())) {
            remove(job.toString());
        }
    }

    /** Removes the snapshots of all jobs that are no longer running. Failures are logged. */
    synchronized void removeLeftovers() throws IOException {
        if (!Files.isDirectory(journalFolder)) {
            return;
        }
        List<String> jobs;
        try (Stream<Path> all = Files.list(journalFolder)) {
            jobs = all.map(journal -> journal.getFileName().toString()).toList();
        }
        for (String job : jobs) {
            try {
                if (job.matches("[0-9a-f-]{36}") && !runningJobs.contains(job)) {
                    remove(job);
                    log.info("removed the leftover snapshots of job {}", job);
                }
            } catch (IOException e) {
                log.warn("job {}: {}", job, e.getMessage());
            }
        }
    }

    private void remove(String job) throws IOException {
        Path journal = journalFolder.resolve(job);
        MountTable table = MountTable.read();
        List<String> problems = new ArrayList<>();
        for (Path mount : recordedMounts(journal)) {
            if (!table.isMountPoint(mount) || !table.typeOf(mount).equals("btrfs")) {
                problems.add(mount + " (it is not mounted)");
                continue;
            }
            try {
                removeAt(mount, job);
            } catch (Posix.Failure e) {
                problems.add(mount + " (" + e.reason() + ")");
            }
        }
        if (!problems.isEmpty()) {
            throw new IOException(
                    "a snapshot may be left in %s of %s. The agent tries again when it starts, as long as it has the file %s"
                            .formatted(SNAPSHOT_FOLDER, String.join(", ", problems), journal));
        }
        Files.deleteIfExists(journal);
    }

    /**
     * Falls back to searching every private folder at the mount point: a user can rename the snapshot folder, but not move it
     * elsewhere.
     */
    private static void removeAt(Path mount, String job) throws Posix.Failure {
        byte[] path = PathBytes.of(mount);
        int mountFd = Posix.openat(Posix.AT_FDCWD, path, OPEN_FOLDER_FLAGS, 0);
        try {
            if (removeIn(mountFd, FOLDER_NAME, job) == 0) {
                for (byte[] name : Posix.list(mountFd, path)) {
                    removeIn(mountFd, name, job);
                }
            }
            // Otherwise a crash could bring the snapshots back after their journal file is deleted.
            Posix.syncfs(mountFd, path);
        } finally {
            Posix.close(mountFd);
        }
    }

    /** Returns the number of snapshots removed. */
    private static int removeIn(int mountFd, byte[] folderName, String job) throws Posix.Failure {
        int folder = openPrivateFolder(mountFd, folderName);
        if (folder < 0) {
            return 0;
        }
        try {
            int removed = 0;
            for (byte[] name : Posix.list(folder, folderName)) {
                if (new String(name, StandardCharsets.ISO_8859_1).startsWith(job + ".")) {
                    BtrfsIoctls.removeSubvolume(folder, name);
                    removed++;
                }
            }
            return removed;
        } finally {
            Posix.close(folder);
        }
    }
}
