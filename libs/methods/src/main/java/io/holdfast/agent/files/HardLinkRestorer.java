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
    private final SharedRestoreContext state;
    private final JobMonitor monitor;
    private final int target;
    private final HardLinkIndex firstNames;
    private final SourceAncestorPaths places;
    private final List<Link> links = new ArrayList<>();
    private boolean linksLost;

    private record Link(TreePath at, int inode) {
        byte[] path() {
            return at.bytes();
        }
    }

    HardLinkRestorer(
            SharedRestoreContext state,
            int target,
            HardLinkIndex firstNames,
            SourceAncestorPaths places) {
        this.places = places;
        this.state = state;
        this.monitor = state.monitor();
        this.target = target;
        this.firstNames = firstNames;
    }

    /** Queues an additional name of a file for linking. Returns false if the caller must create the file itself. */
    boolean takes(TreePath at, ManifestEntry entry) {
        if (entry.hardlink() != 0) {
            if (firstNames.before(entry.hardlink(), at) != null) {
                links.add(new Link(at, entry.hardlink()));
                return true;
            }
            if (firstNames.isFull() && !linksLost) {
                linksLost = true;
                monitor.warning(
                        at.bytes(),
                        "more hard links than this agent has memory for: from here on each name"
                                + " becomes a file of its own. Restore folder by folder, or give"
                                + " the agent more memory (-Xmx)");
            }
        }
        return false;
    }

    int waiting() {
        return links.size();
    }

    void make(FolderHandles folders) {
        try (FolderHandles from = new FolderHandles(target)) {
            for (Link link : links) {
                monitor.checkCancelled();
                TreePath firstName = firstNames.of(link.inode());
                if (firstName == null || state.isLost(link.inode())) {
                    monitor.error(
                            link.path(),
                            "not restored: the target of this hard link was not restored");
                    continue;
                }
                byte[] first = firstName.bytes();
                try {
                    int source = from.open(RestoreFolderManager.parent(first));
                    if (places.barsLink(link.path())
                            && (Posix.stat(source, RestoreFolderManager.last(first)).mode()
                                            & Posix.S_IFMT)
                                    == Posix.S_IFLNK) {
                        monitor.error(link.path(), "refused: " + SourceAncestorPaths.REDIRECTS);
                        continue;
                    }
                    int folder = folders.open(RestoreFolderManager.parent(link.path()));
                    byte[] name = RestoreFolderManager.last(link.path());
                    if (state.spec().overwrite().replaces()) {
                        byte[] temporary = state.temporaryName();
                        Posix.linkat(source, RestoreFolderManager.last(first), folder, temporary);
                        replace(folder, temporary, name);
                    } else {
                        Posix.linkat(source, RestoreFolderManager.last(first), folder, name);
                    }
                    monitor.countFile();
                } catch (Posix.Failure e) {
                    monitor.error(link.path(), "hard link not restored: " + e.getMessage());
                }
            }
        }
        links.clear();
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
