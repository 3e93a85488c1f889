package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Makes the {@link SnapshotView} of a backup: finds the subvolumes and mounts that the backup will read, from the top down, and
 * takes one snapshot of each subvolume and logical volume. A source that gets none fails the job; what is below a source and gets none is
 * read live, with a warning. Used once, by one thread.
 */
final class SnapshotViewBuilder {
    /** Limits the subvolumes and mounts examined besides the sources, because any user can create subvolumes. */
    static final int MAX_SUBVOLUMES = 500;

    private static final byte[] ROOT_PATH = {};

    private final BackupJob.Spec spec;
    private final boolean isRequired;
    private final BtrfsSnapshotManager snapshots;
    private final LvmSnapshots volumes;
    private final JobMonitor monitor;
    private final FileScanner scanner;
    private final IncludeFilter sources;
    private final MountTable mounts;

    /** The real path of the folder that all paths are relative to. */
    private final Path base;

    private final List<byte[]> sourcePaths;
    private final SnapshotView view;
    private final NavigableSet<byte[]> pendingPaths = new TreeSet<>(Arrays::compareUnsigned);
    private final Map<Long, byte[]> sourceByDevice = new HashMap<>();
    private final Map<Long, Integer> snapshotFdByDevice = new HashMap<>();

    private int examinedCount;

    private SnapshotViewBuilder(
            BackupJob.Spec spec,
            Path source,
            BtrfsSnapshotManager snapshots,
            LvmSnapshots volumes,
            JobMonitor monitor,
            boolean isRequired)
            throws IOException {
        this.spec = spec;
        this.isRequired = isRequired;
        this.snapshots = snapshots;
        this.volumes = volumes;
        this.monitor = monitor;
        this.scanner = new FileScanner(spec.rules());
        this.mounts = MountTable.read();
        boolean oneFile = !Files.isDirectory(source, LinkOption.NOFOLLOW_LINKS);
        this.base = oneFile ? source.resolveSibling("") : source;
        List<byte[]> several =
                spec.sources().stream().map(RestoreFolderManager::utf8).toList();
        byte[] file = oneFile ? PathBytes.name(source) : ROOT_PATH;
        this.sourcePaths = oneFile || several.isEmpty() ? List.of(file) : several;
        this.sources = new IncludeFilter(oneFile ? sourcePaths : several, LocalFileSystems.of(spec)::contains);
        this.view = new SnapshotView(
                SymlinkPolicy.openReal(PathBytes.of(base), Posix.O_DIRECTORY),
                file,
                volumes::requireIntact,
                isRequired);
    }

    /**
     * Takes the snapshots. The caller must remove them through {@code snapshots} and {@code volumes}, even on failure.
     *
     * @param source the source's real path
     * @throws JobFailed if a source cannot be snapshotted
     */
    static SnapshotView build(
            BackupJob.Spec spec, Path source, BtrfsSnapshotManager snapshots, LvmSnapshots volumes, JobMonitor monitor)
            throws IOException {
        return new SnapshotViewBuilder(spec, source, snapshots, volumes, monitor, true).buildOrClose();
    }

    /** Like {@link #build}, but a source that gets no snapshot is read live. Empty if there is no snapshot to read. */
    static Optional<SnapshotView> buildIfPossible(
            BackupJob.Spec spec,
            Path source,
            BtrfsSnapshotManager snapshots,
            LvmSnapshots volumes,
            JobMonitor monitor) {
        try {
            MountTable mounts = MountTable.read();
            if (!canSnapshot(mounts, source)
                    && mounts.mountPointsBelow(source).stream().noneMatch(point -> canSnapshot(mounts, point))) {
                return Optional.empty();
            }
            return Optional.of(
                    new SnapshotViewBuilder(spec, source, snapshots, volumes, monitor, false).buildOrClose());
        } catch (IOException e) {
            monitor.info(ROOT_PATH, "is read without a snapshot: " + ErrorText.of(e));
            return Optional.empty();
        }
    }

    private SnapshotView buildOrClose() throws IOException {
        try {
            build();
            return view;
        } catch (IOException | RuntimeException e) {
            view.close();
            throw e;
        } finally {
            snapshotFdByDevice.values().forEach(Posix::close);
        }
    }

