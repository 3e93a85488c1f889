package io.holdfast.agent.files;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Tracks a backup's mount points, and those unmounted since the last backup, whose content would otherwise be missing unnoticed.
 * Thread-safe.
 */
final class MountPointTracker {
    /** What a backup tells of at most. */
    static final int MOST = 200;

    private final byte[] source;
    private final Set<String> before;
    private final Set<String> now = new ConcurrentSkipListSet<>();
    private final Set<String> missing = new ConcurrentSkipListSet<>();

    /**
     * @param source the backup's own path
     * @param before the mount points of the last backup, as {@link #now} told them
     */
    MountPointTracker(byte[] source, List<String> before) {
        this.source = source;
        this.before = Set.copyOf(before);
    }

    /**
     * Takes note of a folder.
     *
     * @param path below the source; empty for itself
     * @param mounted whether it is a mount point, or on another disk than the folder that it is in
     * @param empty whether there is nothing in it
     * @return whether it had a disk with something on it at the last backup, and has none now
     */
    boolean look(byte[] path, boolean mounted, boolean empty) {
        boolean full = mounted && !empty;
        if (!full && before.isEmpty()) {
            return false;
        }
        String text = absolute(path);
        if (full) {
            if (now.size() < MOST) {
                now.add(text);
            }
            return false;
        }
        return before.contains(text) && missing.add(text);
    }

    /** A path below the source as people know it. */
    String absolute(byte[] path) {
        String top = PathBytes.text(source);
        return path.length == 0
                ? top
                : (top.endsWith("/") ? top : top + "/") + PathBytes.text(path);
    }

    /** Those that have one, as absolute paths, sorted. */
    List<String> now() {
        return List.copyOf(now);
    }

    /** Those that had one, and have none now. */
    List<String> missing() {
        return List.copyOf(missing);
    }
}
