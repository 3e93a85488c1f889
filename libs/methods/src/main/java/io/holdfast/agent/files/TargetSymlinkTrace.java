package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Records each step in resolving the path of a restore's target. Root's symlinks are followed, and one may have been restored from
 * a compromised client, so the operator is shown the resolved path.
 */
final class TargetSymlinkTrace {
    private final Deque<String> components = new ArrayDeque<>();
    private boolean followedSymlink;
    private boolean created;

    /**
     * For untrusted pieces: a link from one restore could redirect where the next one writes.
     *
     * @throws JobFailed when a symlink is on the way to the target
     */
    static void requireNoSymlinks(byte[] target) throws IOException {
        TargetSymlinkTrace trace = new TargetSymlinkTrace();
        try {
            Posix.close(RestoreFolderManager.openTarget(target, false, trace));
        } catch (Posix.Failure e) {
            // The restore creates missing folders later, and reports any other error.
        }
        if (trace.followedSymlink) {
            throw JobFailed.refusal(trace.symlinkNotice()
                    + "; nothing was restored. The backup is from another machine or a revoked client,"
                    + " which may have planted that link. If this place is intended, name it as the target");
        }
    }

    /** Normalizes a path lexically, assuming that it contains no symlinks. */
    static String normalize(byte[] path) {
        Deque<byte[]> steps = new ArrayDeque<>();
        RestoreFolderManager.pushComponents(steps, path);
        TargetSymlinkTrace trace = new TargetSymlinkTrace();
        steps.forEach(trace::enter);
        return trace.resolvedPath();
    }

    private String resolvedPath() {
        return "/" + String.join("/", components);
    }

    /** Notes a step into a folder. */
    void enter(byte[] name) {
        String text = PathBytes.text(name);
        if (text.equals("..")) {
            components.pollLast();
        } else if (!text.equals(".")) {
            components.addLast(text);
        }
    }

    /** Notes a symlink; the steps of an absolute one begin at the root. */
    void follow(boolean absolute) {
        followedSymlink = true;
        if (absolute) {
            components.clear();
        }
    }

    /** Whether the path resolved so far is inside a {@link MountableVolume}. */
    boolean isInVolume() {
        return resolvedPath().startsWith(MountableVolume.MOUNT_ROOT + "/");
    }

    /** Records whether the most recent folder had to be created. */
    void setCreated(boolean wasCreated) {
        created = wasCreated;
    }

    /** Whether the restore has made the target itself. */
    boolean isNew() {
        return created;
    }

    /** Returns a sentence with the target's real path; empty if no symlink was followed. */
    String symlinkNotice() {
        return followedSymlink ? "The target leads through a symlink, and is really '" + resolvedPath() + "'" : "";
    }
}
