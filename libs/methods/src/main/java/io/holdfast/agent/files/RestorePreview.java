package io.holdfast.agent.files;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A dry run of a restore. Writes nothing, not even the target folder. The job's log names what would be replaced. */
public final class RestorePreview {
    private final RestoreJob.Spec spec;
    private final PieceKey key;
    private final FrameSource storage;
    private final JobMonitor monitor;
    private final TargetSymlinkTrace symlinkTrace = new TargetSymlinkTrace();
    private final OwnerMapper ownerMapper;
    private final HardLinkIndex firstNames = new HardLinkIndex();
    private PrivilegedFileCounts privileged = PrivilegedFileCounts.NONE;
    private final TargetSync.@Nullable Options syncOptions;
    private @Nullable TargetSync sync;
    private final Changes changes;
    private long created;
    private long replaced;
    private long kept;
    private long bytes;

    /** Receives what the restore would do to each path below its target. */
    interface Changes {
        Changes IGNORED = new Changes() {
            @Override
            public void lose(byte[] path, boolean isOfWarmCopy) {}

            @Override
            public void create(byte[] path, boolean isFolder) {}

            @Override
            public void touch(byte[] path) {}
        };

        /** A file would be replaced or removed, or a folder would be removed or get other attributes. */
        void lose(byte[] path, boolean isOfWarmCopy);

        void create(byte[] path, boolean isFolder) throws IOException;

        /** A folder would only get another time, or a file may gain or lose another name. */
        void touch(byte[] path);
    }

    /**
     * The predicted result of the restore.
     *
     * @param created files that do not exist yet
     * @param kept files that would be left unchanged
     * @param bytes the data of created and replaced files, without holes
     * @param errors paths that could not be checked, or are not in the piece
     * @param symlinkNotice a sentence with the target's real path if symlinks led there; otherwise empty
     */
    public record Result(
            long created,
            long replaced,
            long kept,
            long bytes,
            int errors,
            PrivilegedFileCounts privileged,
            String symlinkNotice,
            long removed) {
        public String summary() {
            return String.format(
                    Locale.ROOT,
                    "Would restore %,d files of %,d bytes: %,d new, %,d in place of what is there; %,d stay as they are%s. Nothing was written",
                    created + replaced,
                    bytes,
                    created,
                    replaced,
                    kept,
                    removed == 0 ? "" : String.format(Locale.ROOT, "; %,d would be removed", removed));
        }
    }

    RestorePreview(
            RestoreJob.Spec spec,
            PieceKey key,
            FrameSource storage,
            JobMonitor monitor,
            TargetSync.@Nullable Options syncOptions,
            Changes changes) {
        this.changes = changes;
        this.syncOptions = syncOptions;
        this.spec = spec;
        this.key = key;
        this.storage = storage;
        this.monitor = monitor;
        this.ownerMapper = new OwnerMapper(spec.numericOwners(), monitor);
    }

    /** @param rest the folder's remaining entries; null if it has not been started */
    private record Folder(
            TreePath at, ManifestEntry entry, boolean exists, ManifestReader.@Nullable EntryIterator rest) {
        Folder(TreePath at, ManifestEntry entry, boolean exists) {
            this(at, entry, exists, null);
        }

        long kilobytes() {
            return RestoreJob.heapKilobytes(entry) + (rest == null ? 0 : rest.memory() >> 10);
        }
    }

