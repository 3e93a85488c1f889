package io.holdfast.agent.files;

import com.google.common.collect.Iterators;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Plans a restore's use of space, as a visitor of its {@link TargetWalk}. Of the files that only the target has, it renames those that
 * the backup has under another name. Used once, by one thread.
 */
final class TargetRenamer implements TargetWalk.Visitor {
    /** With their paths, about 10 MB. Twice as many are taken if they are large. */
    private static final int MAX_CANDIDATES = 50_000;

    private static final long LARGE_FILE_BYTES = 1 << 20;
    private static final long MAX_MISSING_MEMORY = 16 << 20;
    private static final int MAX_DEPTH = 256;

    /** Many files may share a size and a time, and each try reads one. */
    private static final int MAX_TRIES = 4;

    /** At most so many replaced files exist twice at a time. */
    private static final int MAX_WRITERS = 16;

    private static final long BLOCK_BYTES = 4096;

    private final RestoreJob.Spec spec;
    private final PieceReader piece;
    private final IncludeFilter include;
    private final JobMonitor monitor;
    private final OwnerMapper owners;
    private final ListMultimap<Version, byte[]> candidates = LinkedListMultimap.create();
    private final List<Missing> missing = new ArrayList<>();
    private final Set<Long> renamedInodes = new HashSet<>();
    private long missingMemory;
    private long growthBytes;
    private long replacedBytes;
    private long largestReplacedBytes;
    private boolean hasOldFiles;

    private record Version(long size, Timestamp modified) {}

    private record Missing(TreePath at, ManifestEntry entry) {}

    /** Decides on one rename, and may note it. */
    interface Permission {
        boolean mayRename(byte[] from, FileScanner.Stat stat, byte[] to, ManifestEntry entry) throws IOException;
    }

    TargetRenamer(RestoreJob.Spec spec, PieceReader piece, IncludeFilter include, JobMonitor monitor) {
        this.spec = spec;
        this.piece = piece;
        this.include = include;
        this.monitor = monitor.silent();
        this.owners = new OwnerMapper(spec.numericOwners(), this.monitor);
    }

    @Override
    public void inBoth(byte[] path, FileScanner.Stat stat, ManifestEntry entry) throws IOException {
        if (!OverwriteCheck.shouldKeep(spec.overwrite(), entry, stat)) {
            hasOldFiles = true;
            growthBytes += Math.max(0, entry.dataBytes() - stat.blocks() * 512);
            replacedBytes += entry.dataBytes();
            largestReplacedBytes = Math.max(largestReplacedBytes, entry.dataBytes());
        }
    }

    @Override
    public void extra(int parentFd, byte[] path, FileScanner.Stat stat) throws IOException {
        hasOldFiles = true;
        if (stat.type() == ManifestEntry.Type.FILE
                && stat.links() == 1
                && spec.overwrite() == Overwrite.CHANGED
                && candidates.size() < (stat.size() < LARGE_FILE_BYTES ? 1 : 2) * MAX_CANDIDATES) {
            candidates.put(new Version(stat.size(), stat.modified()), path);
        }
    }

    @Override
    public void missing(TreePath folder, ManifestEntry entry) {
        missingMemory += entry.memory();
        if (missingMemory > MAX_MISSING_MEMORY) {
            growthBytes += BLOCK_BYTES + entry.dataBytes();
        } else if (RestoreJob.isAllowedName(entry.name(), spec)) {
            missing.add(new Missing(folder.child(entry.name()), entry));
        }
    }

    /** Renames what it can, after the walk. */
    void rename(int targetFd, Permission permission) throws IOException {
        if (!hasOldFiles) {
            return;
        }
        piece.endWalk();
        try (FolderHandles from = new FolderHandles(targetFd);
                FolderHandles to = new FolderHandles(targetFd);
                ContentComparer comparer = new ContentComparer(piece.header(), monitor)) {
            Renaming renaming = new Renaming(from, to, comparer, permission);
            for (Missing one : missing) {
                renaming.visit(one.at(), one.entry());
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** The free space that the restore needs while all old files stay until they are replaced; 0 if there are none. */
    long bytesNeededBesideOldFiles() {
        return hasOldFiles ? growthBytes + Math.min(replacedBytes, MAX_WRITERS * largestReplacedBytes) : 0;
    }

    /** Whether this file was renamed, and so has its entry's content and attributes. */
    boolean isRenamed(FileScanner.Stat stat) {
        return renamedInodes.contains(stat.inode());
    }

    int renamedCount() {
        return renamedInodes.size();
    }

    private final class Renaming {
        private final FolderHandles from;
        private final FolderHandles to;
        private final ContentComparer comparer;
        private final Permission permission;

        Renaming(FolderHandles from, FolderHandles to, ContentComparer comparer, Permission permission) {
            this.from = from;
            this.to = to;
            this.comparer = comparer;
            this.permission = permission;
        }

        void visit(TreePath at, ManifestEntry entry) throws IOException {
            monitor.checkCancelled();
            monitor.entry(entry);
            boolean isWanted = include.includes(at.bytes());
            if (entry.type() != ManifestEntry.Type.DIRECTORY) {
                if (isWanted && !renameTo(at.bytes(), entry)) {
                    growthBytes += BLOCK_BYTES + entry.dataBytes();
                }
            } else if (at.depth() <= MAX_DEPTH && (isWanted || include.leadsToInclude(at.bytes()))) {
                for (ManifestEntry inner : piece.entries(entry)) {
                    if (RestoreJob.isAllowedName(inner.name(), spec)) {
                        visit(at.child(inner.name()), inner);
                    }
                }
            }
        }

        /** Only a file that needs no new attributes is taken: its owner could have it open while it gains privileges. */
        private boolean renameTo(byte[] path, ManifestEntry entry) throws IOException {
            if (entry.type() != ManifestEntry.Type.FILE
                    || entry.hardlink() != 0
                    || entry.attributes().flags() != 0) {
                return false;
            }
            Iterator<byte[]> each = Iterators.limit(
                    candidates
                            .get(new Version(entry.size(), entry.attributes().modified()))
                            .iterator(),
                    MAX_TRIES);
            while (each.hasNext()) {
                byte[] old = each.next();
                try {
                    int folder = from.open(RestoreFolderManager.parent(old));
                    byte[] name = RestoreFolderManager.fileName(old);
                    FileScanner.Stat stat = Posix.stat(folder, name);
                    if (OverwriteCheck.looksUnchanged(entry, stat)
                            && OverwriteCheck.hasAttributes(entry, folder, name, stat, owners)
                            && comparer.hasSameContent(entry, folder, name)
                            && permission.mayRename(old, stat, path, entry)) {
                        Posix.renameNoReplace(
                                folder,
                                name,
                                openOrCreate(RestoreFolderManager.parent(path)),
                                RestoreFolderManager.fileName(path),
                                false);
                        renamedInodes.add(stat.inode());
                        each.remove();
                        return true;
                    }
                } catch (Posix.Failure e) {
                    // As across file systems. The file is then written and the old one removed.
                }
            }
            return false;
        }

        /** A new folder is private until the restore gives it its attributes. */
        private int openOrCreate(byte[] folder) throws Posix.Failure {
            try {
                return to.open(folder);
            } catch (Posix.Failure e) {
                if (e.errno() != Posix.ENOENT) {
                    throw e;
                }
                Posix.mkdirat(
                        openOrCreate(RestoreFolderManager.parent(folder)), RestoreFolderManager.fileName(folder), 0700);
                return to.open(folder);
            }
        }
    }
}
