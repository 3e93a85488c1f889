package io.holdfast.agent.files;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maps each hard-linked inode of a piece to its first name. A crafted piece can contain millions, so the map is bounded by memory;
 * every name of an untracked inode counts as its first. Names must arrive in tree walk order. Not thread-safe.
 */
final class HardLinkIndex {
    /** Of an entry of the map, its key and its value, but for the name. */
    private static final int ENTRY_BYTES = 80;

    private final Map<Integer, TreePath> names = new HashMap<>();
    private final long most;
    private long bytes;
    private TreePath last = TreePath.TOP;

    /** As many as fit into a quarter of the memory: some 400,000 in that of an agent. */
    HardLinkIndex() {
        this(Runtime.getRuntime().maxMemory() / 4);
    }

    /** As many as fit into so many bytes, about. */
    HardLinkIndex(long most) {
        this.most = most;
    }

    /** The first name of an inode that has this one, too; null when this is the first. */
    @Nullable TreePath before(int inode, TreePath name) {
        TreePath first = names.get(inode);
        if (first == null && !isFull()) {
            names.put(inode, name);
            bytes += ENTRY_BYTES + name.memoryBeside(last);
            last = name;
        }
        return first;
    }

    /** The first name of an inode that {@link #before} has told of. */
    @Nullable TreePath of(int inode) {
        return names.get(inode);
    }

    /** Whether no more are remembered. */
    boolean isFull() {
        return bytes >= most;
    }
}
