package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The steps of a restore over existing files. Before it: the check that nobody else has written to a warm copy, renames, and the
 * making of space. During it: the comparison by {@link TargetIndex}, and the check that what it replaces is saved. After it: the
 * removal of what the backup lacks. Used by one thread.
 */
final class TargetSync implements AutoCloseable {
    /** About 15 MB. Further files with several names are written again. */
    private static final int MAX_KEPT_INODES = 250_000;

    private final Options options;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final int targetFd;
    private final TargetWalk walk;
    private final ExpendableFiles files;
    private final TargetRenamer renamer;
    private final long backupBytes;
    private final boolean sparesOthers;

    /** Of the kept files with several names, so that names which the backup has apart are separated. */
    private final Set<Long> keptInodes = new HashSet<>();

    /** Whether a walk has found only names that the backup has too, so that no other needs to look for more. */
    private boolean hasOnlyStoredNames;

    private long replaced;
    private long removed;
    private long unjudged;
    private long beyondMountPoints;

    /** What a restore does beyond writing the backup's files. */
    enum Mode {
        /** Removes nothing, and takes over a warm copy if there is one. */
        ADD,
        /** Also removes what the backup lacks. */
        DELETE,
        /** Like {@link #DELETE}, but if the target is a warm copy, refuses to overwrite the writes of others. */
        GUARDED,
        /** Like {@link #DELETE}, but keeps the target as a warm copy, and refuses to overwrite the writes of others. */
        WARM,
        /** Like {@link #WARM}, but overwrites whatever is there. */
        WARM_OVERWRITE;

        boolean isWarm() {
            return this == WARM || this == WARM_OVERWRITE;
        }

        boolean sparesOthers(boolean isWarmCopy) {
            return this == WARM || (this == GUARDED && isWarmCopy);
        }
    }

    /**
     * @param home the agent's folder for data
     * @param name names the target's {@link WarmCopy}
     * @param undoes what the restore that this one takes back has created
     */
    record Options(Mode mode, Path home, String name, RestoreOrder.Undo undo, Optional<CreatedFiles> undoes) {
        boolean isUndoable() {
            return undo == RestoreOrder.Undo.REQUIRED || undo == RestoreOrder.Undo.SAVED;
        }
    }

    /** @param targetFd closed by the caller */
    TargetSync(
            Options options,
            RestoreJob.Spec spec,
            PieceReader piece,
            RestoreRoot root,
            int targetFd,
            JobMonitor monitor)
            throws IOException {
        this.options = options;
        this.spec = spec;
        this.monitor = monitor;
        this.targetFd = targetFd;
        this.walk = new TargetWalk(piece, root, targetFd, options.home(), monitor);
        if (walk.isAgentFolder(Posix.fstat(targetFd, spec.target()))) {
            throw JobFailed.refusal("Target %s is this agent's own folder; nothing was restored. Name another one"
                    .formatted(PathBytes.text(spec.target())));
        }
        if (options.mode() == Mode.DELETE) {
            EmptyTargetCheck.requireCopy(targetFd, spec, piece, root);
        }
        this.renamer = new TargetRenamer(spec, piece, root.include(), monitor);
        this.backupBytes = piece.header().record().sizeBytes();
        this.files = new ExpendableFiles(options, spec.job(), monitor);
        this.sparesOthers = options.mode().sparesOthers(files.isWarmCopy());
    }

    boolean removes() {
        return options.mode() != Mode.ADD && walk.scope().isKnown();
    }

    boolean isWarmCopy() {
        return files.isWarmCopy();
    }

    /** Whether the file is as an update of the warm copy has left it. */
    boolean isUntouched(byte[] path, FileScanner.Stat stat) throws IOException {
        return files.isUntouched(path, stat);
    }

    /** How many files and folders were removed, or would be. */
    long removed() {
        return removed;
    }

    long replaced() {
        return replaced;
    }

    long renamed() {
        return renamer.renamedCount();
    }

    /** Refuses a warm copy to which somebody else has written. */
    void check() throws IOException {
        if (sparesOthers) {
            inspect();
        }
    }

