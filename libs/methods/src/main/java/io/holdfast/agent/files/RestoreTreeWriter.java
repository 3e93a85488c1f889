package io.holdfast.agent.files;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Walks the manifest of a piece from the top, and builds its tree in a restore's target. The walk makes folders and
 * special files itself, gives plain files to a {@link RestoreWriteQueue}, and hard links to {@link HardLinkRestorer}. Folders get
 * their attributes last, deepest first. Used once, by one thread.
 */
final class RestoreTreeWriter {
    private static final byte[] EMPTY_PATH = {};

    private final SharedRestoreContext context;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final OwnerMapper ownerMapper;
    private final ContentComparer comparer;
    private final OverwriteCheck.Comparison comparison;
    private final @Nullable TargetSync sync;
    private final AttributeWriter attributeWriter;
    private final FileFlagWriter flagWriter;
    private final ChunkFetcher.SharedDecoders decoders;
    private final EarlyWriteback writeback = new EarlyWriteback();
    private final RestoreWriteQueue queue;
    private final HardLinkRestorer links;
    private final PieceReader piece;
    private final int targetFd;
    private final RestoreFolderManager folders;
    private final IncludeFilter include;
    private final HardLinkIndex firstNames = new HardLinkIndex();
    private final SourceAncestorPaths ancestorPaths;

    /** Whether the target folder keeps its own attributes. */
    private final boolean keepRootAttributes;

    /** Whether existing folders keep their attributes. */
    private final boolean keepFolderAttributes;

    private final List<CreatedFolder> completedFolders = new ArrayList<>();
    private PrivilegedFileCounts privileged = PrivilegedFileCounts.NONE;
    private long pendingKilobytes;
    private long completeKilobytes;

    /**
     * A folder in the target.
     *
     * @param stat its status when created or found, to detect replacement
     * @param existed whether it existed before the restore
     */
    private record CreatedFolder(TreePath treePath, ManifestEntry entry, FileScanner.Stat stat, boolean existed) {
        int kilobytes() {
            return RestoreJob.heapKilobytes(entry);
        }

        byte[] path() {
            return treePath.bytes();
        }
    }

    /** A folder being restored, with its current batch of subfolders. */
    private static final class Level {
        private final CreatedFolder folder;
        private final List<CreatedFolder> subfolders = new ArrayList<>();
        private int nextSubfolder;

        /** The entries to read after {@link #subfolders} are done; null if there are none. */
        private ManifestReader.@Nullable EntryIterator remaining;

        /** The heap use of the subfolders and remaining entries. */
        private long kilobytes;

        Level(CreatedFolder folder) {
            this.folder = folder;
        }
    }

    /**
     * @param targetFd closed by the caller
     * @param blank whether the target may take the restored folder's attributes: it is new, or it is empty and an overwrite
     *     mode is set
     */
    RestoreTreeWriter(
            SharedRestoreContext context,
            FrameSource storage,
            PieceReader piece,
            int targetFd,
            boolean blank,
            IncludeFilter include,
            @Nullable TargetSync sync) {
        this.context = context;
        this.spec = context.spec();
        this.monitor = context.monitor();
        this.ownerMapper = new OwnerMapper(spec.numericOwners(), monitor);
        this.attributeWriter = new AttributeWriter(monitor, ownerMapper, spec.unprivileged());
        this.flagWriter = new FileFlagWriter(context);
        this.decoders = new ChunkFetcher.SharedDecoders(spec.workers());
        this.queue = new RestoreWriteQueue(
                context,
                () -> RestoreWriteQueue.writerCount(spec.workers(), storage.readsToFillLink()),
                () -> new FileContentWriter(
                        context,
                        new ChunkFetcher(storage, decoders),
                        bytes -> writeback.recordWrite(targetFd, bytes),
                        targetFd,
                        attributeWriter,
                        flagWriter));
        this.ancestorPaths = SourceAncestorPaths.of(piece.header().record(), spec);
        this.links = new HardLinkRestorer(context, targetFd, firstNames, ancestorPaths);
        this.keepFolderAttributes = spec.overwrite() == Overwrite.NEVER || spec.overwrite() == Overwrite.OLDER;
        this.keepRootAttributes = !blank
                && (keepFolderAttributes
                        || (!spec.from().isEmpty() && (sync == null || !sync.removes()))
                        || (include.isBounded() && spec.overwrite() != Overwrite.REFUSE));
        this.include = include;
        this.comparer = new ContentComparer(piece.header(), monitor);
        this.comparison = OverwriteCheck.Comparison.of(comparer, sync, ownerMapper);
        this.sync = sync;
        this.piece = piece;
        this.targetFd = targetFd;
        this.folders = new RestoreFolderManager(targetFd, context::temporaryName);
    }