    private void build() throws IOException {
        pendingPaths.add(ROOT_PATH);
        for (byte[] source : sourcePaths) {
            registerSource(source);
        }
        if (spec.isSystem()) {
            registerSource(ROOT_PATH);
        }
        int from = PathBytes.of(base).length + (base.getParent() == null ? 0 : 1);
        for (Path point : mounts.mountPointsBelow(base)) {
            byte[] whole = PathBytes.of(point);
            byte[] path = Arrays.copyOfRange(whole, from, whole.length);
            if (!isRequired && isBackedUp(path) && canSnapshot(point.resolveSibling("")) && !Files.isDirectory(point)) {
                throw new IOException("no snapshot holds the file that is mounted at " + point);
            }
            view.mapToLive(path, noSnapshotReason(point));
            pendingPaths.add(path);
        }
        for (byte[] path = pendingPaths.pollFirst(); path != null; path = pendingPaths.pollFirst()) {
            monitor.checkCancelled();
            if (isBackedUp(path) && canSnapshot(absolute(path))) {
                examine(path);
            }
        }
        for (Map.Entry<Long, byte[]> home : sourceByDevice.entrySet()) {
            if (isRequired && !view.isFrozen(home.getKey())) {
                throw noSnapshotError(home.getValue(), "it was moved, or is not a folder of a subvolume");
            }
        }
        monitor.info(
                ROOT_PATH,
                "is read from "
                        + snapshotFdByDevice.size()
                        + (snapshotFdByDevice.size() == 1 ? " snapshot" : " snapshots"));
    }

    /** Records a source's device, and queues its ancestors, each of which may be a subvolume. */
    private void registerSource(byte[] source) throws IOException {
        FileScanner.Stat stat;
        try {
            stat = view.statLive(source);
        } catch (Posix.Failure e) {
            if (e.isGone()) {
                return; // the reader warns of it
            }
            throw noSnapshotError(source, e.reason());
        }
        if (isRequired && !canSnapshot(absolute(source))) {
            throw noSnapshotError(
                    source,
                    noSnapshotReason(absolute(source))
                            + ". Move it to LVM or btrfs, or back it up without a snapshot: holdfast client set NAME --snapshot=false");
        }
        if (stat.mountRoot() && (stat.mode() & Posix.S_IFMT) != Posix.S_IFDIR) {
            throw noSnapshotError(source, "it is a file that is mounted. Name its real path");
        }
        sourceByDevice.put(stat.device(), source);
        for (byte[] at = source; at.length > 0; at = RestoreFolderManager.parent(at)) {
            pendingPaths.add(at);
        }
    }

    private boolean isBackedUp(byte[] path) {
        if (path.length == 0 || sources.leadsToInclude(path)) {
            return true;
        }
        for (byte[] at = path; at.length > 0 && !sources.leadsToInclude(at); at = RestoreFolderManager.parent(at)) {
            if (scanner.isExcluded(at, () -> true)) {
                return false;
            }
        }
        return sources.includes(path);
    }

    /** Adds a folder to the view if a btrfs subvolume or a mount begins there. */
    private void examine(byte[] path) throws IOException {
        if (path.length > 0 && !sources.leadsToInclude(path) && ++examinedCount > MAX_SUBVOLUMES) {
            view.mapToLive(path, "the source has more than " + MAX_SUBVOLUMES + " subvolumes and mounts");
            return;
        }
        int folder;
        try {
            folder = view.openLive(path);
        } catch (Posix.Failure e) {
            return; // not a folder, or the reader will report the error
        }
        try {
            FileScanner.Stat stat = Posix.fstat(folder, path);
            boolean isBtrfs = isBtrfs(absolute(path));
            if (path.length > 0
                    && !(isBtrfs && stat.inode() == BtrfsIoctls.SUBVOLUME_ROOT_INODE)
                    && !mounts.isMountPoint(absolute(path))) {
                return;
            }
            view.mapToLive(path, "no source is on it");
            byte[] source = sourceByDevice.get(stat.device());
            if (source == null && (spec.rules().oneFileSystem() || !sources.includes(path))) {
                return;
            }
            try {
                if (isBtrfs) {
                    mapSubvolume(path, stat);
                } else {
                    mapLogicalVolume(path, stat);
                }
            } catch (IOException e) {
                String reason = e instanceof Posix.Failure failure ? failure.reason() : ErrorText.of(e);
                if (source != null && (sources.leadsToInclude(path) || path.length == 0)) {
                    if (isRequired) {
                        throw noSnapshotError(source, reason);
                    }
                    monitor.info(source, "is read without a snapshot: " + reason);
                }
                view.mapToLive(path, reason);
            }
            if (isBtrfs && examinedCount < MAX_SUBVOLUMES) {
                BtrfsIoctls.nestedSubvolumes(folder, MAX_SUBVOLUMES)
                        .forEach(below -> pendingPaths.add(PathBytes.join(path, below)));
            }
        } finally {
            Posix.close(folder);
        }
    }

