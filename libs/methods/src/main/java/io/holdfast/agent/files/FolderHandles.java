package io.holdfast.agent.files;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Opens folders below a root one level at a time, by parent descriptor, without following symlinks. Swapping a folder for a symlink
 * during a job causes an error, and path length is unlimited. Keeps the last path open for its neighbours. One per thread; the root
 * descriptor is shared and not closed here.
 */
class FolderHandles implements AutoCloseable {
    private final int rootFd;
    private final SnapshotView view;
    private final List<byte[]> names = new ArrayList<>();
    private final List<Integer> descriptors = new ArrayList<>();

    FolderHandles(int rootFd) {
        this(rootFd, SnapshotView.NONE);
    }

    /** Opens folders through a view that may span several snapshots. */
    FolderHandles(int rootFd, SnapshotView view) {
        this.rootFd = rootFd;
        this.view = view;
    }

    /**
     * Returns a folder's descriptor, valid until another folder is opened.
     *
     * @param relative the path below the root; empty for the root
     */
    final int open(byte[] relative) throws Posix.Failure {
        int depth = 0;
        int from = 0;
        while (from < relative.length) {
            int to = from;
            while (to < relative.length && relative[to] != '/') {
                to++;
            }
            if (depth == names.size()
                    || !Arrays.equals(names.get(depth), 0, names.get(depth).length, relative, from, to)) {
                byte[] name = Arrays.copyOfRange(relative, from, to);
                truncate(depth);
                int fd = view.open(depth == 0 ? rootFd : descriptors.get(depth - 1), name, relative, to);
                names.add(name);
                descriptors.add(fd);
            }
            depth++;
            from = to + 1;
        }
        truncate(depth);
        return depth == 0 ? rootFd : descriptors.get(depth - 1);
    }

    private void truncate(int depth) {
        while (names.size() > depth) {
            names.removeLast();
            Posix.close(descriptors.removeLast());
        }
    }

    @Override
    public void close() {
        truncate(0);
    }
}
