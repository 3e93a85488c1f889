package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Records each step in resolving the path of a restore's target. Root's symlinks are followed, and one may have been restored from
 * a compromised client, so the operator is shown the resolved path.
 */
final class TargetSymlinkTrace {
    private final Deque<String> names = new ArrayDeque<>();
    private boolean linked;
    private boolean made;

    /**
     * For untrusted pieces: a link from one restore could redirect where the next one writes.
     *
     * @throws JobFailed when a symlink is on the way to the target
     */
    static void requireDirect(byte[] target) throws IOException {
        TargetSymlinkTrace route = new TargetSymlinkTrace();
        try {
            Posix.close(RestoreFolderManager.openTarget(target, false, route));
        } catch (Posix.Failure e) {
            // The restore creates missing folders later, and reports any other error.
        }
        if (route.linked) {
            throw JobFailed.refusal(
                    route.detour()
                            + "; nothing was restored. The backup is from another machine or a revoked client,"
                            + " which may have planted that link. If this place is intended, name it as the target");
        }
    }

    /** Normalizes a path lexically, assuming that it contains no symlinks. */
    static String direct(byte[] path) {
        Deque<byte[]> steps = new ArrayDeque<>();
        RestoreFolderManager.addNames(steps, path);
        TargetSymlinkTrace route = new TargetSymlinkTrace();
        steps.forEach(route::enter);
        return route.place();
    }

    private String place() {
        return "/" + String.join("/", names);
    }

    /** Notes a step into a folder. */
    void enter(byte[] name) {
        String text = PathBytes.text(name);
        if (text.equals("..")) {
            names.pollLast();
        } else if (!text.equals(".")) {
            names.addLast(text);
        }
    }

    /** Notes a symlink; the steps of an absolute one begin at the root. */
    void follow(boolean absolute) {
        linked = true;
        if (absolute) {
            names.clear();
        }
    }

    /** Whether the path resolved so far is inside a {@link MountableVolume}. */
    boolean isInVolume() {
        return place().startsWith(MountableVolume.MOUNTS + "/");
    }

    /** Records whether the most recent folder had to be created. */
    void made(boolean missing) {
        made = missing;
    }

    /** Whether the restore has made the target itself. */
    boolean isNew() {
        return made;
    }

    /** Returns a sentence with the target's real path; empty if no symlink was followed. */
    String detour() {
        return linked ? "The target leads through a symlink, and is really '" + place() + "'" : "";
    }
}
