package io.holdfast.drill.tree;

/**
 * One difference between two trees at one path.
 *
 * @param path printable, relative to the root; {@code .} is the root
 * @param kind what differs
 * @param expected as it is in the first tree
 * @param actual as it is in the second tree
 */
public record TreeDifference(String path, Kind kind, String expected, String actual) {
    /** What can differ. */
    public enum Kind {
        /** In the first tree only. */
        MISSING,
        /** In the second tree only. */
        EXTRA,
        /** Different file types. */
        TYPE,
        /** Different content. */
        CONTENT,
        /** Different permission bits. */
        MODE,
        /** A different user or group. */
        OWNER,
        /** A different modification time, compared to the nanosecond. */
        MTIME,
        /** A different symbolic link target. */
        LINK_TARGET,
        /** Hard-linked to different paths. */
        HARD_LINK,
        /** Different extended attributes. */
        XATTR,
        /** Different {@code chattr} flags. */
        FLAGS,
        /** A different device number. */
        DEVICE,
        /** Could not be read in one of the trees. */
        UNREAD
    }

    @Override
    public String toString() {
        return "%s: %s, expected %s, found %s"
                .formatted(path, kind.name().toLowerCase(java.util.Locale.ROOT).replace('_', ' '), expected, actual);
    }
}
