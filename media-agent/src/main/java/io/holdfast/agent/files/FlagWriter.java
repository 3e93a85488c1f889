package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Gives restored files and folders the flags that {@code chattr} sets. Most flags are set at once; those that would
 * hinder the restore are set last. Thread-safe.
 */
final class FlagWriter {
    /** Files and folders that wait for their last flags. */
    private static final int MAX_FLAGGED = 100_000;

    /** Immutable and append-only would hinder the restore itself, synchronous ones slow it down. */
    private static final int LAST_FLAGS = 0x10 | 0x20 | 0x8 | 0x10000;

    /** What chattr calls them, by number of the bit. */
    private static final String FLAG_LETTERS = "sucSiadA..m...jtDT.....C";

    private final RestoreState state;
    private final JobMonitor monitor;
    private final Queue<Flagged> flagged = new LinkedBlockingQueue<>(MAX_FLAGGED);

    /**
     * What gets its last flags when nothing else is to be done with it. Many may wait, so it keeps nothing of the manifest.
     *
     * @param linked whether it may still get other names
     */
    private record Flagged(TreePath at, FileScanner.Stat found, int flags, boolean linked) {
        byte[] path() {
            return at.bytes();
        }
    }

    FlagWriter(RestoreState state) {
        this.state = state;
        this.monitor = state.monitor();
    }

    /** Sets and clears the flags that do not hinder what is still to be done with the file. */
    void setFirst(int fd, byte[] path, ManifestEntry entry) throws Posix.Failure {
        setFlags(fd, path, entry.attributes().flags() & ~LAST_FLAGS, entry.attributes().flags());
    }

    /** Whether an entry has flags that must wait. */
    static boolean hasLast(ManifestEntry entry) {
        return (entry.attributes().flags() & LAST_FLAGS) != 0;
    }

    /** Keeps the flags that must wait for {@link #setLast}. */
    void setLater(TreePath at, ManifestEntry entry, FileScanner.Stat found) {
        int flags = entry.attributes().flags();
        if (hasLast(entry)
                && !flagged.offer(new Flagged(at, found, flags, entry.hardlink() != 0))) {
            monitor.warning(
                    at.bytes(),
                    "flags not restored: "
                            + MAX_FLAGGED
                            + " others wait for theirs; restore it by its path");
        }
    }

    /**
     * Sets the flags that make things immutable.
     *
     * @param last whether no file gets another name any more, which an immutable one cannot
     */
    void setLast(OpenFolders folders, boolean last) {
        List<Flagged> later = new ArrayList<>();
        for (Flagged one = flagged.poll(); one != null; one = flagged.poll()) {
            if (!last && one.linked()) {
                later.add(one);
                continue;
            }
            try {
                int folder = folders.open(TargetFolders.parent(one.path()));
                byte[] name = TargetFolders.last(one.path());
                int fd =
                        Posix.openat(
                                folder,
                                name.length == 0 ? TargetFolders.utf8(".") : name,
                                Posix.O_RDONLY | Posix.O_NONBLOCK | Posix.O_NOFOLLOW,
                                0);
                try {
                    if (state.isSame(one.path(), one.found(), Posix.fstat(fd, one.path()))) {
                        setFlags(fd, one.path(), one.flags(), LAST_FLAGS);
                    }
                } finally {
                    Posix.close(fd);
                }
            } catch (Posix.Failure e) {
                monitor.warning(one.path(), "flags not restored: " + e.getMessage());
            }
        }
        flagged.addAll(later);
    }

    /**
     * Sets the flags of an open file to exactly {@code flags}.
     *
     * @param told those whose failure is told; others were inherited, and may stay
     */
    private void setFlags(int fd, byte[] path, int flags, int told) throws Posix.Failure {
        int now = Posix.flags(fd, path);
        int wanted = now & ~FileAttributes.SETTABLE_FLAGS | flags;
        if (now == wanted) {
            return;
        }
        try {
            Posix.setFlags(fd, wanted, path);
        } catch (Posix.Failure all) {
            // Some file systems have only some of them.
            StringBuilder lost = new StringBuilder();
            for (int bits = now ^ wanted; bits != 0; bits &= bits - 1) {
                int bit = Integer.lowestOneBit(bits);
                try {
                    Posix.setFlags(fd, now ^ bit, path);
                    now ^= bit;
                } catch (Posix.Failure e) {
                    if ((told & bit) != 0) {
                        lost.append(FLAG_LETTERS.charAt(Integer.numberOfTrailingZeros(bit)));
                    }
                }
            }
            if (!lost.isEmpty()) {
                monitor.warning(
                        path, "flags " + lost + " (chattr) not restored: " + all.getMessage());
            }
        }
    }
}
