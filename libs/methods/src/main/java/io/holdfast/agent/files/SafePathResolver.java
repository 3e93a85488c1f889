package io.holdfast.agent.files;

import io.holdfast.agent.files.FileScanner.Stat;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Resolves an absolute path name by name through descriptors, so that no folder can be swapped for a symlink meanwhile. The caller decides which symlinks to follow. Not thread-safe.
 */
final class SafePathResolver implements AutoCloseable {
    /** The same limit per path as in Linux. */
    private static final int MOST_LINKS = 40;

    private static final byte[] ROOT = {'/'};
    private static final byte[] HERE = {};

    private final Deque<byte[]> names = new ArrayDeque<>();
    private int folder = Posix.openat(Posix.AT_FDCWD, ROOT, SymlinkPolicy.STEP, 0);
    private int links;
    private boolean guarded = true;

    SafePathResolver(byte[] path) throws Posix.Failure {
        RestoreFolderManager.addNames(names, path);
    }

    /** Returns the unresolved components. The caller removes each as it proceeds. */
    Deque<byte[]> names() {
        return names;
    }

    int folder() {
        return folder;
    }

    Stat stat() throws Posix.Failure {
        return Posix.fstat(folder, HERE);
    }

    /** Records the next entry, and returns whether the path up to it is safe from changes by other users. */
    boolean isGuardedTo(Stat entry) throws Posix.Failure {
        guarded &= SymlinkPolicy.isGuarded(stat(), entry);
        return guarded;
    }

    boolean isEndless() {
        return links == MOST_LINKS;
    }

    void enter(byte[] name) throws Posix.Failure {
        int next = Posix.openat(folder, name, SymlinkPolicy.STEP, 0);
        Posix.close(folder);
        folder = next;
    }

    /** Prepends a symlink's target to the remaining components. Returns whether it is absolute, which restarts at the root. */
    boolean follow(byte[] name) throws Posix.Failure {
        links++;
        byte[] leadsTo = Posix.readlinkat(folder, name);
        boolean absolute = leadsTo.length > 0 && leadsTo[0] == '/';
        if (absolute) {
            enter(ROOT);
            guarded = true;
        }
        RestoreFolderManager.addNames(names, leadsTo);
        return absolute;
    }

    /** Opens the current folder; the caller closes the descriptor. */
    int open(int flags) throws Posix.Failure {
        return Posix.openat(folder, RestoreFolderManager.utf8("."), flags, 0);
    }

    @Override
    public void close() {
        Posix.close(folder);
    }
}
