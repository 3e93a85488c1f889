package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives restored files and folders the flags that {@code chattr} sets. Most flags are set at once; those that would
 * hinder the restore are set last. Thread-safe.
 */
final class FileFlagWriter {
    /** The heap use of a {@link Flagged}, excluding its path. */
    private static final int ENTRY_BYTES = 180;

    /** Immutable and append-only would block the restore; the sync flags would slow it down. */
    private static final int DEFERRED_FLAGS = 0x10 | 0x20 | 0x8 | 0x10000;

    /** The chattr letter of each flag, by bit number. */
    private static final String FLAG_LETTERS = "sucSiadA..m...jtDT.....C";

    private final SharedRestoreContext context;
    private final JobMonitor monitor;
    private final long maxLinkedBytes;
    private final Waiting pendingUnlinked = new Waiting();

    /** Files that may still get hard links, so their flags wait until the very end. */
    private final Waiting pendingLinked = new Waiting();

    /** A file whose deferred flags are still to be set. Holds no manifest data, because there may be many. */
    private record Flagged(TreePath treePath, FileScanner.Stat stat, int flags) {
        byte[] path() {
            return treePath.bytes();
        }
    }

    /** A list measured in bytes, because each entry retains the names of its ancestors. */
    private static final class Waiting {
        private List<Flagged> all = new ArrayList<>();
        private long bytes;

        synchronized void add(Flagged one) {
            TreePath previous = all.isEmpty() ? TreePath.ROOT : all.getLast().treePath();
            bytes += ENTRY_BYTES + one.treePath().unsharedHeapBytes(previous);
            all.add(one);
        }

        synchronized long bytes() {
            return bytes;
        }

        synchronized List<Flagged> drain() {
            List<Flagged> taken = all;
            all = new ArrayList<>();
            bytes = 0;
            return taken;
        }
    }

    /** Files with hard links may take a twelfth of the memory. */
    FileFlagWriter(SharedRestoreContext context) {
        this(context, Runtime.getRuntime().maxMemory() / 12);
    }

    FileFlagWriter(SharedRestoreContext context, long maxLinkedBytes) {
        this.maxLinkedBytes = maxLinkedBytes;
        this.context = context;
        this.monitor = context.monitor();
    }

    /** Sets and clears the flags that do not interfere with the rest of the restore. */
    void applyImmediate(int fd, byte[] path, ManifestEntry entry) throws Posix.Failure {
        setFlags(
                fd,
                path,
                entry.attributes().flags() & ~DEFERRED_FLAGS,
                entry.attributes().flags());
    }

    static boolean hasDeferredFlags(ManifestEntry entry) {
        return (entry.attributes().flags() & DEFERRED_FLAGS) != 0;
    }

    /** Queues the entry's deferred flags for {@link #applyDeferred}. */
    void defer(TreePath treePath, ManifestEntry entry, FileScanner.Stat stat) {
        if (!hasDeferredFlags(entry)) {
            return;
        }
        Flagged one = new Flagged(treePath, stat, entry.attributes().flags());
        if (entry.hardlink() == 0) {
            pendingUnlinked.add(one);
        } else if (pendingLinked.bytes() < maxLinkedBytes) {
            pendingLinked.add(one);
        } else {
            monitor.warning(
                    treePath.bytes(),
                    "flags not restored: this agent has no memory for more files with flags and hard links; restore it by its path");
        }
    }

    /** Returns the memory that {@link #applyDeferred} could free now. The caller keeps it small. */
    long deferredKilobytes() {
        return pendingUnlinked.bytes() >> 10;
    }

    /**
     * Sets the queued flags.
     *
     * @param linksDone whether all hard links exist; an immutable file cannot get more
     */
    void applyDeferred(FolderHandles folders, boolean linksDone) {
        set(pendingUnlinked.drain(), folders);
        if (linksDone) {
            set(pendingLinked.drain(), folders);
        }
    }

    private void set(List<Flagged> flagged, FolderHandles folders) {
        for (Flagged one : flagged) {
            try {
                int folder = folders.open(RestoreFolderManager.parent(one.path()));
                byte[] name = RestoreFolderManager.fileName(one.path());
                int fd = Posix.openat(
                        folder,
                        name.length == 0 ? RestoreFolderManager.utf8(".") : name,
                        Posix.O_RDONLY | Posix.O_NONBLOCK | Posix.O_NOFOLLOW,
                        0);
                try {
                    if (context.verifySameFile(one.path(), one.stat(), Posix.fstat(fd, one.path()))) {
                        setFlags(fd, one.path(), one.flags(), DEFERRED_FLAGS);
                    }
                } finally {
                    Posix.close(fd);
                }
            } catch (Posix.Failure e) {
                monitor.warning(one.path(), "flags not restored: " + e.getMessage());
            }
        }
    }

    /**
     * Sets the flags of an open file to exactly {@code flags}.
     *
     * @param reportMask the flags whose failure is logged; others were inherited and may stay
     */
    private void setFlags(int fd, byte[] path, int flags, int reportMask) throws Posix.Failure {
        int now = Posix.flags(fd, path);
        int wanted = now & ~FileAttributes.SETTABLE_FLAGS | flags;
        if (now == wanted) {
            return;
        }
        try {
            Posix.setFlags(fd, wanted, path);
        } catch (Posix.Failure all) {
            // Retry one by one: some file systems support only some flags.
            StringBuilder lost = new StringBuilder();
            for (int bits = now ^ wanted; bits != 0; bits &= bits - 1) {
                int bit = Integer.lowestOneBit(bits);
                try {
                    Posix.setFlags(fd, now ^ bit, path);
                    now ^= bit;
                } catch (Posix.Failure e) {
                    if ((reportMask & bit) != 0) {
                        lost.append(FLAG_LETTERS.charAt(Integer.numberOfTrailingZeros(bit)));
                    }
                }
            }
            if (!lost.isEmpty()) {
                monitor.warning(path, "flags " + lost + " (chattr) not restored: " + all.getMessage());
            }
        }
    }
}
