package io.holdfast.agent.files;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A snapshot of the kernel's mount table. Immutable. */
final class MountTable {
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0-3][0-7]{2})");

    private final Map<Path, String> typesByMountPoint = new HashMap<>();

    private MountTable() {}

    /** The table as it is now; see {@code proc_pid_mountinfo(5)}. */
    static MountTable read() throws IOException {
        MountTable table = new MountTable();
        String text =
                Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1);
        for (String line : text.split("\n")) {
            List<String> words = Arrays.asList(line.split(" "));
            String point =
                    ESCAPE.matcher(words.get(4))
                            .replaceAll(escape ->
                                    Matcher.quoteReplacement(
                                            Character.toString(
                                                    Integer.parseInt(escape.group(1), 8))));
            table.typesByMountPoint.put(
                    PathBytes.path(point.getBytes(StandardCharsets.ISO_8859_1)),
                    words.get(words.indexOf("-") + 1));
        }
        return table;
    }

    /** The mount point of the file system that a path without symlinks is on. */
    Path mountPointOf(Path path) {
        Path at = path;
        while (!typesByMountPoint.containsKey(at) && at.getParent() != null) {
            at = at.getParent();
        }
        return at;
    }

    /** Returns the type of a path's file system, such as {@code ext4}. */
    String typeOf(Path path) {
        return typesByMountPoint.getOrDefault(mountPointOf(path), "an unknown file system");
    }

    /** The mount points below a folder, without itself. */
    List<Path> mountPointsBelow(Path folder) {
        return typesByMountPoint.keySet().stream()
                .filter(point -> point.startsWith(folder) && !point.equals(folder))
                .toList();
    }
}
