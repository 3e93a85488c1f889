package io.holdfast.agent.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Walks a restore's target beside the backup, and finds what only the target has. Follows no symlink. Nothing counts as extra
 * that is outside the {@link BackupScope} or the chosen paths, beyond a mount point, or Holdfast's own. Not thread-safe.
 */
final class TargetWalk implements AutoCloseable {
    private static final int MAX_DEPTH = 256;
    private static final int SORT_MEMORY_BYTES = 1 << 20;

    private final PieceReader piece;
    private final RestoreRoot root;
    private final BackupScope scope;
    private final FolderHandles folders;
    private final Path scratchFolder;
    private final JobMonitor monitor;
    private final List<FileScanner.Stat> agentFolders = new ArrayList<>();

    /** Receives what the target has. Paths are relative to it. */
    interface Visitor {
        /** The backup has this name too, and neither has a folder there. */
        default void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {}

        /**
         * The backup lacks this. A folder comes after its contents, and only if all of them are extra.
         *
         * @param parentFd the open folder that contains it
         */
        void extra(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException;

        /** The backup lacks this, but it must stay. */
        default void kept(byte[] path, String reason) {}

        /** An open folder has a killed restore's temporary file. */
        default void leftoverIn(int folderFd, byte[] folder) throws IOException {}

        /** This would be extra, were it not beyond a mount point. */
        default void beyondMountPoint(byte[] path) {}

        /** A folder of the target lacks this entry of the backup, whose name is unchecked and may not be chosen. */
        default void missing(TreePath folder, ManifestEntry entry) {}
    }

    /** What it means in a folder that the backup lacks a name. */
    private enum Reach {
        EXTRA,
        BEYOND_MOUNT_POINT,
        NOTHING
    }

    /** @param home the agent's folder for data, whose folder {@code cache} takes scratch files */
    TargetWalk(PieceReader piece, RestoreRoot root, int targetFd, Path home, JobMonitor monitor) throws IOException {
        this.piece = piece;
        this.root = root;
        this.scope = new BackupScope(piece.notes(), root.path());
        this.folders = new FolderHandles(targetFd);
        this.scratchFolder = Files.createDirectories(home.resolve("cache"));
        this.monitor = monitor;
        Path real = home.toRealPath();
        agentFolders.add(Posix.stat(Posix.AT_FDCWD, PathBytes.of(real)));
        if (Files.exists(real.resolveSibling("agent.json"))) {
            agentFolders.add(Posix.stat(Posix.AT_FDCWD, PathBytes.of(real.resolveSibling(""))));
        }
    }

    BackupScope scope() {
        return scope;
    }

    boolean isAgentFolder(FileScanner.Stat stat) {
        return agentFolders.stream().anyMatch(stat::isSameFile);
    }

    /** Visits the whole target. */
    void run(Visitor visitor) throws IOException {
        run(visitor, Reach.EXTRA);
    }

    /** Visits only the paths that the backup has. */
    void runOverStored(Visitor visitor) throws IOException {
        run(visitor, Reach.NOTHING);
    }

