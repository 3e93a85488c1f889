package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;

/**
 * The steps that make a restore exact, and that keep a warm copy: before it, the check that nobody else has written to the
 * copy; during it, the comparison by {@link TargetIndex}; after it, the removal of what the backup lacks. Used by one thread.
 */
final class TargetSync implements AutoCloseable {
    private static final String INDEX_FILE = "index";
    private static final String CLOCK_FILE = "clock";

    /** About 15 MB. Further files with several names are written again. */
    private static final int MAX_KEPT_INODES = 250_000;

    /** The note with the start of an unfinished update, in epoch nanoseconds. */
    private static final String UPDATING_SINCE_NOTE = "since";

    private final Options options;
    private final RestoreJob.Spec spec;
    private final JobMonitor monitor;
    private final int targetFd;
    private final TargetWalk walk;
    private final WarmCopy record;
    private final Optional<Long> interruptedSince;
    private final TargetIndex index;
    private final boolean sparesOthers;

    /** Of the kept files with several names, so that names which the backup has apart are separated. */
    private final Set<Long> keptInodes = new HashSet<>();

    private final FileScanner scanner = new FileScanner(FileScanner.Rules.of(List.of()));

    /** Whether {@link #check} has found only names that the backup has too, so that no walk needs to look for others. */
    private boolean hasOnlyStoredNames;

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
    }

    /**
     * @param home the agent's folder for data
     * @param name names the target's {@link WarmCopy}
     */
    record Options(Mode mode, Path home, String name) {}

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
            throw JobFailed.refusal(
                    "Target %s is this agent's own folder; nothing was restored. Name another one"
                            .formatted(PathBytes.text(spec.target())));
        }
        if (options.mode() == Mode.DELETE) {
            EmptyTargetCheck.requireCopy(targetFd, spec, piece, root);
        }
        this.record = WarmCopy.open(options.home(), options.name(), monitor);
        try {
            Optional<WarmCopy.State> state = record.state();
            this.interruptedSince =
                    state.map(known -> known.notes().get(UPDATING_SINCE_NOTE)).map(Long::valueOf);
            this.sparesOthers =
                    options.mode() == Mode.WARM
                            || (options.mode() == Mode.GUARDED && state.isPresent());
            this.index =
                    state.isPresent()
                            ? TargetIndex.open(record.file(INDEX_FILE))
                            : TargetIndex.EMPTY;
        } catch (IOException | RuntimeException e) {
            record.close();
            throw e;
        }
    }

    boolean removes() {
        return options.mode() != Mode.ADD && walk.scope().isKnown();
    }

    /** How many files and folders were removed, or would be. */
    long removed() {
        return removed;
    }

    /** Refuses a warm copy to which somebody else has written. */
    void check() throws IOException {
        if (!sparesOthers) {
            return;
        }
        monitor.phase("compare");
        boolean isRecorded = record.state().isPresent();
        boolean[] hasEqualFiles = {false};
        hasOnlyStoredNames = true;
        walk.run(
                new TargetWalk.Visitor() {
                    @Override
                    public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry)
                            throws IOException {
                        if (!isRecorded && OverwriteCheck.looksUnchanged(entry, stat)) {
                            hasEqualFiles[0] = true; // the error names one that differs
                        } else if (!index.isUntouched(path, stat)
                                && !isFromInterruptedUpdate(
                                        path, stat, entry.attributes().modified())) {
                            throw foreignWrite(path);
                        }
                    }

                    @Override
                    public void extra(int parentFd, byte[] path, FileScanner.Stat stat)
                            throws IOException {
                        hasOnlyStoredNames = false;
                        if (removes()) {
                            requireOwn(path, stat);
                        }
                    }

                    @Override
                    public void kept(byte[] path, String reason) {
                        hasOnlyStoredNames = false;
                    }
                });
        if (hasEqualFiles[0]) {
            throw WarmCopy.inUse(
                    PathBytes.text(spec.target())
                            + " is not a warm copy, though each of its files has the backup's size and time");
        }
    }

    /** An update gives a file the backup's time, whereas a write by others gives it the present time. */
    private boolean isFromInterruptedUpdate(
            byte[] path, FileScanner.Stat stat, Timestamp inBackup) {
        return stat.modified().equals(inBackup)
                ? interruptedSince.isPresent()
                : isFromInterruptedUpdate(path, stat);
    }

    private boolean isFromInterruptedUpdate(byte[] path, FileScanner.Stat stat) {
        return interruptedSince
                .filter(since ->
                        stat.mtimeNanos() < since
                                || new String(path, StandardCharsets.ISO_8859_1)
                                        .endsWith(FileContentWriter.DAMAGED_SUFFIX))
                .isPresent();
    }

    private void requireOwn(byte[] path, FileScanner.Stat stat) throws IOException {
        if (sparesOthers
                && stat.type() != ManifestEntry.Type.DIRECTORY
                && !index.has(path, stat)
                && !isFromInterruptedUpdate(path, stat)) {
            throw foreignWrite(path);
        }
    }

    private IOException foreignWrite(byte[] path) throws IOException {
        String file = PathBytes.text(PathBytes.join(spec.target(), path));
        return WarmCopy.inUse(
                record.state().isPresent()
                        ? "Somebody else has written " + file
                        : "It is not a warm copy, and has data that the backup lacks, such as "
                                + file);
    }

    /** Records that the target is about to change. */
    void begin() throws IOException {
        if (options.mode().isWarm() || sparesOthers) {
            // The file system's clock is the one that dates the writes of others.
            long now =
                    Files.getLastModifiedTime(Files.write(record.file(CLOCK_FILE), new byte[1]))
                            .to(TimeUnit.NANOSECONDS);
            record.save(
                    new WarmCopy.State(
                            spec.piece(), false, Map.of(UPDATING_SINCE_NOTE, Long.toString(now))));
        }
    }

    /** Whether the warm copy has this entry's file already. It spares most files of an update all further checks. */
    boolean isCurrent(FolderHandles folders, TreePath at, ManifestEntry entry) throws IOException {
        if (index.isEmpty() || entry.hardlink() != 0) {
            return false;
        }
        byte[] path = at.bytes();
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        return stat != null
                && stat.links() == 1
                && OverwriteCheck.looksUnchanged(entry, stat)
                && index.matches(path, stat, entry);
    }

    /**
     * Prepares a path for an entry of the backup: removes a folder that is in the way of a file, and the reverse.
     *
     * @return false if the entry must be skipped
     */
    boolean prepare(FolderHandles folders, TreePath at, ManifestEntry entry) throws IOException {
        byte[] path = at.bytes();
        FileScanner.Stat stat = OverwriteCheck.statOrNull(folders, path);
        if (stat == null) {
            return true;
        }
        if (isAgentFolder(path, stat)) {
            return false;
        }
        if ((stat.type() == ManifestEntry.Type.DIRECTORY)
                == (entry.type() == ManifestEntry.Type.DIRECTORY)) {
            if (!isFromInterruptedUpdate(path, stat, entry.attributes().modified())) {
                requireOwn(path, stat);
            }
        } else if (removes()) {
            return isRemovable(at) && walk.runAt(at, this::remove);
        }
        return true;
    }

    /** Whether all of a path that is in an entry's way may be removed. If not, logs an error that says why. */
    boolean isRemovable(TreePath at) throws IOException {
        List<String> reasons = new ArrayList<>();
        boolean isExtra =
                walk.runAt(
                        at,
                        new TargetWalk.Visitor() {
                            @Override
                            public void extra(int parentFd, byte[] path, FileScanner.Stat stat) {}

                            @Override
                            public void kept(byte[] path, String reason) {
                                if (reasons.isEmpty()) {
                                    reasons.add(": " + PathBytes.text(path) + " (" + reason + ")");
                                }
                            }
                        });
        if (!isExtra) {
            monitor.error(
                    at.bytes(),
                    "cannot be restored until you move away what is in its place and must stay"
                            + String.join("", reasons));
        }
        return isExtra;
    }

    /** The backup may have the folder of the other machine's agent there, whose identity must not replace this one's. */
    boolean isAgentFolder(byte[] path, FileScanner.Stat stat) {
        boolean isOwn = walk.isAgentFolder(stat);
        if (isOwn) {
            monitor.info(path, "not restored: it is this agent's own folder");
        }
        return isOwn;
    }

    /** Extends a comparison of content by the index and, for an exact restore, by the attributes. */
    OverwriteCheck.Comparison comparison(OverwriteCheck.Comparison content, OwnerMapper owners) {
        return (entry, folderFd, at, stat) ->
                (index.matches(at.bytes(), stat, entry)
                                || ((options.mode() == Mode.ADD
                                                || hasAttributes(entry, folderFd, at, stat, owners))
                                        && content.isSame(entry, folderFd, at, stat)))
                        && (options.mode() == Mode.ADD || claimInode(stat));
    }

    /** False if an earlier name keeps this file. Names that the backup links to an earlier one are never compared. */
    private boolean claimInode(FileScanner.Stat stat) {
        return stat.links() <= 1
                || (keptInodes.size() < MAX_KEPT_INODES && keptInodes.add(stat.inode()));
    }

    private boolean hasAttributes(
            ManifestEntry entry,
            int folderFd,
            TreePath at,
            FileScanner.Stat stat,
            OwnerMapper owners)
            throws IOException {
        FileAttributes wanted = entry.attributes();
        SortedMap<String, byte[]> xattrs = scanner.xattrs(folderFd, at.name());
        if (!wanted.xattrs().containsKey(FileScanner.SELINUX_LABEL)
                && xattrs.containsKey(FileScanner.SELINUX_LABEL)) {
            xattrs.remove(FileScanner.SELINUX_LABEL); // a new file would get one too
        }
        return (stat.mode() & 07777) == wanted.mode()
                && (!Posix.isRoot()
                        || (stat.uid() == owners.uid(wanted) && stat.gid() == owners.gid(wanted)))
                && xattrs.keySet().equals(wanted.xattrs().keySet())
                && xattrs.entrySet().stream()
                        .allMatch(xattr ->
                                Arrays.equals(
                                        xattr.getValue(), wanted.xattrs().get(xattr.getKey())));
    }

    /** Logs and counts what {@link #finish} would remove. */
    void preview() throws IOException {
        if (options.mode() != Mode.ADD) {
            walk.run(new Removal(true, (_, _, _) -> {}));
            warnOfLeftovers();
        }
    }

    /** Removes what the backup lacks, and updates or ends the warm copy. Call it once all files are restored and on disk. */
    void finish() throws IOException {
        if (!options.mode().isWarm()) {
            if (options.mode() != Mode.ADD && !hasOnlyStoredNames) {
                removeExtras((_, _, _) -> {});
            }
            record.forget();
            return;
        }
        try (TargetIndex.Builder next = new TargetIndex.Builder(record.file(INDEX_FILE))) {
            removeExtras(next::add);
            if (monitor.errors() == 0) {
                next.commit();
                record.save(new WarmCopy.State(spec.piece(), true, Map.of()));
            }
        }
    }

    private void removeExtras(RestoredFiles restored) throws IOException {
        monitor.phase("remove");
        walk.run(new Removal(false, restored));
        warnOfLeftovers();
        if (removed > 0) {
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
        try {
            Timestamp folderTime = Posix.fstat(parentFd, path).modified();
            Posix.unlinkat(
                    parentFd,
                    RestoreFolderManager.fileName(path),
                    stat.type() == ManifestEntry.Type.DIRECTORY);
            removed++;
            monitor.info(path, "removed");
            Posix.futimens(parentFd, folderTime, path);
        } catch (Posix.Failure e) {
            if (!e.isGone()) {
                monitor.error(
                        path, "is not in the backup, and could not be removed: " + e.getMessage());
            }
        }
    }

    private interface RestoredFiles {
        void add(byte[] path, FileScanner.Stat stat, ManifestEntry entry);
    }

    private final class Removal implements TargetWalk.Visitor {
        private final boolean isDryRun;
        private final RestoredFiles restored;

        Removal(boolean isDryRun, RestoredFiles restored) {
            this.isDryRun = isDryRun;
            this.restored = restored;
        }

        @Override
        public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry)
                throws IOException {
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
            } else if (isDryRun) {
                removed++;
                monitor.info(path, "would be removed");
            } else {
                remove(parentFd, path, stat);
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
        try (record;
                walk) {
            index.close();
        }
    }
}
