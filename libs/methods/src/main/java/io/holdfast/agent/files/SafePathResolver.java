package io.holdfast.agent.files;

import io.holdfast.agent.files.FileScanner.Stat;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Resolves an absolute path name by name through descriptors, so that no folder can be swapped for a symlink meanwhile. Its user
 * decides which symlinks it follows. Not thread-safe.
 */
final class SafePathResolver implements AutoCloseable {
    /** On one path, as in Linux. */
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

    /** The names that are still to be gone; its user takes out each. */
    Deque<byte[]> names() {
        return names;
    }

    /** The descriptor of where it stands. */
    int folder() {
        return folder;
    }

    /** Of where it stands. */
    Stat stat() throws Posix.Failure {
        return Posix.fstat(folder, HERE);
    }

    /** Notes the next entry, and answers whether no other user can have changed the way up to it. */
    boolean isGuardedTo(Stat entry) throws Posix.Failure {
        guarded &= SymlinkPolicy.isGuarded(stat(), entry);
        return guarded;
    }

    /** Whether it has followed as many symlinks as a path may have. */
    boolean isEndless() {
        return links == MOST_LINKS;
    }

    /** Goes into a folder. */
    void enter(byte[] name) throws Posix.Failure {
        int next = Posix.openat(folder, name, SymlinkPolicy.STEP, 0);
        Posix.close(folder);
        folder = next;
    }

    /** Puts what a symlink says before the other names. Answers whether that begins at the root, where it then stands. */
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

    /** Opens where it stands; the caller closes that. */
    int open(int flags) throws Posix.Failure {
        return Posix.openat(folder, RestoreFolderManager.utf8("."), flags, 0);
    }

    @Override
    public void close() {
        Posix.close(folder);
    }
}
