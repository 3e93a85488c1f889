package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;

/**
 * Removes a restored tree, including unreadable folders, immutable files and paths longer than PATH_MAX. Works by folder
 * descriptors and follows no symlinks. Folders deeper than {@link #MAX_DEPTH} are first moved to the top; nothing else is
 * moved, since that needs free space. Not thread-safe.
 */
public final class TreeRemoval {
    /** The number of names that each level holds in memory, however large the folder is. */
    static final int BATCH_SIZE = 2_000;

    /** Immutable and append-only. */
    private static final int BLOCKING_FLAGS = 0x10 | 0x20;

    private static final int OWNER_ONLY_MODE = 0700;
    private static final int MAX_DEPTH = 32;

    private final int rootFd;
    private final UUID movedNamePrefix = UUID.randomUUID();
    private long movedCount;

    private TreeRemoval(int rootFd) {
        this.rootFd = rootFd;
    }

    /**
     * Removes the tree if it exists.
     *
     * @param tree absolute, and not the root
     */
    public static void remove(Path tree) throws IOException {
        byte[] path = PathBytes.of(tree);
        byte[] name = PathBytes.name(tree);
        byte[] parent = Arrays.copyOf(path, path.length - name.length);
        int folder;
        try {
            folder = Posix.openat(Posix.AT_FDCWD, parent, Posix.O_DIRECTORY, 0);
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return;
            }
            throw e;
        }
        try {
            if (!exists(folder, name)) {
                return;
            }
            if (!isFolder(folder, name)) {
                unlink(folder, name);
                return;
            }
            int rootFd = openWritable(folder, name);
            try {
                new TreeRemoval(rootFd).removeContents();
            } finally {
                Posix.close(rootFd);
            }
            Posix.unlinkat(folder, name, true);
        } finally {
            Posix.close(folder);
        }
    }

    private static boolean exists(int folder, byte[] name) throws Posix.Failure {
        try {
            Posix.stat(folder, name);
            return true;
        } catch (Posix.Failure e) {
            if (e.errno() == Posix.ENOENT) {
                return false;
            }
            throw e;
        }
    }

    private static boolean isFolder(int folder, byte[] name) throws IOException {
        return Posix.stat(folder, name).type() == ManifestEntry.Type.DIRECTORY;
    }

    private void removeContents() throws IOException {
        for (List<byte[]> names = nextBatch(rootFd, new byte[0]);
                !names.isEmpty();
                names = nextBatch(rootFd, new byte[0])) {
            for (byte[] name : names) {
                if (isFolder(rootFd, name)) {
                    removeFolder(rootFd, name, 1);
                } else {
                    unlink(rootFd, name);
                }
            }
        }
    }

    private void removeFolder(int parent, byte[] name, int level) throws IOException {
        int folder = openWritable(parent, name);
        try {
            for (List<byte[]> names = nextBatch(folder, name); !names.isEmpty(); names = nextBatch(folder, name)) {
                for (byte[] below : names) {
                    removeOrMoveUp(folder, below, level);
                }
            }
        } finally {
            Posix.close(folder);
        }
        Posix.unlinkat(parent, name, true);
    }

    private void removeOrMoveUp(int folder, byte[] name, int level) throws IOException {
        if (!isFolder(folder, name)) {
            unlink(folder, name);
        } else if (level < MAX_DEPTH) {
            removeFolder(folder, name, level + 1);
        } else {
            Posix.close(openWritable(folder, name)); // an immutable folder cannot be moved
            byte[] next = (movedNamePrefix + "-" + ++movedCount).getBytes(StandardCharsets.US_ASCII);
            Posix.renameNoReplace(folder, name, rootFd, next, true);
        }
    }

    private static List<byte[]> nextBatch(int folder, byte[] path) throws Posix.Failure {
        return Posix.listMatching(folder, path, BATCH_SIZE, _ -> true);
    }

    /** Opens a folder and makes it writable. */
    private static int openWritable(int parent, byte[] name) throws Posix.Failure {
        int flags = Posix.O_DIRECTORY | Posix.O_NOFOLLOW;
        int folder;
        try {
            folder = Posix.openat(parent, name, flags, 0);
        } catch (Posix.Failure e) {
            if (e.errno() != Posix.EACCES) {
                throw e;
            }
            int closed = Posix.openat(parent, name, flags | Posix.O_PATH, 0);
            try {
                Posix.fchmod(closed, OWNER_ONLY_MODE, name);
            } finally {
                Posix.close(closed);
            }
            folder = Posix.openat(parent, name, flags, 0);
        }
        try {
            clearBlockingFlags(folder, name);
            Posix.fchmod(folder, OWNER_ONLY_MODE, name);
            return folder;
        } catch (Posix.Failure e) {
            Posix.close(folder);
            throw e;
        }
    }

    private static void clearBlockingFlags(int fd, byte[] name) throws Posix.Failure {
        int flags = Posix.flags(fd, name);
        if ((flags & BLOCKING_FLAGS) != 0) {
            Posix.setFlags(fd, flags & ~BLOCKING_FLAGS, name);
        }
    }

    private static void unlink(int folder, byte[] name) throws Posix.Failure {
        try {
            Posix.unlinkat(folder, name, false);
        } catch (Posix.Failure e) {
            if (e.errno() != Posix.EPERM) {
                throw e;
            }
            int file = Posix.openat(folder, name, Posix.O_RDONLY | Posix.O_NONBLOCK | Posix.O_NOFOLLOW, 0);
            try {
                clearBlockingFlags(file, name);
            } finally {
                Posix.close(file);
            }
            Posix.unlinkat(folder, name, false);
        }
    }
}
