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
            // What is missing is made later, and what else is wrong told then.
        }
        if (route.linked) {
            throw JobFailed.refusal(
                    route.detour()
                            + "; nothing was restored. The backup is from another machine or a revoked client,"
                            + " which may have planted that link. If this place is intended, name it as the target");
        }
    }

    /** Where a path leads that has no symlink on its way. */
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

    /** Whether it has led into a {@link MountableVolume}. */
    boolean isInVolume() {
        return place().startsWith(MountableVolume.MOUNTS + "/");
    }

    /** Notes whether the folder of the newest step had to be made. */
    void made(boolean missing) {
        made = missing;
    }

    /** Whether the restore has made the target itself. */
    boolean isNew() {
        return made;
    }

    /** A sentence that names the real place; empty when no symlink was on the way. */
    String detour() {
        return linked ? "The target leads through a symlink, and is really '" + place() + "'" : "";
    }
}
