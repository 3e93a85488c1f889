package io.holdfast.chunk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * A path that a backup failed to include, listed in the root node of its manifest.
 *
 * @param path relative to the backup's root, one char per byte; empty for the root itself
 * @param reason human-readable
 */
public record Omission(String path, String reason) {
    public Omission {
        path = normalizePath(path);
    }

    public static Omission of(byte[] path, String reason) {
        return new Omission(new String(path, ISO_8859_1), reason);
    }

    public byte[] pathBytes() {
        return path.getBytes(ISO_8859_1);
    }

    /** Whether this omission is at, below or above a path, and so matters to a restore of that path. */
    public boolean affects(byte[] restored) {
        String other = normalizePath(new String(restored, ISO_8859_1));
        return isWithin(path, other) || isWithin(other, path);
    }

    /** Returns the deepest common ancestor of both paths, which may be one of them. */
    public String commonPath(Omission other) {
        String common = path;
        while (!isWithin(other.path, common)) {
            common = common.substring(0, Math.max(0, common.lastIndexOf('/')));
        }
        return common;
    }

    private static boolean isWithin(String path, String folder) {
        return folder.isEmpty() || (path + "/").startsWith(folder + "/");
    }

    private static String normalizePath(String path) {
        return Arrays.stream(path.split("/", -1))
                .filter(name -> !name.isEmpty() && !name.equals("."))
                .collect(Collectors.joining("/"));
    }
}