    /**
     * Compares the piece with the target.
     *
     * @throws JobFailed if the restore would be refused
     * @throws java.util.concurrent.CancellationException if the job was cancelled
     */
    public Result run() throws IOException {
        monitor.phase("compare");
        int target = openTarget(spec, symlinkTrace);
        try (PieceReader piece = PieceReader.open(storage, key, spec.pieceHeader(), monitor::checkCancelled);
                ContentComparer comparer = new ContentComparer(piece.header(), monitor);
                FolderHandles targetFolders = new FolderHandles(target)) {
            RestoreRoot start = RestoreRoot.of(piece, spec);
            if (target >= 0) {
                EmptyTargetCheck.check(target, spec, piece, start);
                if (syncOptions != null) {
                    sync = new TargetSync(syncOptions, spec, piece, start, target, monitor);
                    sync.check();
                }
            }
            ManifestEntry top = start.top();
            IncludeFilter include = start.include();
            if (top.type() == ManifestEntry.Type.DIRECTORY) {
                if (target >= 0
                        && include.includesEverything()
                        && (spec.from().isEmpty() || (sync != null && sync.removes()))
                        && !include.isBounded()) {
                    previewAttributes(TreePath.ROOT, top, targetFolders);
                }
                previewTree(piece, new Folder(TreePath.ROOT, top, target >= 0), include, targetFolders, comparer);
            } else {
                TreePath at = TreePath.ROOT.child(RestoreJob.singleFileName(piece));
                if (include.includes(at.bytes())) {
                    previewFile(at, top, target >= 0 ? targetFolders : null, comparer);
                }
            }
            include.reportNotFound(monitor);
            if (sync != null) {
                sync.preview(changes);
            }
        } finally {
            if (sync != null) {
                sync.close();
            }
            if (target >= 0) {
                Posix.close(target);
            }
        }
        return new Result(
                created,
                replaced,
                kept,
                bytes,
                monitor.errors(),
                privileged,
                symlinkTrace.symlinkNotice(),
                sync == null ? 0 : sync.removed());
    }

