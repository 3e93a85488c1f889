package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;

/**
 * The files and folders that a restore has yet to sync to disk. A few files are synced one by one: {@code syncfs} would also wait for all
 * that others have written to that file system, which on a busy server can be gigabytes. For the walking thread alone.
 */
final class PendingFsyncs {
    private static final int FEW = 32;
    private static final byte[] HERE = {};
    private static final byte[] ABOVE = {'.', '.'};

    private final List<TreePath> files = new ArrayList<>();
    private final List<TreePath> folders = new ArrayList<>();
    private boolean many;

    /** Notes something below the target; each folder on its way is noted, too. */
    void add(TreePath at, ManifestEntry entry) {
        boolean file = entry.type() == ManifestEntry.Type.FILE;
        // Links, pipes and devices cannot be opened for it.
        many |=
                files.size() + folders.size() == FEW
                        || !file && entry.type() != ManifestEntry.Type.DIRECTORY;
        if (!many) {
            (file ? files : folders).add(at);
        }
    }

    /**
     * Returns when all that was noted is on disk, and the target itself.
     *
     * @param isNew whether the target was made, and so perhaps folders above it
     */
    void sync(int target, byte[] path, boolean isNew) throws IOException {
        if (many || !syncEach(target, isNew)) {
            Posix.syncfs(target, path);
        }
    }

    /** False when one of them cannot be opened, or is of a kind that cannot be synced alone. */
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
            throw e; // the kernel tells only once that a write has failed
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