    /** Redirects a path into the snapshot of its subvolume, whose root may be an ancestor. */
    private void mapSubvolume(byte[] path, FileScanner.Stat live) throws IOException {
        Path mount = mounts.mountPointOf(absolute(path));
        List<byte[]> steps = new ArrayList<>();
        for (Path at = absolute(path); at != null && at.startsWith(mount); at = at.getParent()) {
            int subvolume = Posix.openat(Posix.AT_FDCWD, PathBytes.of(at), Posix.O_DIRECTORY, 0);
            try {
                FileScanner.Stat top = Posix.fstat(subvolume, path);
                if (top.inode() == BtrfsIoctls.SUBVOLUME_ROOT_INODE && top.device() == live.device()) {
                    if (BtrfsIoctls.isReadOnly(subvolume)) {
                        view.mapToReadOnly(path, live);
                    } else {
                        mapToSnapshot(path, live, snapshotOf(subvolume, top, mount), steps.reversed());
                    }
                    return;
                }
            } finally {
                Posix.close(subvolume);
            }
            steps.add(at.getParent() == null ? ROOT_PATH : PathBytes.name(at));
        }
        throw new IOException(
                "only a part of its subvolume is mounted at %s. Name its path in a mount of the whole subvolume"
                        .formatted(mount));
    }

    private void mapLogicalVolume(byte[] path, FileScanner.Stat live) throws IOException {
        MountTable.Mount mount = mounts.mountOf(absolute(path)).orElseThrow();
        Integer snapshot = snapshotFdByDevice.get(live.device());
        if (snapshot == null) {
            snapshot = volumes.open(mount, monitor);
            snapshotFdByDevice.put(live.device(), snapshot);
        }
        byte[] within = PathBytes.of(mount.inFileSystem(absolute(path)));
        mapToSnapshot(path, live, snapshot, List.of(Arrays.copyOfRange(within, 1, within.length)));
    }

    private int snapshotOf(int subvolume, FileScanner.Stat top, Path mount) throws IOException {
        Integer snapshot = snapshotFdByDevice.get(top.device());
        if (snapshot == null) {
            snapshot = snapshots.take(spec.job(), subvolume, mount);
            snapshotFdByDevice.put(top.device(), snapshot);
        }
        return snapshot;
    }

    private void mapToSnapshot(byte[] path, FileScanner.Stat live, int snapshot, List<byte[]> steps)
            throws IOException {
        try (FolderHandles folders = new FolderHandles(snapshot)) {
            int found = folders.open(steps.stream().reduce(ROOT_PATH, PathBytes::join));
            if (Posix.fstat(found, path).inode() != live.inode()) {
                throw new IOException("it was moved while the snapshot was taken. Run the job again");
            }
            view.mapToSnapshot(path, live, Posix.openat(found, new byte[] {'.'}, Posix.O_DIRECTORY, 0));
        }
    }

    private Path absolute(byte[] path) {
        return base.resolve(PathBytes.relative(path));
    }

    private boolean isBtrfs(Path path) {
        return mounts.typeOf(path).equals("btrfs");
    }

    private boolean canSnapshot(Path path) {
        return canSnapshot(mounts, path);
    }

    private static boolean canSnapshot(MountTable mounts, Path path) {
        return mounts.typeOf(path).equals("btrfs")
                || mounts.mountOf(path)
                        .filter(mount -> mount.type().matches("ext[234]|xfs"))
                        .filter(mount -> LvmSnapshots.isLogicalVolume(mount.device()))
                        .isPresent();
    }

    private String noSnapshotReason(Path path) {
        return canSnapshot(path)
                ? "it cannot be opened"
                : "it is on %s, and this agent takes snapshots only of btrfs, and of ext4 and XFS directly on LVM"
                        .formatted(mounts.typeOf(path));
    }

    private IOException noSnapshotError(byte[] source, String reason) {
        return !isRequired
                ? new IOException(absolute(source) + ": " + reason)
                : new JobFailed("No snapshot can be taken of %s, so nothing was backed up: %s"
                        .formatted(absolute(source), reason));
    }
}
