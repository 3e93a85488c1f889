package io.holdfast.drill.tree;

import java.time.Instant;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The content digest and metadata of one path. Symbolic links are not followed.
 *
 * @param type what it is
 * @param mode permission bits with set-uid, set-gid and sticky, 0 to 07777
 * @param uid owner
 * @param gid group
 * @param modified when its content was last changed
 * @param size bytes of content of a regular file, otherwise 0
 * @param sha256 hexadecimal digest of the content of a regular file, otherwise empty
 * @param target printable target of a symbolic link, otherwise empty
 * @param device number of a block or character device, otherwise 0
 * @param linkedWith the first path, in order, that is the same file; empty when it stands alone
 * @param flags what {@code chattr} sets, of files and folders
 * @param attributes extended attributes in hexadecimal, sorted by name
 * @param unread why some of this could not be read; normally empty
 */
public record TreeEntry(
        Type type,
        int mode,
        long uid,
        long gid,
        Instant modified,
        long size,
        String sha256,
        String target,
        long device,
        String linkedWith,
        int flags,
        SortedMap<String, String> attributes,
        Optional<String> unread) {
    public TreeEntry {
        attributes = Collections.unmodifiableSortedMap(new TreeMap<>(attributes));
    }

    public enum Type {
        FILE,
        DIRECTORY,
        SYMLINK,
        FIFO,
        SOCKET,
        BLOCK_DEVICE,
        CHARACTER_DEVICE,
        OTHER;

        /** The type in a Unix mode. */
        static Type ofMode(int mode) {
            return switch (mode & 0170000) {
                case 0100000 -> FILE;
                case 0040000 -> DIRECTORY;
                case 0120000 -> SYMLINK;
                case 0010000 -> FIFO;
                case 0140000 -> SOCKET;
                case 0060000 -> BLOCK_DEVICE;
                case 0020000 -> CHARACTER_DEVICE;
                default -> OTHER;
            };
        }
    }

    /** Returns a copy that is marked as a hard link to {@code first}. */
    TreeEntry linkedWith(String first) {
        return new TreeEntry(
                type, mode, uid, gid, modified, size, sha256, target, device, first, flags, attributes, unread);
    }

    static SortedMap<String, String> toHexValues(SortedMap<String, byte[]> raw) {
        SortedMap<String, String> hex = new TreeMap<>();
        raw.forEach((name, value) -> hex.put(name, HexFormat.of().formatHex(value)));
        return hex;
    }
}
