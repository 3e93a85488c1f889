package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * A point-in-time view of a source, assembled from snapshots. Thread-safe.
 *
 * <p>A snapshot holds one subvolume or logical volume. Where another subvolume is nested, or a file system is mounted, it has a folder
 * without that content. At such a <em>joint</em> the reader is redirected into another snapshot, or else into the live tree. All
 * paths are those below the source, so neither the piece nor the job's log shows where the snapshots are.
 */
final class SnapshotView implements AutoCloseable {
    /** A view without snapshots, which reads the live tree. */
    static final SnapshotView NONE = new SnapshotView(-1, new byte[0], () -> {}, false);

    private static final byte[] ROOT_PATH = {};
    private static final byte[] DOT = {'.'};
    private static final int OPEN_FOLDER_FLAGS = Posix.O_DIRECTORY | Posix.O_NOFOLLOW;

    private final int liveFd;
    private final byte[] singleFileName;
    private final Check check;
    private final boolean isRequired;
    private final Map<ByteBuffer, Joint> jointsByPath = new ConcurrentHashMap<>();

    /** Maps each snapshot's device number to that of its live subvolume. */
    private final Map<Long, Long> liveDeviceBySnapshot = new ConcurrentHashMap<>();

    private final Set<Long> readOnlyDevices = ConcurrentHashMap.newKeySet();

    /** Throws if a snapshot has become invalid. */
    interface Check {
        void requireIntact() throws IOException;
    }

    private sealed interface Joint {}

    /**
     * A joint that continues in a snapshot.
     *
     * @param folder an open descriptor
     * @param mounted whether the live folder is a mount point
     */
    private record Held(int folder, boolean mounted) implements Joint {}

    /** A joint that continues in the live tree. */
    private record Live(String reason) implements Joint {}

    /**
     * @param liveFd the open source folder, or the parent of a single-file source; closed with this view
     * @param singleFileName the name of a single-file source; otherwise empty
     * @param isRequired whether what is read live merits a warning
     */
    SnapshotView(int liveFd, byte[] singleFileName, Check check, boolean isRequired) {
        this.isRequired = isRequired;
        this.check = check;
        this.liveFd = liveFd;
        this.singleFileName = singleFileName;
    }

    /** Redirects a path to an open snapshot folder, which is closed with this view. */
    void mapToSnapshot(byte[] path, FileScanner.Stat liveFolder, int folder) throws Posix.Failure {
        jointsByPath.put(ByteBuffer.wrap(path), new Held(folder, liveFolder.mountRoot()));
        liveDeviceBySnapshot.put(Posix.fstat(folder, path).device(), liveFolder.device());
    }

    /** Redirects a path to the live tree, recording why it has no snapshot. */
    void mapToLive(byte[] path, String reason) {
        jointsByPath.put(ByteBuffer.wrap(path), new Live(reason));
    }

    /** Redirects a path to a live subvolume that is read-only and so needs no snapshot. */
    void mapToReadOnly(byte[] path, FileScanner.Stat liveFolder) {
        mapToLive(path, "");
        readOnlyDevices.add(liveFolder.device());
    }

    /** Whether this live device is read from a snapshot or is read-only. */
    boolean isFrozen(long device) {
        return liveDeviceBySnapshot.containsValue(device) || readOnlyDevices.contains(device);
    }

    boolean isSnapshot(FileScanner.Stat stat) {
        return liveDeviceBySnapshot.containsKey(stat.device());
    }

    /** Fails if what was read may be incomplete, because a snapshot has overflowed. */
    void requireIntact() throws IOException {
        check.requireIntact();
    }

