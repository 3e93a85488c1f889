package io.holdfast.agent.files;

import io.holdfast.common.PathBytes;
import org.jspecify.annotations.Nullable;

/**
 * A listed file that the backup must read unless the cache shows it unchanged.
 *
 * @param inode null unless the file has hard links
 * @param before the file's cache entry, if any
 */
@SuppressWarnings("ArrayRecordComponent")
record FileToRead(
        FolderInProgress folder,
        byte[] name,
        FileScanner.Stat stat,
        @Nullable HardLinkedFile inode,
        FileCache.@Nullable CachedFile before) {
    /** Returns the path relative to the source. */
    byte[] path() {
        return PathBytes.join(folder.path(), name);
    }
}
