package io.holdfast.agent.files;

import io.holdfast.common.PathBytes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * Tracks a backup's mount points, and those unmounted since the last backup, whose content would otherwise be missing unnoticed.
 * Thread-safe.
 */
final class MountPointTracker {
    static final int MAX_MOUNT_POINTS = 200;

    private final byte[] source;
    private final Set<String> previous;
    private final Set<String> current = new ConcurrentSkipListSet<>();
    private final Set<String> missing = new ConcurrentSkipListSet<>();

    /** @param previous the last backup's {@link #mountPoints} */
    MountPointTracker(byte[] source, List<String> previous) {
        this.source = source;
        this.previous = Set.copyOf(previous);
    }

    /**
     * Records a visited folder.
     *
     * @param path below the source; empty for the source itself
     * @param mounted whether it is a mount point, or on another device than its parent
     * @return whether it was a non-empty mount point at the last backup and is not now
     */
    boolean visit(byte[] path, boolean mounted, boolean empty) {
        boolean full = mounted && !empty;
        if (!full && previous.isEmpty()) {
            return false;
        }
        String text = absolute(path);
        if (full) {
            if (current.size() < MAX_MOUNT_POINTS) {
                current.add(text);
            }
            return false;
        }
        return previous.contains(text) && missing.add(text);
    }

    /** Returns the printable absolute form of a path below the source. */
    String absolute(byte[] path) {
        String top = PathBytes.text(source);
        return path.length == 0 ? top : (top.endsWith("/") ? top : top + "/") + PathBytes.text(path);
    }

    /** Returns the non-empty mount points, as sorted absolute paths. */
    List<String> mountPoints() {
        return List.copyOf(current);
    }

    /** Returns the last backup's mount points that are now unmounted or empty. */
    List<String> missing() {
        return List.copyOf(missing);
    }
}
