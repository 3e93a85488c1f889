package io.holdfast.agent.files;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps each hard-linked inode of a piece to its first name. A crafted piece can contain millions, so the map is bounded by memory;
 * every name of an untracked inode counts as its first. Names must arrive in tree walk order. Not thread-safe.
 */
final class HardLinkIndex {
    /** The heap use of a map entry, excluding the name. */
    private static final int ENTRY_BYTES = 80;

    private final Map<Integer, TreePath> firstNamesByInode = new HashMap<>();
    private final long maxBytes;
    private long usedBytes;
    private TreePath lastAdded = TreePath.ROOT;

    /** Uses up to a quarter of the heap: about 400,000 inodes in an agent. */
    HardLinkIndex() {
        this(Runtime.getRuntime().maxMemory() / 4);
    }

    HardLinkIndex(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the inode's first name, or null if this is the first, which is recorded unless the index is full. */
    @Nullable
    TreePath putIfAbsent(int inode, TreePath name) {
        TreePath first = firstNamesByInode.get(inode);
        if (first == null && !isFull()) {
            firstNamesByInode.put(inode, name);
            usedBytes += ENTRY_BYTES + name.unsharedHeapBytes(lastAdded);
            lastAdded = name;
        }
        return first;
    }

    @Nullable
    TreePath firstName(int inode) {
        return firstNamesByInode.get(inode);
    }

    boolean isFull() {
        return usedBytes >= maxBytes;
    }
}