    /** Walks the target for {@link #check} and for the {@link TargetRenamer}. */
    private void inspect() throws IOException {
        monitor.phase("compare");
        boolean[] hasEqualFiles = {false};
        boolean[] hasOtherNames = {options.mode() == Mode.ADD};
        TargetWalk.Visitor visitor = new TargetWalk.Visitor() {
            @Override
            public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {
                renamer.inBoth(path, stat, entry);
                if (!sparesOthers) {
                    return;
                }
                if (!files.isWarmCopy() && OverwriteCheck.looksUnchanged(entry, stat)) {
                    hasEqualFiles[0] = true; // the error names one that differs
                } else if (!files.isUntouched(path, stat) && !files.mayBeWrittenFrom(entry, stat)) {
                    throw foreignWrite(path);
                }
            }

            @Override
            public void extra(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException {
                hasOtherNames[0] = true;
                if (removes()) {
                    requireOwn(path, stat);
                    renamer.extra(parentFd, path, stat);
                }
            }

            @Override
            public void missing(TreePath folder, ManifestEntry entry) {
                renamer.missing(folder, entry);
            }

            @Override
            public void kept(byte[] path, String reason) {
                hasOtherNames[0] = true;
            }
        };
        if (options.mode() == Mode.ADD) {
            walk.runOverStored(visitor);
        } else {
            walk.run(visitor);
        }
        hasOnlyStoredNames = sparesOthers && !hasOtherNames[0];
        if (hasEqualFiles[0]) {
            throw WarmCopy.inUse(PathBytes.text(spec.target())
                    + " is not a warm copy, though each of its files has the backup's size and time");
        }
    }

    private void requireOwn(byte[] path, FileScanner.Stat stat) throws IOException {
        if (sparesOthers && stat.type() != ManifestEntry.Type.DIRECTORY && !files.isOwn(path, stat)) {
            throw foreignWrite(path);
        }
    }

    private IOException foreignWrite(byte[] path) {
        String file = PathBytes.text(PathBytes.join(spec.target(), path));
        return WarmCopy.inUse(
                files.isWarmCopy()
                        ? "Somebody else has written " + file
                        : "It is not a warm copy, and has data that the backup lacks, such as " + file);
    }

    private boolean mayLose(byte[] path, FileScanner.Stat stat) throws IOException {
        return !options.isUndoable()
                || stat.type() == ManifestEntry.Type.DIRECTORY
                || stat.type() == ManifestEntry.Type.SOCKET
                || files.isOwn(path, stat)
                || files.saved().has(path, stat);
    }

    /** Like {@link #mayLose}, and logs an error if not. */
    private boolean isSaved(byte[] path, FileScanner.Stat stat) throws IOException {
        boolean isSaved = mayLose(path, stat);
        if (!isSaved) {
            monitor.error(
                    path,
                    "stays as it is: it was written during the restore, so it is not saved. Stop what writes to it, or give it up with --no-undo");
        }
        return isSaved;
    }

    /** Makes the {@link #check}, records that the target is about to change, and clears the way for the backup's files. */
    void begin() throws IOException {
        check();
        if (options.mode().isWarm() || sparesOthers) {
            files.journal().begin();
            files.record().save(new WarmCopy.State(spec.piece(), false, Map.of()));
        }
        if (options.undoes().isPresent()) {
            removeCreated(options.undoes().get());
        }
        boolean mayClear = sparesOthers || options.undo() != RestoreOrder.Undo.UNDO_UNSPECIFIED;
        if (!mayClear || (options.mode() == Mode.ADD && freeBytes() > backupBytes)) {
            return;
        }
        try {
            if (!sparesOthers) {
                inspect();
            }
            renamer.rename(targetFd, this::mayRename);
        } catch (IOException e) {
            if (PieceReader.damage(e) == null) {
                throw e;
            }
            return; // the restore reports the damage
        }
        makeSpace();
    }

    private boolean mayRename(byte[] from, FileScanner.Stat stat, byte[] to, ManifestEntry entry) throws IOException {
        files.journal().add(to, entry);
        return mayLose(from, stat);
    }

    private long freeBytes() {
        return PathBytes.path(Posix.procPath(targetFd, new byte[0])).toFile().getUsableSpace();
    }

    /** Where old and new files do not fit side by side, removes the extra ones now, and if need be those that are to be replaced. */
    private void makeSpace() throws IOException {
        long needed = renamer.bytesNeededBesideOldFiles();
        needed += needed / 8;
        if (removes() && needed > freeBytes()) {
            walk.run(this::remove);
            Posix.syncfs(targetFd, spec.target()); // some file systems free space only then
        }
        if (needed <= freeBytes()) {
            return;
        }
        try (FolderHandles folders = new FolderHandles(targetFd)) {
            walk.runOverStored(new TargetWalk.Visitor() {
                @Override
                public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {
                    if (!OverwriteCheck.shouldKeep(spec.overwrite(), entry, stat) && mayLose(path, stat)) {
                        removeReplaced(folders, path);
                    }
                }

                @Override
                public void extra(int parentFd, byte[] path, FileScanner.Stat stat) {}
            });
        }
    }

    private void removeReplaced(FolderHandles folders, byte[] path) {
        try {
            Posix.unlinkat(folders.open(RestoreFolderManager.parent(path)), RestoreFolderManager.fileName(path), false);
            replaced++;
        } catch (Posix.Failure e) {
            // The restore then fails to replace it, and says why.
        }
    }

    private void removeCreated(CreatedFiles created) throws IOException {
        warnIfUnknown(created);
        created.visit(targetFd, (parentFd, path, stat) -> {
            if (stat.type() != ManifestEntry.Type.DIRECTORY || isEmptyFolder(parentFd, path)) {
                remove(parentFd, path, stat);
            }
        });
    }

    private void warnIfUnknown(CreatedFiles created) {
        if (!created.isKnown()) {
            monitor.warn("The files that the restore has added stay, because this agent no longer has their list");
        }
    }

    private static boolean isEmptyFolder(int parentFd, byte[] path) throws Posix.Failure {
        int fd = openFolder(parentFd, path);
        try {
            PartialFileCleanup.removeStale(fd, path);
            return Posix.isEmpty(fd, path);
        } finally {
            Posix.close(fd);
        }
    }

    /** Whether the target is known to have this entry's file already. It spares most files of an update all further checks. */
    boolean isCurrent(FolderHandles folders, TreePath at, ManifestEntry entry) throws IOException {
        if ((files.index().isEmpty() && renamed() == 0) || entry.hardlink() != 0) {
            return false;
        }
        byte[] path = at.bytes();
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        return stat != null
                && stat.links() == 1
                && OverwriteCheck.looksUnchanged(entry, stat)
                && (renamer.isRenamed(stat) || files.index().matches(path, stat, entry));
    }

    /**
     * Prepares a path for an entry of the backup: removes a folder that is in the way of a file, and the reverse.
     *
     * @return false if the entry must be skipped
     */
    boolean prepare(FolderHandles folders, TreePath at, ManifestEntry entry) throws IOException {
        byte[] path = at.bytes();
        if (entry.type() != ManifestEntry.Type.DIRECTORY) {
            files.journal().add(path, entry);
        }
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        if (stat == null) {
            return true;
        }
        if (isAgentFolder(path, stat)) {
            return false;
        }
        if ((stat.type() == ManifestEntry.Type.DIRECTORY) == (entry.type() == ManifestEntry.Type.DIRECTORY)) {
            if (!files.mayBeWrittenFrom(entry, stat)) {
                requireOwn(path, stat);
            }
        } else if (removes()) {
            return clear(folders, at);
        }
        return true;
    }

    /** Whether an entry's file may be written, which replaces any that is there. If not, logs an error. */
    boolean mayWrite(FolderHandles folders, TreePath at) throws IOException {
        byte[] path = at.bytes();
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        if (stat == null || stat.type() == ManifestEntry.Type.DIRECTORY) {
            return true;
        }
        boolean mayReplace = sparesOthers || isSaved(path, stat);
        replaced += mayReplace ? 1 : 0;
        return mayReplace;
    }

    /** Whether the restore would clear a path that is in an entry's way. Logs an error if not, and what it would move aside. */
    boolean wouldClear(TreePath at) throws IOException {
        if (isAllExtra(at)) {
            return true;
        }
        if (!isMovable(at)) {
            return false;
        }
        monitor.warning(at.bytes(), "what the backup excludes would be moved aside");
        return true;
    }

    /** Removes a path that is in an entry's way, and moves aside what the backup excludes there. Logs an error if it cannot. */
    private boolean clear(FolderHandles folders, TreePath at) throws IOException {
        if (!isAllExtra(at) && !isMovable(at)) {
            return false;
        }
        if (!walk.runAt(at, this::remove)) {
            byte[] path = at.bytes();
            byte[] aside = KeptAside.pathFor(path, spec.job());
            int parentFd = folders.open(RestoreFolderManager.parent(path));
            byte[] name = RestoreFolderManager.fileName(path);
            Posix.renameNoReplace(
                    parentFd,
                    name,
                    parentFd,
                    RestoreFolderManager.fileName(aside),
                    Posix.stat(parentFd, name).type() == ManifestEntry.Type.DIRECTORY);
            monitor.warning(
                    path,
                    "what the backup excludes was in the way, and is kept as %s until you delete it"
                            .formatted(PathBytes.text(PathBytes.join(spec.target(), aside))));
        }
        return true;
    }

    private boolean isAllExtra(TreePath at) throws IOException {
        return walk.runAt(at, (_, _, _) -> {});
    }

    private boolean isMovable(TreePath at) throws IOException {
        Optional<byte[]> immovable = walk.findImmovable(at);
        immovable.ifPresent(path -> monitor.error(
                at.bytes(),
                "cannot be restored until you move away %s: it is a mount point, Holdfast's own, too deep, or not chosen"
                        .formatted(PathBytes.text(path))));
        return immovable.isEmpty();
    }

    /** The backup may have the folder of the other machine's agent there, whose identity must not replace this one's. */
    boolean isAgentFolder(byte[] path, FileScanner.Stat stat) {
        boolean isOwn = walk.isAgentFolder(stat);
        if (isOwn) {
            monitor.info(path, "not restored: it is this agent's own folder");
        }
        return isOwn;
    }

    /** Extends a comparison of content by the index, by the survey's result and, for an exact restore, by the attributes. */
    OverwriteCheck.Comparison comparison(OverwriteCheck.Comparison content, OwnerMapper owners) {
        boolean isExact = options.mode() != Mode.ADD || options.undoes().isPresent();
        return (entry, folderFd, at, stat) -> (files.index().matches(at.bytes(), stat, entry)
                        || (spec.overwrite() == Overwrite.CHANGED
                                && files.saved().isKept(at.bytes()))
                        || ((!isExact || OverwriteCheck.hasAttributes(entry, folderFd, at.name(), stat, owners))
                                && content.isSame(entry, folderFd, at, stat)))
                && (!isExact || claimInode(stat));
    }

    /** False if an earlier name keeps this file. Names that the backup links to an earlier one are never compared. */
    private boolean claimInode(FileScanner.Stat stat) {
        return stat.links() <= 1 || (keptInodes.size() < MAX_KEPT_INODES && keptInodes.add(stat.inode()));
    }

    /** Logs and counts what the restore would remove. */
    void preview(RestorePreview.Changes changes) throws IOException {
        CreatedFiles.Visitor removal = (_, path, stat) -> {
            removed++;
            monitor.info(path, "would be removed");
            changes.lose(path, stat.type() == ManifestEntry.Type.DIRECTORY ? isWarmCopy() : isUntouched(path, stat));
        };
        if (options.undoes().isPresent()) {
            warnIfUnknown(options.undoes().get());
            options.undoes().get().visit(targetFd, removal);
        }
        if (options.mode() != Mode.ADD) {
            walk.run(new Removal(removal, (_, _, _) -> {}));
            warnOfLeftovers();
        }
    }

    /** Removes what the backup lacks, and updates or ends the warm copy. Call it once all files are restored and on disk. */
    void finish() throws IOException {
        if (!options.mode().isWarm()) {
            if (options.mode() != Mode.ADD && !hasOnlyStoredNames) {
                removeExtras((_, _, _) -> {});
            }
            syncNames();
            files.record().forget();
            return;
        }
        try (TargetIndex.Builder next = new TargetIndex.Builder(files.record().file(ExpendableFiles.INDEX_FILE))) {
            removeExtras(next::add);
            syncNames();
            if (monitor.errors() == 0) {
                next.commit();
                files.record().save(new WarmCopy.State(spec.piece(), true, Map.of()));
            }
        }
    }

    private void removeExtras(RestoredFiles restored) throws IOException {
        monitor.phase("remove");
        walk.run(new Removal(this::remove, restored) {
            @Override
            public void leftoverIn(int folderFd, byte[] folder) throws IOException {
                Timestamp folderTime = Posix.fstat(folderFd, folder).modified();
                PartialFileCleanup.removeStale(folderFd, folder);
                Posix.futimens(folderFd, folderTime, folder);
            }
        });
        warnOfLeftovers();
    }

    private void syncNames() throws IOException {
        if (removed > 0 || renamed() > 0) {
            Posix.syncfs(targetFd, spec.target());
        }
    }

    private void warnOfLeftovers() {
        if (beyondMountPoints > 0) {
            monitor.warn(
                    "Nothing is removed beyond a mount point; make it a source of its own for that. Files and folders there that the backup lacks: "
                            + beyondMountPoints);
        }
        if (unjudged > 0) {
            monitor.warn(
                    "Nothing is removed, because this backup does not record what it excluded: it is imported, or older than release 0.4. Files and folders that it lacks: "
                            + unjudged);
        }
    }

    /** Keeps the folder's time, which the restore has already set. */
    private void remove(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException {
        requireOwn(path, stat);
        if (!isSaved(path, stat)) {
            return;
        }
        try {
            Timestamp folderTime = Posix.fstat(parentFd, path).modified();
            if (stat.type() == ManifestEntry.Type.DIRECTORY) {
                removeLeftovers(parentFd, path);
            }
            Posix.unlinkat(parentFd, RestoreFolderManager.fileName(path), stat.type() == ManifestEntry.Type.DIRECTORY);
            removed++;
            monitor.info(path, "removed");
            Posix.futimens(parentFd, folderTime, path);
        } catch (Posix.Failure e) {
            if (!e.isGone()) {
                monitor.error(path, "is not in the backup, and could not be removed: " + e.getMessage());
            }
        }
    }

    private static void removeLeftovers(int parentFd, byte[] folder) throws Posix.Failure {
        int fd = openFolder(parentFd, folder);
        try {
            PartialFileCleanup.removeStale(fd, folder);
        } finally {
            Posix.close(fd);
        }
    }

    private static int openFolder(int parentFd, byte[] path) throws Posix.Failure {
        return Posix.openat(parentFd, RestoreFolderManager.fileName(path), Posix.O_DIRECTORY | Posix.O_NOFOLLOW, 0);
    }

    private interface RestoredFiles {
        void add(byte[] path, FileScanner.Stat stat, ManifestEntry entry);
    }

    private class Removal implements TargetWalk.Visitor {
        private final CreatedFiles.Visitor removal;
        private final RestoredFiles restored;

        Removal(CreatedFiles.Visitor removal, RestoredFiles restored) {
            this.removal = removal;
            this.restored = restored;
        }

        @Override
        public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {
            // A file that was written to since its restore stays unknown.
            if (OverwriteCheck.looksUnchanged(entry, stat)) {
                restored.add(path, stat, entry);
            }
        }

        @Override
        public void extra(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException {
            if (!removes()) {
                unjudged++;
                monitor.info(path, "is not in the backup");
            } else {
                removal.visit(parentFd, path, stat);
            }
        }

        @Override
        public void kept(byte[] path, String reason) {
            monitor.info(path, "stays: " + reason);
        }

        @Override
        public void beyondMountPoint(byte[] path) {
            beyondMountPoints++;
            kept(path, "it is beyond a mount point");
        }
    }

    @Override
    public void close() throws IOException {
        try (walk) {
            files.close();
        }
    }
}
