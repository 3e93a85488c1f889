package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.ManifestEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Restores hard links. The first name receives the content; the others are queued and linked when no file is being written. Used
 * only by the walking thread.
 */
final class HardLinkRestorer {
    private final SharedRestoreContext context;
    private final JobMonitor monitor;
    private final int targetFd;
    private final HardLinkIndex firstNames;
    private final SourceAncestorPaths ancestorPaths;
    private final List<Link> pendingLinks = new ArrayList<>();
    private boolean warnedIndexFull;

    private record Link(TreePath treePath, int inode) {
        byte[] path() {
            return treePath.bytes();
        }
    }

    HardLinkRestorer(
            SharedRestoreContext context, int targetFd, HardLinkIndex firstNames, SourceAncestorPaths ancestorPaths) {
        this.ancestorPaths = ancestorPaths;
        this.context = context;
        this.monitor = context.monitor();
        this.targetFd = targetFd;
        this.firstNames = firstNames;
    }

    /** Queues an additional name of a file for linking. Returns false if the caller must create the file itself. */
    boolean tryQueue(TreePath treePath, ManifestEntry entry) {
        if (entry.hardlink() != 0) {
            if (firstNames.putIfAbsent(entry.hardlink(), treePath) != null) {
                pendingLinks.add(new Link(treePath, entry.hardlink()));
                return true;
            }
            if (firstNames.isFull() && !warnedIndexFull) {
                warnedIndexFull = true;
                monitor.warning(
                        treePath.bytes(),
                        "more hard links than this agent has memory for: from here on each name"
                                + " becomes a file of its own. Restore folder by folder, or give the agent more memory (-Xmx)");
            }
        }
        return false;
    }

    int pendingCount() {
        return pendingLinks.size();
    }

    void createPendingLinks(FolderHandles folders) {
        try (FolderHandles from = new FolderHandles(targetFd)) {
            for (Link link : pendingLinks) {
                monitor.checkCancelled();
                TreePath firstName = firstNames.firstName(link.inode());
                if (firstName == null || context.isFailedInode(link.inode())) {
                    monitor.error(link.path(), "not restored: the target of this hard link was not restored");
                    continue;
                }
                byte[] first = firstName.bytes();
                try {
                    int source = from.open(RestoreFolderManager.parent(first));
                    if (ancestorPaths.forbidsSymlink(link.path())
                            && (Posix.stat(source, RestoreFolderManager.fileName(first))
                                                    .mode()
                                            & Posix.S_IFMT)
                                    == Posix.S_IFLNK) {
                        monitor.error(link.path(), "refused: " + SourceAncestorPaths.SYMLINK_REFUSAL);
                        continue;
                    }
                    int folder = folders.open(RestoreFolderManager.parent(link.path()));
                    byte[] name = RestoreFolderManager.fileName(link.path());
                    if (context.spec().overwrite().replaces()) {
                        byte[] temporary = context.temporaryName();
                        Posix.linkat(source, RestoreFolderManager.fileName(first), folder, temporary);
                        replace(folder, temporary, name);
                    } else {
                        Posix.linkat(source, RestoreFolderManager.fileName(first), folder, name);
                    }
                    monitor.countFile();
                } catch (Posix.Failure e) {
                    monitor.error(link.path(), "hard link not restored: " + e.getMessage());
                }
            }
        }
        pendingLinks.clear();
    }

    /** Renames over the old name, then unlinks the temporary one: rename(2) does nothing if both are links to one file. */
    private static void replace(int folder, byte[] temporary, byte[] name) throws Posix.Failure {
        try {
            Posix.renameat(folder, temporary, folder, name);
        } finally {
            try {
                Posix.unlinkat(folder, temporary, false);
            } catch (Posix.Failure e) {
                // Expected: the rename removed it.
            }
        }
    }
}
