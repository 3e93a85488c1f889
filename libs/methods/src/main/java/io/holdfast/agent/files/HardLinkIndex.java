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

    private final Map<Integer, TreePath> names = new HashMap<>();
    private final long most;
    private long bytes;
    private TreePath last = TreePath.TOP;

    /** Uses up to a quarter of the heap: about 400,000 inodes in an agent. */
    HardLinkIndex() {
        this(Runtime.getRuntime().maxMemory() / 4);
    }

    HardLinkIndex(long most) {
        this.most = most;
    }

    /** Returns the inode's first name, or null if this is the first, which is recorded unless the index is full. */
    @Nullable TreePath before(int inode, TreePath name) {
        TreePath first = names.get(inode);
        if (first == null && !isFull()) {
            names.put(inode, name);
            bytes += ENTRY_BYTES + name.memoryBeside(last);
            last = name;
        }
        return first;
    }

    @Nullable TreePath of(int inode) {
        return names.get(inode);
    }

    boolean isFull() {
        return bytes >= most;
    }
}