    /**
     * Restores the included parts of {@code top} into the target.
     *
     * @return the counts of privileged files
     */
    PrivilegedFileCounts run(ManifestEntry top) throws IOException {
        queue.startWorkers();
        try (folders;
                decoders;
                writeback;
                comparer) {
            try {
                if (top.type() == ManifestEntry.Type.DIRECTORY) {
                    FileScanner.Stat stat = Posix.fstat(targetFd, EMPTY_PATH);
                    restoreTree(new CreatedFolder(TreePath.ROOT, top, stat, true));
                } else {
                    restoreSingleFile(top);
                }
                queue.flush();
                include.reportNotFound(monitor);
            } catch (UncheckedIOException e) {
                context.fail(Objects.requireNonNull(e.getCause()));
            } catch (IOException | RuntimeException e) {
                context.fail(e);
            }
            finalizeCompleted();
            flagWriter.applyDeferred(folders, true);
        }
        return privileged;
    }

    /**
     * Finalizes and releases the completed folders. Stops the workers first: no file may be in progress, and their staging
     * folders change folder times.
     */
    private void finalizeCompleted() throws IOException {
        queue.stopWorkers();
        links.createPendingLinks(folders);
        folders.close();
        finishFolders();
    }

    private void restoreSingleFile(ManifestEntry top) throws IOException {
        byte[] path = RestoreJob.singleFileName(piece);
        if (spec.overwrite() != Overwrite.REFUSE) {
            removePartialFiles(EMPTY_PATH);
        }
        if (include.includes(path)) {
            restoreNonFolder(TreePath.ROOT.child(path), top);
        }
    }

    /** Walks depth first, with a folder's files before its subfolders unless there are very many of those. */
    private void restoreTree(CreatedFolder top) throws IOException {
        piece.expectWalk(top.entry());
        Deque<Level> levels = new ArrayDeque<>();
        levels.push(advance(new Level(top)));
        while (!levels.isEmpty()) {
            context.checkRunning();
            Level level = levels.element();
            if (level.nextSubfolder < level.subfolders.size()) {
                CreatedFolder next = level.subfolders.get(level.nextSubfolder++);
                levels.push(advance(new Level(next)));
                continue;
            }
            pendingKilobytes -= level.kilobytes;
            if (level.remaining != null) {
                advance(level);
                continue;
            }
            levels.pop();
            if (!levels.isEmpty() || include.includesEverything()) {
                completedFolders.add(level.folder);
                completeKilobytes += level.folder.kilobytes();
            }
            finalizeIfNeeded();
        }
    }

    private void finalizeIfNeeded() throws IOException {
        if (completeKilobytes + links.pendingCount() + flagWriter.deferredKilobytes()
                >= RestoreJob.FINALIZE_THRESHOLD_KB) {
            completeKilobytes = 0;
            queue.flush();
            finalizeCompleted();
            flagWriter.applyDeferred(folders, false);
            queue.startWorkers();
        }
    }

