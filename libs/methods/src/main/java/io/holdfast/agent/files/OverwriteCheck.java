package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Inspects what exists in a restore's target, and decides whether it stays. */
final class OverwriteCheck {
    private OverwriteCheck() {}

    /** What has this path below the first folder, not following a symlink; null for nothing. */
    static FileScanner.@Nullable Stat at(FolderHandles folders, byte[] path) throws Posix.Failure {
        try {
            return Posix.stat(
                    folders.open(RestoreFolderManager.parent(path)),
                    RestoreFolderManager.last(path));
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return null;
            }
            throw e;
        }
    }

    /**
     * Whether something stands where a file of a backup would be restored to, and is not to be replaced.
     *
     * @param names gets the file's name, where others may become links to it
     */
    static boolean stays(
            Overwrite how,
            ManifestEntry backup,
            TreePath at,
            FolderHandles folders,
            HardLinkIndex names,
            OwnerMapper owners,
            ContentComparer content)
            throws IOException {
        FileScanner.Stat found = at(folders, at.bytes());
        if (found == null || !stays(how, backup, found)) {
            return false;
        }
        if (how == Overwrite.CHANGED
                && backup.hardlink() != 0
                && names.of(backup.hardlink()) != null) {
            return false; // it looks the same, and may be no link to the first name any more
        }
        boolean linkable = backup.hardlink() != 0 && isSameToAll(backup, found, owners);
        if ((linkable || how == Overwrite.CHANGED)
                && !content.isSame(
                        backup, folders.open(RestoreFolderManager.parent(at.bytes())), at.name())) {
            return how != Overwrite.CHANGED;
        }
        if (linkable) {
            names.before(backup.hardlink(), at);
        }
        return true;
    }

    /** Whether, by its attributes alone, {@code found} stays where a file would be restored to. A folder is in its way: that is told. */
    static boolean stays(Overwrite how, ManifestEntry backup, FileScanner.Stat found)
            throws IOException {
        if (found.type() == ManifestEntry.Type.DIRECTORY) {
            return false;
        }
        return switch (how) {
            case REFUSE, ALWAYS -> false;
            case NEVER -> true;
            case OLDER -> found.modified().compareTo(backup.attributes().modified()) >= 0;
            case CHANGED -> isSame(backup, found);
        };
    }

    /** The same, also in whose it is and who may use it: then other names may become links to it. */
    private static boolean isSameToAll(
            ManifestEntry backup, FileScanner.Stat found, OwnerMapper owners) throws IOException {
        return isSame(backup, found)
                && found.uid() == owners.uid(backup.attributes())
                && found.gid() == owners.gid(backup.attributes())
                && (found.mode() & 07777) == backup.attributes().mode();
    }

    /** Whether it looks as it was backed up: its kind, its time and, of a file, its size. */
    private static boolean isSame(ManifestEntry backup, FileScanner.Stat found) throws IOException {
        return found.type() == backup.type()
                && found.modified().equals(backup.attributes().modified())
                && (backup.type() != ManifestEntry.Type.FILE || found.size() == backup.size());
    }
}
