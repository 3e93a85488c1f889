package io.holdfast.agent.files;

import io.holdfast.agent.files.FileScanner.Stat;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Resolves an absolute path name by name through descriptors, so that no folder can be swapped for a symlink meanwhile. The caller decides which symlinks to follow. Not thread-safe.
 */
final class SafePathResolver implements AutoCloseable {
    /** The same limit per path as in Linux. */
    private static final int MAX_SYMLINKS = 40;

    private static final byte[] ROOT = {'/'};
    private static final byte[] EMPTY_PATH = {};

    private final Deque<byte[]> remaining = new ArrayDeque<>();
    private int currentFd = Posix.openat(Posix.AT_FDCWD, ROOT, SymlinkPolicy.TRAVERSE_FLAGS, 0);
    private int symlinksFollowed;
    private boolean trusted = true;

    SafePathResolver(byte[] path) throws Posix.Failure {
        RestoreFolderManager.pushComponents(remaining, path);
    }

    /** Returns the unresolved components. The caller removes each as it proceeds. */
    Deque<byte[]> remainingNames() {
        return remaining;
    }

    int currentFd() {
        return currentFd;
    }

    Stat statCurrent() throws Posix.Failure {
        return Posix.fstat(currentFd, EMPTY_PATH);
    }

    /** Records the next entry, and returns whether the path up to it is safe from changes by other users. */
    boolean isTrustedUpTo(Stat entry) throws Posix.Failure {
        trusted &= SymlinkPolicy.isTamperProof(statCurrent(), entry);
        return trusted;
    }

    boolean isAtSymlinkLimit() {
        return symlinksFollowed == MAX_SYMLINKS;
    }

    void enter(byte[] name) throws Posix.Failure {
        int next = Posix.openat(currentFd, name, SymlinkPolicy.TRAVERSE_FLAGS, 0);
        Posix.close(currentFd);
        currentFd = next;
    }

    /** Prepends a symlink's target to the remaining components. Returns whether it is absolute, which restarts at the root. */
    boolean follow(byte[] name) throws Posix.Failure {
        symlinksFollowed++;
        byte[] leadsTo = Posix.readlinkat(currentFd, name);
        boolean absolute = leadsTo.length > 0 && leadsTo[0] == '/';
        if (absolute) {
            enter(ROOT);
            trusted = true;
        }
        RestoreFolderManager.pushComponents(remaining, leadsTo);
        return absolute;
    }

    /** Opens the current folder; the caller closes the descriptor. */
    int open(int flags) throws Posix.Failure {
        return Posix.openat(currentFd, RestoreFolderManager.utf8("."), flags, 0);
    }

    @Override
    public void close() {
        Posix.close(currentFd);
    }
}