    /** Queues a folder's next files and creates its next batch of subfolders. */
    private Level advance(Level level) throws IOException {
        CreatedFolder folder = level.folder;
        byte[] path = folder.path();
        ManifestReader.EntryIterator entries = level.remaining;
        level.remaining = null;
        level.subfolders.clear();
        level.nextSubfolder = 0;
        level.kilobytes = 0;
        try {
            boolean isShared = folder.existed() && spec.overwrite() != Overwrite.REFUSE;
            if (entries == null) {
                if (isShared) {
                    removePartialFiles(path);
                }
                entries = piece.iterator(folder.entry());
            }
            while (entries.hasNext()) {
                if (level.kilobytes >= RestoreJob.SUBFOLDER_BATCH_KB) {
                    level.remaining = entries;
                    addHeapUse(level, entries.memory() >> 10);
                    break;
                }
                ManifestEntry entry = entries.next();
                context.checkRunning();
                monitor.entry(entry);
                byte[] name = PathBytes.join(path, entry.name());
                if (!RestoreJob.isAllowedName(entry.name(), spec)) {
                    monitor.error(name, "refused: this is not the name of a file");
                    continue;
                }
                boolean wanted = include.includes(name);
                TreePath treePath = folder.treePath().child(entry.name());
                if (entry.type() == ManifestEntry.Type.DIRECTORY) {
                    CreatedFolder made = wanted || include.leadsToInclude(name) ? makeFolder(treePath, entry) : null;
                    if (made != null) {
                        level.subfolders.add(made);
                        addHeapUse(level, made.kilobytes());
                    }
                } else if (wanted) {
                    Optional<String> refusal = ancestorPaths.refusal(name, entry);
                    if (refusal.isPresent()) {
                        monitor.error(name, "refused: " + refusal.get());
                        continue;
                    }
                    if (spec.foreign() && isShared && Arrays.equals(entry.name(), FileScanner.CACHE_TAG)) {
                        monitor.warning(
                                name,
                                "makes backups with --exclude-caches leave out all of this folder, also what was in it before. Remove it if that is wrong");
                    }
                    restoreNonFolder(treePath, entry);
                    finalizeIfNeeded(); // one folder may hold millions of hard links
                }
            }
        } catch (UncheckedIOException e) {
            reportDamagedFolder(path, Objects.requireNonNull(e.getCause()));
        } catch (IOException e) {
            reportDamagedFolder(path, e);
        }
        return level;
    }

    private void addHeapUse(Level level, long kilobytes) {
        level.kilobytes += kilobytes;
        pendingKilobytes += kilobytes;
    }

    private void removePartialFiles(byte[] path) {
        try {
            PartialFileCleanup.removeStale(folders.open(path), path);
        } catch (Posix.Failure e) {
            // The folder was moved; each of its entries will report the error.
        }
    }

    private void reportDamagedFolder(byte[] path, IOException e) throws IOException {
        String damage = PieceReader.damage(e);
        if (damage == null) {
            throw e;
        }
        monitor.error(path, "the list of this folder is damaged, rest skipped: " + damage);
    }

    private @Nullable CreatedFolder makeFolder(TreePath treePath, ManifestEntry entry) throws IOException {
        byte[] path = treePath.bytes();
        if (treePath.depth() > RestoreJob.MAX_DEPTH || pendingKilobytes >= RestoreJob.MAX_PENDING_FOLDERS_KB) {
            String why = treePath.depth() > RestoreJob.MAX_DEPTH
                    ? "it is more than " + RestoreJob.MAX_DEPTH + " folders deep"
                    : "folders that wait to be filled take more than %s kB of memory; restore it by its path"
                            .formatted(RestoreJob.MAX_PENDING_FOLDERS_KB);
            monitor.error(path, "folder not restored, nor its contents: " + why);
            return null;
        }
        context.pendingFsyncs().add(treePath, entry);
        try {
            if (sync != null && !sync.prepare(folders, treePath, entry)) {
                return null;
            }
            CreatedFolder folder = spec.overwrite() == Overwrite.REFUSE ? null : existingFolder(treePath, path, entry);
            return folder == null ? newFolder(treePath, path, entry) : folder;
        } catch (Posix.Failure e) {
            monitor.error(path, "folder not restored, nor its contents: " + e.getMessage());
            return null;
        }
    }

