package io.holdfast.agent.files;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Where the path of a restore's target has led, noted step by step while it is opened. Root's symlinks are followed,
 * and one of them may come from an earlier restore of a thief's piece; so the operator is told the real place.
 */
final class TargetRoute {
    private final Deque<String> names = new ArrayDeque<>();
    private boolean linked;
    private boolean made;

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

    /** Whether it has led into a {@link Volume}. */
    boolean isInVolume() {
        return ("/" + String.join("/", names)).startsWith(Volume.MOUNTS + "/");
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
        return linked
                ? "The target leads through a symlink, and is really '/"
                        + String.join("/", names)
                        + "'"
                : "";
    }
}
