package io.holdfast.agent.files;

import com.google.common.base.Splitter;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The paths of a source that may have changed. They are relative to it, and have one char for each byte. Not thread-safe. */
final class DirtyTree {

    /** With more, a walk is as quick. Below {@link LargeFolderSlicer#SLICE_THRESHOLD}, so no folder of a {@link TreePatch} is sliced. */
    static final int MAX_NAMES = 30_000;

    /** A file or folder. */
    static final class Node {
        final Map<String, Node> children = new HashMap<>();

        /** Whether all of it is read again. Otherwise it is a folder, of which only attributes and {@link #children} are. */
        boolean isWhole;

        /** When its removal was reported. */
        Instant removed = Instant.MAX;
    }

    private Node top = new Node();
    private int size;
    private boolean isEmpty = true;
    private Optional<String> reasonToWalk = Optional.empty();

    /** Returns a path's node, or empty if all of a folder above it is read anyway. */
    private Optional<Node> add(String path) {
        isEmpty = false;
        Node at = top;
        for (String name : Splitter.on('/').omitEmptyStrings().split(path)) {
            if (at.isWhole) {
                return Optional.empty();
            }
            at = at.children.computeIfAbsent(name, _ -> {
                size++;
                return new Node();
            });
        }
        if (size > MAX_NAMES) {
            requireWalk("very many files have changed");
        }
        return Optional.of(at);
    }

    /** Adds a folder whose own attributes have changed. */
    void addFolder(String path) {
        var _ = add(path);
    }

    /** Adds a file, or a folder with all that is in it. */
    void addWhole(String path) {
        if (path.isEmpty()) {
            requireWalk("all of the source may have changed");
        }
        add(path).ifPresent(node -> node.isWhole = true);
    }

    void addRemoved(String path, Instant reported) {
        addWhole(path);
        add(path).ifPresent(node -> node.removed = reported);
    }

    /** Gives up the paths, since they are not all. */
    void requireWalk(String reason) {
        reasonToWalk = reasonToWalk.or(() -> Optional.of(reason));
        top = new Node();
        top.isWhole = true;
        size = 0;
        isEmpty = false;
    }

    Optional<String> reasonToWalk() {
        return reasonToWalk;
    }

    boolean isEmpty() {
        return isEmpty;
    }

    Node top() {
        return top;
    }

    /** Whether a path is read again, by itself or with a folder above it. */
    boolean coversWhole(String path) {
        Node at = top;
        for (String name : Splitter.on('/').omitEmptyStrings().split(path)) {
            at = at == null || at.isWhole ? at : at.children.get(name);
        }
        return at != null && at.isWhole;
    }

    static String join(String folder, String name) {
        return folder.isEmpty() ? name : folder + "/" + name;
    }
}
