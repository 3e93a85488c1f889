package io.holdfast.agent.files;

import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Inspects what exists in a restore's target, and decides whether it stays. */
final class OverwriteCheck {
    private static final FileScanner SCANNER = new FileScanner(FileScanner.Rules.of(List.of()));

    private OverwriteCheck() {}

    /** Compares an existing file with an entry of the same type, size and time. */
    interface Comparison {
        boolean isSame(ManifestEntry entry, int folderFd, TreePath at, FileScanner.Stat stat) throws IOException;

        /** @param sync null for a restore that only compares content */
        static Comparison of(ContentComparer comparer, @Nullable TargetSync sync, OwnerMapper owners) {
            Comparison content = (entry, folderFd, at, _) -> comparer.hasSameContent(entry, folderFd, at.name());
            return sync == null ? content : sync.comparison(content, owners);
        }
    }

    /** Does not follow symlinks. */
    static FileScanner.@Nullable Stat statOrNull(FolderHandles folders, byte[] path) throws Posix.Failure {
        try {
            return Posix.stat(folders.open(RestoreFolderManager.parent(path)), RestoreFolderManager.fileName(path));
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
    static boolean shouldKeep(
            Overwrite mode,
            ManifestEntry backup,
            TreePath treePath,
            FolderHandles folders,
            HardLinkIndex hardLinks,
            OwnerMapper owners,
            Comparison comparison)
            throws IOException {
        FileScanner.Stat existing = statOrNull(folders, treePath.bytes());
        if (existing == null || !shouldKeep(mode, backup, existing)) {
            return false;
        }
        if (mode == Overwrite.CHANGED && backup.hardlink() != 0 && hardLinks.firstName(backup.hardlink()) != null) {
            return false; // it looks unchanged, but may no longer be linked to the first name
        }
        boolean linkable = backup.hardlink() != 0 && isLinkable(backup, existing, owners);
        if ((linkable || mode == Overwrite.CHANGED)
                && !comparison.isSame(
                        backup, folders.open(RestoreFolderManager.parent(treePath.bytes())), treePath, existing)) {
            return mode != Overwrite.CHANGED;
        }
        if (linkable) {
            hardLinks.putIfAbsent(backup.hardlink(), treePath);
        }
        return true;
    }

    /** Decides by attributes alone. Returns false for a folder, so that the restore reports the conflict. */
    static boolean shouldKeep(Overwrite mode, ManifestEntry backup, FileScanner.Stat existing) throws IOException {
        if (existing.type() == ManifestEntry.Type.DIRECTORY) {
            return false;
        }
        return switch (mode) {
            case REFUSE, ALWAYS -> false;
            case NEVER -> true;
            case OLDER -> existing.modified().compareTo(backup.attributes().modified()) >= 0;
            case CHANGED -> looksUnchanged(backup, existing);
        };
    }

    /** Whether owner, group and mode match as well, so that other names may be linked to the file. */
    private static boolean isLinkable(ManifestEntry backup, FileScanner.Stat existing, OwnerMapper owners)
            throws IOException {
        return looksUnchanged(backup, existing)
                && existing.uid() == owners.uid(backup.attributes())
                && existing.gid() == owners.gid(backup.attributes())
                && (existing.mode() & 07777) == backup.attributes().mode();
    }

    /** Compares type, modification time and, for a regular file, size. */
    static boolean looksUnchanged(ManifestEntry backup, FileScanner.Stat existing) throws IOException {
        return existing.type() == backup.type()
                && existing.modified().equals(backup.attributes().modified())
                && (backup.type() != ManifestEntry.Type.FILE || existing.size() == backup.size());
    }

    /**
     * Whether a file has the entry's permissions, owner and extended attributes.
     *
     * @param name empty for the folder itself
     */
    static boolean hasAttributes(
            ManifestEntry entry, int folderFd, byte[] name, FileScanner.Stat stat, OwnerMapper owners)
            throws IOException {
        FileAttributes wanted = entry.attributes();
        SortedMap<String, byte[]> wantedXattrs = owners.xattrs(wanted);
        SortedMap<String, byte[]> xattrs = SCANNER.xattrs(folderFd, name);
        if (!wantedXattrs.containsKey(FileScanner.SELINUX_LABEL)) {
            xattrs.remove(FileScanner.SELINUX_LABEL); // a new file would get one too
        }
        return (stat.mode() & 07777) == wanted.mode()
                && (!Posix.isRoot() || (stat.uid() == owners.uid(wanted) && stat.gid() == owners.gid(wanted)))
                && xattrs.keySet().equals(wantedXattrs.keySet())
                && xattrs.entrySet().stream()
                        .allMatch(xattr -> Arrays.equals(xattr.getValue(), wantedXattrs.get(xattr.getKey())));
    }
}
