package io.holdfast.agent.files;

import org.jspecify.annotations.Nullable;

/**
 * A listed file that the backup must read unless the cache shows it unchanged.
 *
 * @param inode null when the file has one name
 * @param before what the cache knows of an earlier state of the file
 */
@SuppressWarnings("ArrayRecordComponent")
record FileToRead(
        FolderInProgress folder,
        byte[] name,
        FileScanner.Stat stat,
        @Nullable HardLinkedFile inode,
        FileCache.@Nullable Known before) {
    /** Below the source. */
    byte[] path() {
        return PathBytes.join(folder.path(), name);
    }
}
