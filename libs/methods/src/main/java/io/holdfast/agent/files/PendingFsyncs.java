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
    private static final int FEW = 32;
    private static final byte[] HERE = {};
    private static final byte[] ABOVE = {'.', '.'};

    private final List<TreePath> files = new ArrayList<>();
    private final List<TreePath> folders = new ArrayList<>();
    private boolean many;

    /** Records a restored entry. The caller also records each of its ancestors. */
    void add(TreePath at, ManifestEntry entry) {
        boolean file = entry.type() == ManifestEntry.Type.FILE;
        // Symlinks, pipes and devices cannot be opened for fsync.
        many |=
                files.size() + folders.size() == FEW
                        || !file && entry.type() != ManifestEntry.Type.DIRECTORY;
        if (!many) {
            (file ? files : folders).add(at);
        }
    }

    /**
     * Syncs all recorded entries and the target.
     *
     * @param isNew whether the restore created the target, and so perhaps its ancestors
     */
    void sync(int target, byte[] path, boolean isNew) throws IOException {
        if (many || !syncEach(target, isNew)) {
            Posix.syncfs(target, path);
        }
    }

    /** Returns false if an entry cannot be opened or synced individually. */
    private boolean syncEach(int target, boolean isNew) throws IOException {
        try (FolderHandles open = new FolderHandles(target)) {
            for (TreePath at : files) {
                int folder = open.open(RestoreFolderManager.parent(at.bytes()));
                try (OpenFile file = OpenFile.open(folder, at.name())) {
                    file.sync();
                }
            }
            for (TreePath at : folders) {
                Posix.fsync(open.open(at.bytes()), HERE);
            }
            Posix.fsync(target, HERE);
            if (isNew) {
                syncAbove(target);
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

    private static void syncAbove(int folder) throws Posix.Failure {
        int above = Posix.openat(folder, ABOVE, Posix.O_DIRECTORY, 0);
        try {
            FileScanner.Stat here = Posix.fstat(folder, HERE);
            FileScanner.Stat there = Posix.fstat(above, HERE);
            if (here.device() == there.device() && !here.isSameFile(there)) {
                Posix.fsync(above, HERE);
                syncAbove(above);
            }
        } finally {
            Posix.close(above);
        }
    }
}
