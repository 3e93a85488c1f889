package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;

/**
 * The files and folders that a restore has yet to sync to disk. A few files are synced one by one: {@code syncfs} would also wait for all
 * that others have written to that file system, which on a busy server can be gigabytes. Confined to the thread that walks the manifest.
 */
final class PendingFsyncs {
    private static final int MAX_INDIVIDUAL_SYNCS = 32;
    private static final byte[] EMPTY_PATH = {};
    private static final byte[] PARENT_FOLDER = {'.', '.'};

    private final List<TreePath> files = new ArrayList<>();
    private final List<TreePath> folders = new ArrayList<>();
    private boolean needsSyncfs;

    /** Records a restored entry. The caller also records each of its ancestors. */
    void add(TreePath treePath, ManifestEntry entry) {
        boolean file = entry.type() == ManifestEntry.Type.FILE;
        // Symlinks, pipes and devices cannot be opened for fsync.
        needsSyncfs |= files.size() + folders.size() == MAX_INDIVIDUAL_SYNCS
                || !file && entry.type() != ManifestEntry.Type.DIRECTORY;
        if (!needsSyncfs) {
            (file ? files : folders).add(treePath);
        }
    }

    /**
     * Syncs all recorded entries and the target.
     *
     * @param isNew whether the restore created the target, and so perhaps its ancestors
     */
    void sync(int targetFd, byte[] path, boolean isNew) throws IOException {
        if (needsSyncfs || !syncEach(targetFd, isNew)) {
            Posix.syncfs(targetFd, path);
        }
    }

    /** Returns false if an entry cannot be opened or synced individually. */
    private boolean syncEach(int targetFd, boolean isNew) throws IOException {
        try (FolderHandles open = new FolderHandles(targetFd)) {
            for (TreePath treePath : files) {
                int folder = open.open(RestoreFolderManager.parent(treePath.bytes()));
                try (OpenFile file = OpenFile.open(folder, treePath.name())) {
                    file.sync();
                }
            }
            for (TreePath treePath : folders) {
                Posix.fsync(open.open(treePath.bytes()), EMPTY_PATH);
            }
            Posix.fsync(targetFd, EMPTY_PATH);
            if (isNew) {
                syncAncestors(targetFd);
            }
            return true;
        } catch (Posix.Failure e) {
            if (e.isGone() || e.errno() == Posix.EACCES || e.errno() == Posix.EINVAL) {
                return false;
            }
            throw e; // the kernel reports a write error only once
        } catch (FileSystemException e) {
            return false;
        }
    }

    private static void syncAncestors(int folder) throws Posix.Failure {
        int above = Posix.openat(folder, PARENT_FOLDER, Posix.O_DIRECTORY, 0);
        try {
            FileScanner.Stat here = Posix.fstat(folder, EMPTY_PATH);
            FileScanner.Stat there = Posix.fstat(above, EMPTY_PATH);
            if (here.device() == there.device() && !here.isSameFile(there)) {
                Posix.fsync(above, EMPTY_PATH);
                syncAncestors(above);
            }
        } finally {
            Posix.close(above);
        }
    }
}