    /** Returns -1 if the target does not exist. */
    static int openTarget(RestoreJob.Spec spec, TargetSymlinkTrace symlinkTrace) throws IOException {
        try {
            return RestoreFolderManager.openTarget(spec.target(), false, symlinkTrace);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return -1;
            }
            throw RestoreJob.unusableTargetError(spec, e);
        }
    }

    private void previewTree(
            PieceReader piece, Folder top, IncludeFilter include, FolderHandles targetFolders, ContentComparer comparer)
            throws IOException {
        Deque<Folder> waiting = new ArrayDeque<>();
        SourceAncestorPaths ancestorPaths =
                SourceAncestorPaths.of(piece.header().record(), spec);
        long kilobytes = 0;
        piece.expectWalk(top.entry());
        waiting.push(top);
        while (!waiting.isEmpty()) {
            Folder folder = waiting.pop();
            kilobytes -= folder.kilobytes();
            long before = kilobytes;
            List<Folder> below = new ArrayList<>();
            try {
                ManifestReader.EntryIterator entries =
                        folder.rest() == null ? piece.iterator(folder.entry()) : folder.rest();
                while (entries.hasNext()) {
                    if (kilobytes - before >= RestoreJob.SUBFOLDER_BATCH_KB) {
                        waiting.push(new Folder(folder.at(), folder.entry(), folder.exists(), entries));
                        kilobytes += waiting.element().kilobytes();
                        break;
                    }
                    ManifestEntry entry = entries.next();
                    monitor.checkCancelled();
                    monitor.entry(entry);
                    if (!RestoreJob.isAllowedName(entry.name(), spec)) {
                        monitor.error(
                                PathBytes.join(folder.at().bytes(), entry.name()),
                                "would be refused: this is not the name of a file");
                        continue;
                    }
                    TreePath at = folder.at().child(entry.name());
                    boolean wanted = include.includes(at.bytes());
                    if (entry.type() != ManifestEntry.Type.DIRECTORY) {
                        Optional<String> refusal = ancestorPaths.refusal(at.bytes(), entry);
                        if (wanted && refusal.isPresent()) {
                            monitor.error(at.bytes(), "would be refused: " + refusal.get());
                        } else if (wanted) {
                            previewFile(at, entry, folder.exists() ? targetFolders : null, comparer);
                        }
                    } else if ((wanted || include.leadsToInclude(at.bytes()))
                            && !(folder.exists() && isAgentFolder(at, targetFolders))) {
                        if (at.depth() > RestoreJob.MAX_DEPTH || kilobytes >= RestoreJob.MAX_PENDING_FOLDERS_KB) {
                            throw new JobFailed(
                                    "The backup has too many folders in %s to check; name a path with --include"
                                            .formatted(
                                                    PathBytes.text(folder.at().bytes())));
                        }
                        boolean exists = folder.exists() && checkFolderExists(at, targetFolders);
                        if (!exists) {
                            changes.create(at.bytes(), true);
                        } else if (wanted) {
                            previewAttributes(at, entry, targetFolders);
                        }
                        below.add(new Folder(at, entry, exists));
                        kilobytes += RestoreJob.heapKilobytes(entry);
                    }
                }
            } catch (Posix.Failure e) {
                monitor.error(folder.at().bytes(), "cannot be checked: " + e.getMessage());
            } catch (UncheckedIOException e) {
                reportDamage(folder, java.util.Objects.requireNonNull(e.getCause()));
            } catch (IOException e) {
                reportDamage(folder, e);
            }
            below.reversed().forEach(waiting::push);
        }
    }

    /** Reports an existing folder whose attributes would change. */
    private void previewAttributes(TreePath at, ManifestEntry entry, FolderHandles targetFolders) throws IOException {
        if (sync == null || spec.overwrite() == Overwrite.NEVER || spec.overwrite() == Overwrite.OLDER) {
            return;
        }
        int fd = targetFolders.open(at.bytes());
        FileScanner.Stat stat = Posix.fstat(fd, at.bytes());
        if (!OverwriteCheck.hasAttributes(entry, fd, new byte[0], stat, ownerMapper)) {
            changes.lose(at.bytes(), sync.isWarmCopy());
        } else if (!OverwriteCheck.looksUnchanged(entry, stat)) {
            changes.touch(at.bytes());
        }
    }

    private void reportDamage(Folder folder, IOException e) throws IOException {
        String damage = PieceReader.damage(e);
        if (damage == null) {
            throw e;
        }
        monitor.error(folder.at().bytes(), "the list of this folder is damaged: " + damage);
    }

    private boolean isAgentFolder(TreePath at, FolderHandles targetFolders) throws IOException {
        FileScanner.Stat found = sync == null ? null : OverwriteCheck.statOrNull(targetFolders, at.bytes());
        return sync != null && found != null && sync.isAgentFolder(at.bytes(), found);
    }

    /** Whether the restore would remove what is in an entry's way. If not, logs an error. */
    private boolean wouldRemove(TreePath at, String error) throws IOException {
        if (syncOptions != null && syncOptions.undoes().isPresent()) {
            return true; // the undone restore has put it there
        }
        if (sync != null && sync.removes()) {
            return sync.wouldClear(at);
        }
        monitor.error(at.bytes(), error);
        return false;
    }

    private boolean checkFolderExists(TreePath at, FolderHandles targetFolders) throws IOException {
        FileScanner.Stat found = OverwriteCheck.statOrNull(targetFolders, at.bytes());
        if (found != null && found.type() != ManifestEntry.Type.DIRECTORY) {
            var _ = wouldRemove(at, "would not be restored, nor its contents: something else is in the way");
            return false;
        }
        return found != null;
    }

    /** @param targetFolders null if the file's parent folder does not exist */
    private void previewFile(
            TreePath at, ManifestEntry entry, @Nullable FolderHandles targetFolders, ContentComparer comparer)
            throws IOException {
        if (entry.type() == ManifestEntry.Type.SOCKET) {
            return;
        }
        if (targetFolders != null
                && OverwriteCheck.shouldKeep(
                        spec.overwrite(),
                        entry,
                        at,
                        targetFolders,
                        firstNames,
                        ownerMapper,
                        OverwriteCheck.Comparison.of(comparer, sync, ownerMapper))) {
            FileScanner.Stat stays = sync == null ? null : OverwriteCheck.statOrNull(targetFolders, at.bytes());
            if (stays != null && (stays.links() > 1 || entry.hardlink() != 0)) {
                changes.touch(at.bytes());
            }
            kept++;
            monitor.countUnchanged();
            return;
        }
        boolean isLink = entry.hardlink() != 0 && firstNames.putIfAbsent(entry.hardlink(), at) != null;
        FileScanner.Stat found = targetFolders == null ? null : OverwriteCheck.statOrNull(targetFolders, at.bytes());
        if (found != null && found.type() != ManifestEntry.Type.DIRECTORY) {
            replaced++;
            changes.lose(at.bytes(), sync != null && sync.isUntouched(at.bytes(), found));
            monitor.info(at.bytes(), "would be replaced");
        } else if (found == null || wouldRemove(at, "would not be restored: a folder is in the way")) {
            created++;
            changes.create(at.bytes(), false);
        } else {
            return;
        }
        monitor.countFile();
        if (!isLink) {
            bytes += entry.dataBytes();
            privileged = privileged.plus(entry);
        }
    }
}
