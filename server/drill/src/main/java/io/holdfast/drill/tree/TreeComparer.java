package io.holdfast.drill.tree;

import io.holdfast.drill.tree.TreeDifference.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Lists every difference between two tree digests. A non-root user cannot change owners or write kernel attributes; anything that
 * cannot be compared for that reason is reported, never silently skipped.
 */
public final class TreeComparer {
    private final boolean isRoot;
    private final long uid;
    private final long gid;

    /**
     * A comparer for trees that were restored by a process of this user.
     *
     * @param uid user id of that process; 0 compares everything
     * @param gid its group id
     */
    public TreeComparer(long uid, long gid) {
        this.isRoot = uid == 0;
        this.uid = uid;
        this.gid = gid;
    }

    /**
     * The result of a comparison.
     *
     * @param paths how many paths the first tree has
     * @param bytes how many bytes of content it has
     * @param differences every difference, sorted by path
     * @param notCompared for each kind of thing that was not compared: what, how often, why
     */
    public record Report(long paths, long bytes, List<TreeDifference> differences, List<String> notCompared) {
        public Report {
            differences = List.copyOf(differences);
            notCompared = List.copyOf(notCompared);
        }

        /** Whether no difference was found. */
        public boolean isIdentical() {
            return differences.isEmpty();
        }
    }

    public Report compare(TreeDigest expected, TreeDigest actual) {
        List<TreeDifference> found = new ArrayList<>();
        SortedMap<String, Long> skipped = new TreeMap<>();
        TreeSet<String> paths = new TreeSet<>(expected.entries().keySet());
        paths.addAll(actual.entries().keySet());
        for (String path : paths) {
            TreeEntry left = expected.entries().get(path);
            TreeEntry right = actual.entries().get(path);
            if (right == null && left != null) {
                found.add(new TreeDifference(path, Kind.MISSING, describeType(left), "nothing"));
            } else if (left == null && right != null) {
                found.add(new TreeDifference(path, Kind.EXTRA, "nothing", describeType(right)));
            } else if (left != null && right != null) {
                compare(path, left, right, found, skipped);
            }
        }
        List<String> notCompared = skipped.entrySet().stream()
                .map(e -> e.getKey() + ": " + e.getValue())
                .toList();
        return new Report(expected.entries().size(), expected.bytes(), found, notCompared);
    }

    private void compare(
            String path, TreeEntry left, TreeEntry right, List<TreeDifference> found, SortedMap<String, Long> skipped) {
        Collector differ = new Collector(path, found);
        if (left.type() != right.type()) {
            differ.addIf(true, Kind.TYPE, describeType(left), describeType(right));
            return;
        }
        if (left.unread().isPresent() || right.unread().isPresent()) {
            differ.addIf(
                    true,
                    Kind.UNREAD,
                    left.unread().orElse("readable"),
                    right.unread().orElse("readable"));
            return;
        }
        differ.addIf(
                left.size() != right.size() || !left.sha256().equals(right.sha256()),
                Kind.CONTENT,
                left.size() + " bytes, sha-256 " + left.sha256(),
                right.size() + " bytes, sha-256 " + right.sha256());
        differ.addIf(
                left.mode() != right.mode(),
                Kind.MODE,
                Integer.toOctalString(left.mode()),
                Integer.toOctalString(right.mode()));
        if (isRoot || left.uid() == uid && left.gid() == gid) {
            differ.addIf(
                    left.uid() != right.uid() || left.gid() != right.gid(),
                    Kind.OWNER,
                    left.uid() + ":" + left.gid(),
                    right.uid() + ":" + right.gid());
        } else {
            skipped.merge("owner of files that belong to others (only root can restore it)", 1L, Long::sum);
        }
        differ.addIf(
                !left.modified().equals(right.modified()),
                Kind.MTIME,
                left.modified().toString(),
                right.modified().toString());
        differ.addIf(!left.target().equals(right.target()), Kind.LINK_TARGET, left.target(), right.target());
        differ.addIf(
                !left.linkedWith().equals(right.linkedWith()),
                Kind.HARD_LINK,
                describeHardLink(left),
                describeHardLink(right));
        differ.addIf(
                left.device() != right.device(),
                Kind.DEVICE,
                Long.toString(left.device()),
                Long.toString(right.device()));
        differ.addIf(
                left.flags() != right.flags(),
                Kind.FLAGS,
                Integer.toHexString(left.flags()),
                Integer.toHexString(right.flags()));
        SortedMap<String, String> leftAttributes = comparableAttributes(left.attributes(), skipped);
        SortedMap<String, String> rightAttributes = comparableAttributes(right.attributes(), new TreeMap<>());
        differ.addIf(
                !leftAttributes.equals(rightAttributes),
                Kind.XATTR,
                leftAttributes.toString(),
                rightAttributes.toString());
    }

    private SortedMap<String, String> comparableAttributes(
            SortedMap<String, String> attributes, SortedMap<String, Long> skipped) {
        if (isRoot) {
            return attributes;
        }
        SortedMap<String, String> restorable = new TreeMap<>();
        attributes.forEach((name, value) -> {
            if (name.startsWith("security.") || name.startsWith("trusted.")) {
                skipped.merge("attribute " + name + " (only root can restore it)", 1L, Long::sum);
            } else {
                restorable.put(name, value);
            }
        });
        return restorable;
    }

    private record Collector(String path, List<TreeDifference> found) {
        void addIf(boolean differs, Kind kind, String expected, String actual) {
            if (differs) {
                found.add(new TreeDifference(path, kind, expected, actual));
            }
        }
    }

    private static String describeType(TreeEntry entry) {
        return "a " + entry.type().name().toLowerCase(java.util.Locale.ROOT).replace('_', ' ');
    }

    private static String describeHardLink(TreeEntry entry) {
        return entry.linkedWith().isEmpty() ? "a single link" : "the same file as " + entry.linkedWith();
    }
}