    boolean isIntact() {
        try {
            requireIntact();
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /** The path by which a reader opens the source. */
    byte[] pathOf(Path source) {
        return jointsByPath.get(ByteBuffer.wrap(ROOT_PATH)) instanceof Held held
                ? Posix.procPath(held.folder(), singleFileName)
                : PathBytes.of(source);
    }

    /** Opens {@link #pathOf} the source, or the folder that it is in. */
    int open(byte[] folder, int flags) throws Posix.Failure {
        return jointsByPath.get(ByteBuffer.wrap(ROOT_PATH)) instanceof Held
                ? Posix.openat(Posix.AT_FDCWD, folder, flags, 0)
                : SymlinkPolicy.openReal(folder, flags);
    }

    /** Whether this path is redirected to a snapshot or to the live tree. */
    boolean isJoint(byte[] path) {
        return !jointsByPath.isEmpty() && jointsByPath.containsKey(ByteBuffer.wrap(path));
    }

    /**
     * Opens a folder in its open parent; the caller closes it.
     *
     * @param path begins with the folder's path, which has {@code length} bytes
     */
    int open(int parent, byte[] name, byte[] path, int length) throws Posix.Failure {
        return switch (jointsByPath.isEmpty() ? null : jointsByPath.get(ByteBuffer.wrap(path, 0, length))) {
            case null -> Posix.openat(parent, name, OPEN_FOLDER_FLAGS, 0);
            case Held held -> Posix.openat(held.folder(), DOT, OPEN_FOLDER_FLAGS, 0);
            case Live _ -> openLive(Arrays.copyOf(path, length));
        };
    }

    /** Opens a folder of the live tree without following symlinks; the caller closes it. */
    int openLive(byte[] path) throws Posix.Failure {
        try (FolderHandles folders = new FolderHandles(liveFd)) {
            return Posix.openat(folders.open(RestoreFolderManager.parent(path)), name(path), OPEN_FOLDER_FLAGS, 0);
        }
    }

    /** Does not follow symlinks. */
    FileScanner.Stat statLive(byte[] path) throws Posix.Failure {
        try (FolderHandles folders = new FolderHandles(liveFd)) {
            return Posix.stat(folders.open(RestoreFolderManager.parent(path)), name(path));
        }
    }

    private static byte[] name(byte[] path) {
        return path.length == 0 ? DOT : RestoreFolderManager.fileName(path);
    }

    /**
     * Returns a path's status in this view, following any joint.
     *
     * @param found the status of the entry as its parent folder lists it
     */
    FileScanner.Stat stat(byte[] path, FileScanner.Stat parent, FileScanner.Stat found) throws IOException {
        if (jointsByPath.isEmpty()) {
            return found;
        }
        boolean inSnapshot = isSnapshot(parent);
        if (inSnapshot && found.inode() == BtrfsIoctls.STUB_INODE && !isJoint(path)) {
            mapToLive(path, "the agent did not find this subvolume when it took the snapshots");
        }
        try {
            return switch (jointsByPath.get(ByteBuffer.wrap(path))) {
                case null -> found;
                case Held held -> Posix.fstat(held.folder(), path).withMountRoot(held.mounted());
                case Live _ when !inSnapshot -> found;
                case Live _ when (found.mode() & Posix.S_IFMT) == Posix.S_IFDIR -> statLive(path);
                case Live _ ->
                    throw new FileSystemException(
                            PathBytes.text(path), null, "a file is mounted here, which no snapshot holds");
            };
        } catch (Posix.Failure e) {
            throw FileScanner.toJdkException(e, path);
        }
    }

    /** Warns when the reader enters a non-empty, writable file system or subvolume that has no snapshot. */
    void warnIfLive(FolderInProgress folder, byte[] path, boolean isSystem, JobMonitor monitor) {
        long device = folder.stat.device();
        if (this == NONE
                || isFrozen(folder)
                || (!isRequired && !isJoint(path))
                || folder.parent != null && folder.parent.stat.device() == device) {
            return;
        }
        // Boot partitions are rarely on LVM, and change only in an upgrade.
        boolean isExpected = !isRequired || (isSystem && PathBytes.text(path).matches("boot(/efi)?|efi"));
        BiConsumer<byte[], String> report = isExpected ? monitor::info : monitor::warning;
        report.accept(
                path,
                "is read as it is now, without a snapshot: "
                        + (jointsByPath.get(ByteBuffer.wrap(path)) instanceof Live(String reason)
                                ? reason
                                : "the agent did not find it when it took the snapshots"));
    }

    /** Whether a folder is read from a snapshot, or cannot change. */
    boolean isFrozen(FolderInProgress folder) {
        return liveDeviceBySnapshot.containsKey(folder.stat.device()) || readOnlyDevices.contains(folder.stat.device());
    }

    @Override
    public void close() {
        for (Joint joint : jointsByPath.values()) {
            if (joint instanceof Held held) {
                Posix.close(held.folder());
            }
        }
        Posix.close(liveFd);
    }
}
