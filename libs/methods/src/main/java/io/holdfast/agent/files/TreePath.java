package io.holdfast.agent.files;

import org.jspecify.annotations.Nullable;

/**
 * A relative path, stored as a name and a link to its parent. Siblings share the parent, so each name is stored once; as plain
 * bytes, the paths of 4,000 nested folders could take a gigabyte. Immutable; compared by identity.
 */
final class TreePath {
    /** The empty path. */
    static final TreePath ROOT = new TreePath(null, new byte[0], 0, 0);

    /** The heap overhead of an instance and its name array. */
    private static final int OBJECT_BYTES = 56;

    private final @Nullable TreePath parent;
    private final byte[] name;
    private final int length;
    private final int depth;

    private TreePath(@Nullable TreePath parent, byte[] name, int length, int depth) {
        this.parent = parent;
        this.name = name;
        this.length = length;
        this.depth = depth;
    }

    TreePath child(byte[] child) {
        int joined = Math.addExact(length == 0 ? 0 : length + 1, child.length);
        return new TreePath(this, child, joined, depth + 1);
    }

    /** Estimates the heap use of this path, excluding ancestors that it shares with {@code other}. */
    long unsharedHeapBytes(TreePath other) {
        long bytes = 0;
        TreePath beside = other;
        for (TreePath at = this; at != null && at != beside; at = at.parent) {
            while (beside != null && beside.depth > at.depth) {
                beside = beside.parent;
            }
            if (at == beside) {
                break;
            }
            bytes += OBJECT_BYTES + at.name.length;
        }
        return bytes;
    }

    /** The last name; empty for {@link #ROOT}. */
    byte[] name() {
        return name;
    }

    int depth() {
        return depth;
    }

    /** The names joined by slashes, in a new array; empty for {@link #ROOT}. */
    byte[] bytes() {
        byte[] path = new byte[length];
        int end = length;
        for (TreePath at = this; at != null && end > 0; at = at.parent) {
            end -= at.name.length;
            System.arraycopy(at.name, 0, path, end, at.name.length);
            if (end > 0) {
                path[--end] = '/';
            }
        }
        return path;
    }
}
