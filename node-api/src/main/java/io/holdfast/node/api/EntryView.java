package io.holdfast.node.api;

import org.jspecify.annotations.Nullable;

/**
 * One entry of a data piece's tree.
 *
 * @param path relative to the piece's root, lossy UTF-8
 * @param type {@code file}, {@code directory}, {@code symlink}, {@code hardlink}, {@code fifo}, ...;
 *     "more" for a marker that says how to see omitted entries
 * @param mode permission bits, as a number
 * @param uid numeric owner
 * @param gid numeric group
 * @param mtimeMicros modification time, microseconds since 1970
 * @param size bytes
 * @param linkTarget of a symbolic link
 * @param blockDevice true for a {@code device} that is a block device; otherwise absent
 * @param contentId of a file that is listed alone: equal only for equal content. It changes when the agent restarts
 */
public record EntryView(
        String path,
        String type,
        int mode,
        int uid,
        int gid,
        long mtimeMicros,
        long size,
        @Nullable String linkTarget,
        @Nullable Boolean blockDevice,
        @Nullable String contentId) {
    /** The marker entry that ends a truncated list. */
    public static EntryView more(int listed) {
        String text =
                "Only the first %s entries are listed. To see more, name a folder, or what is below it: holdfast ls BACKUP PATH"
                        .formatted(listed);
        return new EntryView(text, "more", 0, 0, 0, 0, 0, null, null, null);
    }

    /** The marker entry that ends a list in which some folders were not entered. */
    public static EntryView closed(long folders) {
        String text = (folders == 1 ? "1 folder is" : folders + " folders are")
                + " listed without what is below: too deep, or with too long a name, to be"
                + " restored. To look into one, name it: holdfast ls BACKUP PATH";
        return new EntryView(text, "more", 0, 0, 0, 0, 0, null, null, null);
    }

    /** Whether this is a marker for omitted entries. */
    public boolean tellsOfMore() {
        return type.equals("more");
    }
}