    private void run(Visitor visitor, Reach reach) throws IOException {
        ManifestEntry top = root.top();
        try {
            if (top.type() == ManifestEntry.Type.DIRECTORY) {
                piece.expectWalk(top);
                var _ = visitContents(TreePath.ROOT, top, reach, visitor);
            } else {
                var _ = visit(TreePath.ROOT.child(RestoreJob.singleFileName(piece)), top, reach, visitor);
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Visits one path, and what is below it, as one that the backup lacks. Returns whether all of it is extra. */
    boolean runAt(TreePath path, Visitor visitor) throws IOException {
        return visit(path, null, Reach.EXTRA, visitor);
    }

    /** Returns what keeps a path from being renamed, such as a mount point or a store, even within an excluded folder. */
    Optional<byte[]> findImmovable(TreePath at) throws IOException {
        monitor.checkCancelled();
        byte[] path = at.bytes();
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        if (stat == null) {
            return Optional.empty();
        }
        if (!root.include().includes(path)
                || at.depth() > MAX_DEPTH
                || isAgentFolder(stat)
                || isMountPoint(path, stat)) {
            return Optional.of(path);
        }
        if (stat.type() != ManifestEntry.Type.DIRECTORY) {
            return Optional.empty();
        }
        if (ChunkStoreExclusion.isStore(folders, path)) {
            return Optional.of(path);
        }
        try (ExternalSorter names = new ExternalSorter(scratchFolder, SORT_MEMORY_BYTES)) {
            Posix.forEachName(folders.open(path), path, name -> {
                names.add(name);
                return true;
            });
            for (Iterator<byte[]> each = names.sorted(); each.hasNext(); ) {
                Optional<byte[]> found = findImmovable(at.child(each.next()));
                if (found.isPresent()) {
                    return found;
                }
            }
            return Optional.empty();
        }
    }

    /** @return whether everything in the folder is extra */
    private boolean visitContents(TreePath folder, @Nullable ManifestEntry stored, Reach reach, Visitor visitor)
            throws IOException {
        byte[] path = folder.bytes();
        try (ExternalSorter names = new ExternalSorter(scratchFolder, SORT_MEMORY_BYTES)) {
            boolean[] hasMarker = {false};
            Posix.forEachName(folders.open(path), path, name -> {
                hasMarker[0] |= ChunkStoreExclusion.isMarker(name);
                names.add(name);
                return true;
            });
            boolean isExempt = (hasMarker[0] && ChunkStoreExclusion.isStore(folders, path))
                    || scope.isExcludedCache(folders.open(path));
            if (isExempt && reach == Reach.EXTRA) {
                visitor.kept(path, "it is a cache or a Holdfast store");
            }
            PeekingIterator<ManifestEntry> entries =
                    Iterators.peekingIterator(stored == null ? Collections.emptyIterator() : piece.iterator(stored));
            boolean isAllExtra = true;
            for (Iterator<byte[]> each = names.sorted(); each.hasNext(); ) {
                byte[] name = each.next();
                while (entries.hasNext()
                        && Arrays.compareUnsigned(entries.peek().name(), name) < 0) {
                    visitor.missing(folder, entries.next());
                }
                boolean isStored =
                        entries.hasNext() && Arrays.equals(entries.peek().name(), name);
                isAllExtra &= visit(
                        folder.child(name),
                        isStored ? entries.next() : null,
                        isExempt ? Reach.NOTHING : reach,
                        visitor);
            }
            entries.forEachRemaining(entry -> visitor.missing(folder, entry));
            return isAllExtra;
        }
    }

    /** @return whether the path is extra */
    private boolean visit(TreePath at, @Nullable ManifestEntry entry, Reach reach, Visitor visitor) throws IOException {
        monitor.checkCancelled();
        byte[] path = at.bytes();
        boolean isChosen = root.include().includes(path);
        if (!isChosen && !root.include().leadsToInclude(path)) {
            return false;
        }
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        if (stat == null || isAgentFolder(stat)) {
            return stat == null;
        }
        if (PartialFileCleanup.isTemporaryName(at.name())) {
            boolean isStale = PartialFileCleanup.isStale(stat);
            if (isStale) {
                byte[] parent = RestoreFolderManager.parent(path);
                visitor.leftoverIn(folders.open(parent), parent);
            }
            return isStale;
        }
        boolean isFolder = stat.type() == ManifestEntry.Type.DIRECTORY;
        if (isFolder && at.depth() > MAX_DEPTH) {
            monitor.warning(path, "not compared with the backup: it is more than " + MAX_DEPTH + " folders deep");
            return false;
        }
        if (entry != null && isFolder == (entry.type() == ManifestEntry.Type.DIRECTORY)) {
            if (!isFolder) {
                visitor.inBoth(path, stat, entry);
                return false;
            }
            // A source or a chosen path is a starting point, even if it is a mount point.
            boolean isStart = !isChosen || root.include().isStart(path);
            boolean isBarrier = reach == Reach.EXTRA && !isStart && isMountPoint(path, stat);
            if (isBarrier) {
                visitor.kept(path, "it is a mount point, below which nothing is removed");
            }
            var _ = visitContents(at, entry, isBarrier ? Reach.BEYOND_MOUNT_POINT : reach, visitor);
            return false;
        }
        if (reach == Reach.NOTHING || !isChosen) {
            return false;
        }
        Optional<String> reason =
                isMountPoint(path, stat) ? Optional.of("it is a mount point") : scope.reasonToKeep(path, stat);
        if (reach == Reach.BEYOND_MOUNT_POINT) {
            if (reason.isEmpty() && !PathBytes.text(at.name()).equals("lost+found")) {
                visitor.beyondMountPoint(path);
            }
            return false;
        }
        reason.ifPresent(why -> visitor.kept(path, why));
        if (reason.isPresent() || (isFolder && !visitContents(at, null, Reach.EXTRA, visitor))) {
            return false;
        }
        visitor.extra(folders.open(RestoreFolderManager.parent(path)), path, stat);
        return true;
    }

    /** Only folders are compared by device: on overlayfs, files report the device of their layer. */
    private boolean isMountPoint(byte[] path, FileScanner.Stat stat) throws IOException {
        return stat.mountRoot()
                || (stat.type() == ManifestEntry.Type.DIRECTORY
                        && stat.device()
                                != Posix.fstat(folders.open(RestoreFolderManager.parent(path)), path)
                                        .device());
    }

    @Override
    public void close() {
        folders.close();
    }
}
