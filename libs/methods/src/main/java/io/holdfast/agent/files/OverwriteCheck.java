package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Inspects what exists in a restore's target, and decides whether it stays. */
final class OverwriteCheck {
    private OverwriteCheck() {}

    /** Does not follow symlinks. */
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
     * Whether an existing file at the entry's path is to be kept.
     *
     * @param hardLinks receives the path if other names may be linked to the kept file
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
            return false; // it looks unchanged, but may no longer be linked to the first name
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

    /** Decides by attributes alone. Returns false for a folder, so that the restore reports the conflict. */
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

    /** Whether owner, group and mode match as well, so that other names may be linked to the file. */
    private static boolean isSameToAll(
            ManifestEntry backup, FileScanner.Stat found, OwnerMapper owners) throws IOException {
        return isSame(backup, found)
                && found.uid() == owners.uid(backup.attributes())
                && found.gid() == owners.gid(backup.attributes())
                && (found.mode() & 07777) == backup.attributes().mode();
    }

    /** Compares type, modification time and, for a regular file, size. */
    private static boolean isSame(ManifestEntry backup, FileScanner.Stat found) throws IOException {
        return found.type() == backup.type()
                && found.modified().equals(backup.attributes().modified())
                && (backup.type() != ManifestEntry.Type.FILE || found.size() == backup.size());
    }
}
