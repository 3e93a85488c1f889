package io.holdfast.agent.files;

import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A snapshot of the kernel's mount table. Immutable. */
public final class MountTable {
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0-3][0-7]{2})");
    private static final List<String> READ_ONLY_IMAGES = List.of("squashfs", "iso9660", "udf", "erofs");

    /** In the kernel's order. */
    private final Map<Path, Mount> mountsByPoint = new LinkedHashMap<>();

    /**
     * A mounted file system.
     *
     * @param device {@code MAJOR:MINOR}
     * @param root the folder of the file system that is mounted; other than {@code /} for a bind mount or a subvolume
     * @param source such as {@code /dev/sda1} or {@code server:/export}
     */
    record Mount(String device, Path root, Path point, String type, String source) {
        /** Returns where a path at or below the mount point lies within the file system. */
        Path inFileSystem(Path path) {
            return root.resolve(point.relativize(path));
        }

        /** The {@code MAJOR:MINOR} of its block device. A btrfs has a number of its own. */
        String blockDevice() throws IOException {
            return type.equals("btrfs") && Files.exists(Path.of(source))
                    ? LvmSnapshots.deviceNumber(Path.of(source))
                    : device;
        }
    }

    private MountTable() {}

    /** The table as it is now. */
    public static MountTable read() throws IOException {
        return parse(Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1));
    }

    /** Has systemd mount what it mounts on demand. While idle, such a disk is not in the table. */
    public static void mountOnDemandDisks() throws IOException {
        for (Path point : read().idleAutomounts()) {
            try (DirectoryStream<Path> _ = Files.newDirectoryStream(point)) {
                // Opening it is all that it takes.
            } catch (IOException _) {
                // Its disk is absent, which a backup logs.
            }
        }
    }

    List<Path> idleAutomounts() {
        return mountsByPoint.values().stream()
                .filter(mount -> mount.type().equals("autofs") && mount.source().equals("systemd-1"))
                .map(Mount::point)
                .filter(point -> !point.startsWith("/proc"))
                .toList();
    }

    /** The mount points of the machine's local file systems. */
    public List<Path> localMountPoints() {
        return mountsByPoint.keySet().stream()
                .filter(point -> whyNotLocal(point).isEmpty())
                .toList();
    }

    /** The bind mounts that precede the original mount of their disk, as they may in a copied mount namespace. */
    public List<Path> bindMountsListedFirst() {
        Set<Path> local = Set.copyOf(localMountPoints());
        Set<String> laterDisks = new HashSet<>();
        List<Path> found = new ArrayList<>();
        for (Mount mount : List.copyOf(mountsByPoint.values()).reversed()) {
            if (local.contains(mount.point())) {
                laterDisks.add(mount.device());
            } else if (laterDisks.contains(mount.device())) {
                found.add(mount.point());
            }
        }
        return found;
    }

    /** See {@code proc_pid_mountinfo(5)}. */
    static MountTable parse(String text) {
        MountTable table = new MountTable();
        for (String line : List.of(text.split("\n", 0))) {
            List<String> words = Arrays.asList(line.split(" ", -1));
            int dash = words.indexOf("-");
            Mount mount = new Mount(
                    words.get(2),
                    unescape(words.get(3)),
                    unescape(words.get(4)),
                    words.get(dash + 1),
                    words.get(dash + 2));
            table.mountsByPoint.put(mount.point(), mount);
        }
        return table;
    }

    private static Path unescape(String word) {
        String path = ESCAPE.matcher(word)
                .replaceAll(
                        escape -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(escape.group(1), 8))));
        return PathBytes.path((path.startsWith("/") ? path : "/" + path).getBytes(StandardCharsets.ISO_8859_1));
    }

    /** The mount point of the file system that a path without symlinks is on. */
    Path mountPointOf(Path path) {
        Path at = path;
        while (!mountsByPoint.containsKey(at) && at.getParent() != null) {
            at = at.getParent();
        }
        return at;
    }

    public boolean isMountPoint(Path path) {
        return mountPointOf(path).equals(path);
    }

    Optional<Mount> mountOf(Path path) {
        return Optional.ofNullable(mountsByPoint.get(mountPointOf(path)));
    }

    /** Returns the type of a path's file system, such as {@code ext4}. */
    String typeOf(Path path) {
        return mountOf(path).map(Mount::type).orElse("an unknown file system");
    }

    /** The mount points below a folder, without itself. */
    public List<Path> mountPointsBelow(Path folder) {
        return mountsByPoint.keySet().stream()
                .filter(point -> point.startsWith(folder) && !point.equals(folder))
                .toList();
    }

    /** Returns why the mount at a mount point is not one of the machine's local file systems; empty if it is. */
    Optional<String> whyNotLocal(Path point) {
        Mount mount = mountOf(point).orElseThrow();
        if (READ_ONLY_IMAGES.contains(mount.type())
                || mount.source().startsWith("/dev/loop")
                || !(mount.source().startsWith("/dev/") || mount.type().equals("zfs"))) {
            return Optional.of(mount.type() + " is mounted here, which is no local disk");
        }
        // Each subvolume of btrfs is mounted like a folder of another one.
        // A copied mount namespace lists a bind mount before its original, so order only breaks
        // ties.
        return mountsByPoint.values().stream()
                .filter(other ->
                        other.device().equals(mount.device()) && !mount.type().equals("btrfs"))
                .filter(other -> mount.root().startsWith(other.root()))
                .min(Comparator.comparingInt(other -> other.root().getNameCount()))
                .map(widest -> widest.point().resolve(widest.root().relativize(mount.root())))
                .filter(original -> !original.equals(point))
                .map(original -> "this is a bind mount of " + original);
    }
}
