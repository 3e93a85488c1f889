package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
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
    private static final byte[] HERE = {};

    private final SharedRestoreContext state;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final OwnerMapper owners;
    private final ContentComparer content;
    private final AttributeWriter attributes;
    private final FileFlagWriter flags;
    private final ChunkFetcher.SharedDecoders decoders;
    private final EarlyWriteback writeback = new EarlyWriteback();
    private final RestoreWriteQueue queue;
    private final HardLinkRestorer links;
    private final PieceReader piece;
    private final int target;
    private final RestoreFolderManager folders;
    private final IncludeFilter include;
    private final HardLinkIndex firstNames = new HardLinkIndex();
    private final SourceAncestorPaths places;

    /** Whether the target folder keeps its own attributes. */
    private final boolean keepsTop;

    /** Whether existing folders keep their attributes. */
    private final boolean keepsFolders;

    private final List<Made> complete = new ArrayList<>();
    private PrivilegedFileCounts privileged = PrivilegedFileCounts.NONE;
    private long waiting;
    private long completeKilobytes;

    /**
     * A folder in the target.
     *
     * @param stat its status when created or found, to detect replacement
     * @param existed whether it existed before the restore
     */
    private record Made(TreePath at, ManifestEntry entry, FileScanner.Stat found, boolean existed) {
        int kilobytes() {
            return RestoreJob.kilobytes(entry);
        }

        byte[] path() {
            return at.bytes();
        }
    }

    /** A folder being restored, with its current batch of subfolders. */
    private static final class Level {
        private final Made folder;
        private final List<Made> below = new ArrayList<>();
        private int done;

        /** The entries to read after {@link #subfolders} are done; null if there are none. */
        private ManifestReader.@Nullable EntryIterator rest;

        /** The heap use of the subfolders and remaining entries. */
        private long kilobytes;

        Level(Made folder) {
            this.folder = folder;
        }
    }

    /**
     * @param targetFd closed by the caller
     * @param blank whether the target may take the restored folder's attributes: it is new, or it is empty and an overwrite
     *     mode is set
     */
    RestoreTreeWriter(
            SharedRestoreContext state,
            JobStorage storage,
            PieceReader piece,
            int target,
            boolean blank,
            IncludeFilter include) {
        this.state = state;
        this.spec = state.spec();
        this.monitor = state.monitor();
        this.owners = new OwnerMapper(spec.numericOwners(), monitor);
        this.attributes = new AttributeWriter(monitor, owners, spec.unprivileged());
        this.flags = new FileFlagWriter(state);
        this.decoders = new ChunkFetcher.SharedDecoders(spec.workers());
        this.queue =
                new RestoreWriteQueue(
                        state,
                        () -> Math.max(spec.workers(), storage.readsToFillLink()),
                        () ->
                                new FileContentWriter(
                                        state,
                                        new ChunkFetcher(storage, decoders),
                                        bytes -> writeback.wrote(target, bytes),
                                        target,
                                        attributes,
                                        flags));
        this.places = SourceAncestorPaths.of(piece.header().record(), spec);
        this.links = new HardLinkRestorer(state, target, firstNames, places);
        this.keepsFolders =
                spec.overwrite() == Overwrite.NEVER || spec.overwrite() == Overwrite.OLDER;
        this.keepsTop =
                !blank
                        && (keepsFolders
                                || !spec.from().isEmpty()
                                || (include.isBounded() && spec.overwrite() != Overwrite.REFUSE));
        this.include = include;
        this.content = new ContentComparer(piece.header(), monitor);
        this.piece = piece;
        this.target = target;
        this.folders = new RestoreFolderManager(target, state::temporaryName);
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
                content) {
            try {
                if (top.type() == ManifestEntry.Type.DIRECTORY) {
                    FileScanner.Stat found = Posix.fstat(target, HERE);
                    tree(new Made(TreePath.TOP, top, found, true));
                } else {
                    single(top);
                }
                queue.hand();
                include.tellWhatWasNotFound(monitor);
            } catch (UncheckedIOException e) {
                state.fail(Objects.requireNonNull(e.getCause()));
            } catch (IOException | RuntimeException e) {
                state.fail(e);
            }
            settle();
            flags.setLast(folders, true);
        }
        return privileged;
    }

    /**
     * Finalizes and releases the completed folders. Stops the workers first: no file may be in progress, and their staging
     * folders change folder times.
     */
    private void settle() throws IOException {
        queue.endWorkers();
        links.make(folders);
        folders.close();
        finishFolders();
    }

    private void single(ManifestEntry top) throws IOException {
        byte[] path = RestoreJob.nameOfSingle(piece);
        if (include.wants(path)) {
            other(TreePath.TOP.child(path), top);
        }
    }

    /** Walks depth first, with a folder's files before its subfolders unless there are very many of those. */
    private void tree(Made top) throws IOException {
        Deque<Level> levels = new ArrayDeque<>();
        levels.push(advance(new Level(top)));
        while (!levels.isEmpty()) {
            state.checkRunning();
            Level level = levels.element();
            if (level.done < level.below.size()) {
                piece.fetchAhead(
                        level.below.subList(level.done, level.below.size()).stream()
                                .map(Made::entry),
                        include.everything() || include.wants(level.folder.path()));
                Made next = level.below.get(level.done++);
                levels.push(advance(new Level(next)));
                continue;
            }
            waiting -= level.kilobytes;
            if (level.rest != null) {
                advance(level);
                continue;
            }
            levels.pop();
            if (!levels.isEmpty() || include.everything()) {
                complete.add(level.folder);
                completeKilobytes += level.folder.kilobytes();
            }
            settleWhatIsMuch();
        }
    }

    private void settleWhatIsMuch() throws IOException {
        if (completeKilobytes + links.waiting() + flags.waitingKilobytes()
                >= RestoreJob.SETTLE_AFTER) {
            completeKilobytes = 0;
            queue.hand();
            settle();
            flags.setLast(folders, false);
            queue.startWorkers();
        }
    }

    /** Queues a folder's next files and creates its next batch of subfolders. */
    private Level advance(Level level) throws IOException {
        Made folder = level.folder;
        byte[] path = folder.path();
        ManifestReader.EntryIterator entries = level.rest;
        level.rest = null;
        level.below.clear();
        level.done = 0;
        level.kilobytes = 0;
        try {
            boolean isShared = folder.existed() && spec.overwrite() != Overwrite.REFUSE;
            if (entries == null) {
                if (isShared) {
                    sweep(path);
                }
                entries = piece.iterator(folder.entry());
            }
            while (entries.hasNext()) {
                if (level.kilobytes >= RestoreJob.SUBFOLDERS_AT_ONCE) {
                    level.rest = entries;
                    hold(level, entries.memory() >> 10);
                    break;
                }
                ManifestEntry entry = entries.next();
                state.checkRunning();
                monitor.entry(entry);
                byte[] name = PathBytes.join(path, entry.name());
                if (!RestoreJob.admits(entry.name(), spec)) {
                    monitor.error(name, "refused: this is not the name of a file");
                    continue;
                }
                boolean wanted = include.wants(name);
                TreePath at = folder.at().child(entry.name());
                if (entry.type() == ManifestEntry.Type.DIRECTORY) {
                    Made made = wanted || include.leadsTo(name) ? makeFolder(at, entry) : null;
                    if (made != null) {
                        level.below.add(made);
                        hold(level, made.kilobytes());
                    }
                } else if (wanted) {
                    Optional<String> refusal = places.refusal(name, entry);
                    if (refusal.isPresent()) {
                        monitor.error(name, "refused: " + refusal.get());
                        continue;
                    }
                    if (spec.foreign()
                            && isShared
                            && Arrays.equals(entry.name(), FileScanner.CACHE_TAG)) {
                        monitor.warning(
                                name,
                                "makes backups with --exclude-caches leave out all of this folder, also what was in it before. Remove it if that is wrong");
                    }
                    other(at, entry);
                    settleWhatIsMuch(); // one folder may hold millions of hard links
                }
            }
        } catch (UncheckedIOException e) {
            damagedFolder(path, Objects.requireNonNull(e.getCause()));
        } catch (IOException e) {
            damagedFolder(path, e);
        }
        return level;
    }

    private void hold(Level level, long kilobytes) {
        level.kilobytes += kilobytes;
        waiting += kilobytes;
    }

    private void sweep(byte[] path) {
        try {
            PartialFileCleanup.remove(folders.open(path), path);
        } catch (Posix.Failure e) {
            // The folder was moved; each of its entries will report the error.
        }
    }

    private void damagedFolder(byte[] path, IOException e) throws IOException {
        String damage = PieceReader.damage(e);
        if (damage == null) {
            throw e;
        }
        monitor.error(path, "the list of this folder is damaged, rest skipped: " + damage);
    }

    private @Nullable Made makeFolder(TreePath at, ManifestEntry entry) {
        byte[] path = at.bytes();
        if (at.depth() > RestoreJob.MAX_DEPTH || waiting >= RestoreJob.MAX_WAITING) {
            String why =
                    at.depth() > RestoreJob.MAX_DEPTH
                            ? "it is more than " + RestoreJob.MAX_DEPTH + " folders deep"
                            : "folders that wait to be filled take more than "
                                    + RestoreJob.MAX_WAITING
                                    + " kB of memory; restore it by its path";
            monitor.error(path, "folder not restored, nor its contents: " + why);
            return null;
        }
        state.unsynced().add(at, entry);
        try {
            Made folder = spec.overwrite() == Overwrite.REFUSE ? null : existing(at, path, entry);
            return folder == null ? newFolder(at, path, entry) : folder;
        } catch (Posix.Failure e) {
            monitor.error(path, "folder not restored, nor its contents: " + e.getMessage());
            return null;
        }
    }

    private @Nullable Made existing(TreePath at, byte[] path, ManifestEntry entry)
            throws Posix.Failure {
        try {
            return new Made(at, entry, Posix.fstat(folders.open(path), path), true);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return null;
            }
            throw e;
        }
    }

    private Made newFolder(TreePath at, byte[] path, ManifestEntry entry) throws Posix.Failure {
        RestoreFolderManager.Place place = folders.place(path, false);
        Posix.mkdirat(place.folder(), place.name(), 0700);
        try {
            FileScanner.Stat found = Posix.stat(place.folder(), place.name());
            folders.publish(place, path, false, true);
            return new Made(at, entry, found, false);
        } catch (Posix.Failure e) {
            RestoreFolderManager.discard(place, true);
            throw e;
        }
    }

    private void other(TreePath at, ManifestEntry entry) throws IOException {
        if (entry.type() == ManifestEntry.Type.SOCKET) {
            // Sockets are not restored, so they must not become hard link targets.
            return;
        }
        // Sync kept files, too: a killed restore may have just written them.
        state.unsynced().add(at, entry);
        try {
            if (spec.overwrite() != Overwrite.REFUSE
                    && OverwriteCheck.stays(
                            spec.overwrite(), entry, at, folders, firstNames, owners, content)) {
                monitor.countUnchanged();
                return;
            }
        } catch (Posix.Failure e) {
            state.failed(entry);
            monitor.error(at.bytes(), "not restored: " + e.getMessage());
            return;
        }
        if (links.takes(at, entry)) {
            return;
        }
        privileged = privileged.with(entry);
        if (entry.type() == ManifestEntry.Type.FILE) {
            queue.gather(new FileToRestore(at, entry));
        } else {
            special(at.bytes(), entry);
        }
    }

    private void special(byte[] path, ManifestEntry entry) {
        boolean device =
                entry.type() == ManifestEntry.Type.CHARACTER_DEVICE
                        || entry.type() == ManifestEntry.Type.BLOCK_DEVICE;
        if (device && spec.unprivileged()) {
            state.failed(entry);
            monitor.info(path, "device not restored: it could open a disk of this machine");
            return;
        }
        try {
            RestoreFolderManager.Place place = folders.place(path, true);
            make(place, entry);
            try {
                int fd =
                        Posix.openat(
                                place.folder(), place.name(), Posix.O_PATH | Posix.O_NOFOLLOW, 0);
                try {
                    attributes.set(fd, path, entry, false);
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
            state.failed(entry);
            if (device && e.errno() == Posix.EPERM) {
                monitor.warning(path, "device not restored, it needs root: " + e.getMessage());
            } else {
                monitor.error(path, "not restored: " + e.getMessage());
            }
        }
    }

    private void make(RestoreFolderManager.Place place, ManifestEntry entry) throws Posix.Failure {
        int folder = place.folder();
        byte[] name = place.name();
        switch (entry.type()) {
            case SYMLINK -> Posix.symlinkat(entry.linkTarget(), folder, name);
            case FIFO -> Posix.mknodat(folder, name, Posix.S_IFIFO | 0600, 0);
            case CHARACTER_DEVICE ->
                    Posix.mknodat(folder, name, Posix.S_IFCHR | 0600, entry.device());
            case BLOCK_DEVICE -> Posix.mknodat(folder, name, Posix.S_IFBLK | 0600, entry.device());
            case SOCKET, FILE, DIRECTORY -> throw new IllegalArgumentException("" + entry);
        }
    }

    private void finishFolders() {
        for (Made folder : complete) {
            byte[] path = folder.path();
            try {
                int fd = folders.open(path);
                boolean stays =
                        path.length == 0
                                ? keepsTop
                                : folder.existed() && (keepsFolders || !include.wants(path));
                if (!stays && state.isSame(path, folder.found(), Posix.fstat(fd, path))) {
                    attributes.set(fd, path, folder.entry(), folder.existed());
                    // Ancestors of the sources must not become immutable, since other restores may
                    // write there.
                    if (!spec.foreign() || include.isInBounds(path)) {
                        flags.setFirst(fd, path, folder.entry());
                        flags.setLater(folder.at(), folder.entry(), folder.found());
                    } else if (folder.entry().attributes().flags() != 0) {
                        monitor.info(
                                path, "flags not restored: it is above another machine's sources");
                    }
                }
            } catch (Posix.Failure e) {
                monitor.error(path, "attributes not restored: " + e.getMessage());
            }
        }
        complete.clear();
    }
}
