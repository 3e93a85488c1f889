package io.holdfast.agent.files;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Tracks a backup's mount points, and those unmounted since the last backup, whose content would otherwise be missing unnoticed.
 * Thread-safe.
 */
final class MountPointTracker {
    static final int MOST = 200;

    private final byte[] source;
    private final Set<String> before;
    private final Set<String> now = new ConcurrentSkipListSet<>();
    private final Set<String> missing = new ConcurrentSkipListSet<>();

    /** @param previous the last backup's {@link #mountPoints} */
    MountPointTracker(byte[] source, List<String> before) {
        this.source = source;
        this.before = Set.copyOf(before);
    }

    /**
     * Records a visited folder.
     *
     * @param path below the source; empty for the source itself
     * @param mounted whether it is a mount point, or on another device than its parent
     * @return whether it was a non-empty mount point at the last backup and is not now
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

    /** Returns the printable absolute form of a path below the source. */
    String absolute(byte[] path) {
        String top = PathBytes.text(source);
        return path.length == 0
                ? top
                : (top.endsWith("/") ? top : top + "/") + PathBytes.text(path);
    }

    /** Returns the non-empty mount points, as sorted absolute paths. */
    List<String> now() {
        return List.copyOf(now);
    }

    /** Returns the last backup's mount points that are now unmounted or empty. */
    List<String> missing() {
        return List.copyOf(missing);
    }
}