    private @Nullable CreatedFolder existingFolder(TreePath treePath, byte[] path, ManifestEntry entry)
            throws Posix.Failure {
        try {
            return new CreatedFolder(treePath, entry, Posix.fstat(folders.open(path), path), true);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return null;
            }
            throw e;
        }
    }

    private CreatedFolder newFolder(TreePath treePath, byte[] path, ManifestEntry entry) throws Posix.Failure {
        RestoreFolderManager.Place place = folders.stage(path, false);
        Posix.mkdirat(place.folder(), place.name(), 0700);
        try {
            FileScanner.Stat stat = Posix.stat(place.folder(), place.name());
            folders.publish(place, path, false, true);
            return new CreatedFolder(treePath, entry, stat, false);
        } catch (Posix.Failure e) {
            RestoreFolderManager.discard(place, true);
            throw e;
        }
    }

    private void restoreNonFolder(TreePath treePath, ManifestEntry entry) throws IOException {
        if (entry.type() == ManifestEntry.Type.SOCKET) {
            // Sockets are not restored, so they must not become hard link targets.
            return;
        }
        // Sync kept files, too: a killed restore may have just written them.
        context.pendingFsyncs().add(treePath, entry);
        try {
            if (sync != null && spec.overwrite() == Overwrite.CHANGED && sync.isCurrent(folders, treePath, entry)) {
                monitor.countUnchanged();
                return;
            }
            if (sync != null && !sync.prepare(folders, treePath, entry)) {
                return;
            }
            if (spec.overwrite() != Overwrite.REFUSE
                    && OverwriteCheck.shouldKeep(
                            spec.overwrite(), entry, treePath, folders, firstNames, ownerMapper, comparison)) {
                monitor.countUnchanged();
                return;
            }
            if (sync != null && !sync.mayWrite(folders, treePath)) {
                context.markFailed(entry);
                return;
            }
        } catch (Posix.Failure e) {
            context.markFailed(entry);
            monitor.error(treePath.bytes(), "not restored: " + e.getMessage());
            return;
        }
        if (links.tryQueue(treePath, entry)) {
            return;
        }
        privileged = privileged.plus(entry);
        if (entry.type() == ManifestEntry.Type.FILE) {
            queue.add(new FileToRestore(treePath, entry));
        } else {
            restoreSpecialFile(treePath.bytes(), entry);
        }
    }

    private void restoreSpecialFile(byte[] path, ManifestEntry entry) {
        boolean device =
                entry.type() == ManifestEntry.Type.CHARACTER_DEVICE || entry.type() == ManifestEntry.Type.BLOCK_DEVICE;
        if (device && spec.unprivileged()) {
            context.markFailed(entry);
            monitor.info(path, "device not restored: it could open a disk of this machine");
            return;
        }
        try {
            RestoreFolderManager.Place place = folders.stage(path, true);
            createSpecialFile(place, entry);
            try {
                int fd = Posix.openat(place.folder(), place.name(), Posix.O_PATH | Posix.O_NOFOLLOW, 0);
                try {
                    attributeWriter.apply(fd, path, entry, false);
                } finally {
                    Posix.close(fd);
                }
                folders.publish(place, path, spec.overwrite().replaces(), false);
            } catch (Posix.Failure e) {
                RestoreFolderManager.discard(place, false);
                throw e;
            }
            monitor.countFile();
        } catch (Posix.Failure e) {
            context.markFailed(entry);
            if (device && e.errno() == Posix.EPERM) {
                monitor.warning(path, "device not restored, it needs root: " + e.getMessage());
            } else {
                monitor.error(path, "not restored: " + e.getMessage());
            }
        }
    }

    private void createSpecialFile(RestoreFolderManager.Place place, ManifestEntry entry) throws Posix.Failure {
        int folder = place.folder();
        byte[] name = place.name();
        switch (entry.type()) {
            case SYMLINK -> Posix.symlinkat(entry.linkTarget(), folder, name);
            case FIFO -> Posix.mknodat(folder, name, Posix.S_IFIFO | 0600, 0);
            case CHARACTER_DEVICE -> Posix.mknodat(folder, name, Posix.S_IFCHR | 0600, entry.device());
            case BLOCK_DEVICE -> Posix.mknodat(folder, name, Posix.S_IFBLK | 0600, entry.device());
            case SOCKET, FILE, DIRECTORY -> throw new IllegalArgumentException("" + entry);
        }
    }

    private void finishFolders() {
        for (CreatedFolder folder : completedFolders) {
            byte[] path = folder.path();
            try {
                int fd = folders.open(path);
                boolean stays = path.length == 0
                        ? keepRootAttributes
                        : folder.existed() && (keepFolderAttributes || !include.includes(path));
                if (!stays && context.verifySameFile(path, folder.stat(), Posix.fstat(fd, path))) {
                    attributeWriter.apply(fd, path, folder.entry(), folder.existed());
                    // Ancestors of the sources must not become immutable, since other restores may
                    // write there.
                    if (!spec.foreign() || include.isInBounds(path)) {
                        flagWriter.applyImmediate(fd, path, folder.entry());
                        flagWriter.defer(folder.treePath(), folder.entry(), folder.stat());
                    } else if (folder.entry().attributes().flags() != 0) {
                        monitor.info(path, "flags not restored: it is above another machine's sources");
                    }
                }
            } catch (Posix.Failure e) {
                monitor.error(path, "attributes not restored: " + e.getMessage());
            }
        }
        completedFolders.clear();
    }
}
