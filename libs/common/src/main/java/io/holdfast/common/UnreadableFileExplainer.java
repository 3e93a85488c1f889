package io.holdfast.common;

import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Locale;
import java.util.Optional;

/**
 * Explains which files this process may not read, and why. A file in an inaccessible folder looks missing, and reporting it as lost
 * would lead to dangerous advice.
 */
public final class UnreadableFileExplainer {
    private static final int MAX_LINKS = 40;

    private UnreadableFileExplainer() {}

    /**
     * Explains why a path is unreadable, naming the first component that denies access: {@code User holdfast may not read
     * /srv/holdfast/node.yml: /srv/holdfast is 0700 root.} Empty if the path is readable or does not exist.
     */
    public static Optional<String> denied(Path path) {
        return closed(path.toAbsolutePath(), MAX_LINKS).map(at -> sentence("read", path, at));
    }

    /**
     * Accepts a path that is readable or does not exist.
     *
     * @throws AccessDeniedException otherwise; pass it to {@link #explain}
     */
    public static void requireReadable(Path path) throws AccessDeniedException {
        if (denied(path).isPresent()) {
            throw new AccessDeniedException(path.toString());
        }
    }

    /** Returns the shell's {@code ~}: {@code $HOME}, or else this user's home folder. */
    public static Path home() {
        String named = System.getenv("HOME");
        return Path.of(
                named != null && named.startsWith("/")
                        ? named
                        : System.getProperty("user.home", "."));
    }

    /** Whether this process runs as root. */
    public static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    /** Describes which user was denied access by which file or folder, and how to run as its owner. */
    public static String explain(AccessDeniedException denied) {
        Path path = Path.of(denied.getFile());
        Optional<Path> unread = closed(path.toAbsolutePath(), MAX_LINKS);
        Path at =
                unread.orElseGet(
                        () -> Files.exists(path) ? path : path.toAbsolutePath().resolveSibling(""));
        return sentence(unread.isPresent() ? "read" : "write", path, at) + asOwner(at);
    }

    private static String asOwner(Path at) {
        String owner;
        try {
            owner = Files.getOwner(at).getName();
        } catch (IOException | UnsupportedOperationException e) {
            return "";
        }
        return isRoot() || owner.equals(System.getProperty("user.name"))
                ? ""
                : " To run it as %s, put '%s' directly before the program's name, also after a '|'."
                        .formatted(owner, owner.equals("root") ? "sudo" : "sudo -u " + owner);
    }

    /** Returns the first component of a path that denies read access, following symlinks. */
    private static Optional<Path> closed(Path path, int links) {
        Path at = path.getRoot();
        for (int i = 0; i < path.getNameCount(); i++) {
            Path next = at.resolve(path.getName(i));
            try {
                if (attributes(next).isSymbolicLink()) {
                    Path target = at.resolve(Files.readSymbolicLink(next));
                    int rest = i + 1;
                    return links == 0
                            ? Optional.empty()
                            : closed(
                                    rest < path.getNameCount()
                                            ? target.resolve(
                                                    path.subpath(rest, path.getNameCount()))
                                            : target,
                                    links - 1);
                }
            } catch (AccessDeniedException e) {
                return Optional.of(at);
            } catch (IOException e) {
                return Optional.empty();
            }
            at = next;
        }
        return isClosed(at) ? Optional.of(at) : Optional.empty();
    }

    private static boolean isClosed(Path end) {
        try {
            if (Files.isDirectory(end)) {
                attributes(end.resolve("."));
                try (DirectoryStream<Path> _ = Files.newDirectoryStream(end)) {
                    return false;
                }
            }
            // Regular files only: opening a pipe would block.
            if (Files.isRegularFile(end)) {
                try (SeekableByteChannel _ = Files.newByteChannel(end)) {
                    return false;
                }
            }
            return false;
        } catch (AccessDeniedException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static BasicFileAttributes attributes(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }

    private static String sentence(String doing, Path path, Path at) {
        String why;
        try {
            int mode = (int) Files.getAttribute(at, "unix:mode") & 07777;
            why = String.format(Locale.ROOT, "is %04o %s", mode, Files.getOwner(at).getName());
        } catch (IOException | UnsupportedOperationException e) {
            why = "forbids it";
        }
        return "User %s may not %s %s: %s %s."
                .formatted(System.getProperty("user.name"), doing, path, at.normalize(), why);
    }
}
