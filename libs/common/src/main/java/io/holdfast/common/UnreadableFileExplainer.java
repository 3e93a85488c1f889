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
    public static Optional<String> explainUnreadable(Path path) {
        return findDeniedComponent(path.toAbsolutePath(), MAX_LINKS)
                .map(component -> describeDenial("read", path, component));
    }

    /**
     * Accepts a path that is readable or does not exist.
     *
     * @throws AccessDeniedException otherwise; pass it to {@link #explain}
     */
    public static void requireReadable(Path path) throws AccessDeniedException {
        if (explainUnreadable(path).isPresent()) {
            throw new AccessDeniedException(path.toString());
        }
    }

    /** Returns the shell's {@code ~}: {@code $HOME}, or else this user's home folder. */
    public static Path home() {
        String named = System.getenv("HOME");
        return Path.of(named != null && named.startsWith("/") ? named : System.getProperty("user.home", "."));
    }

    /** Whether this process runs as root. */
    public static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    /** Describes which user was denied access by which file or folder, and how to run as its owner. */
    public static String explain(AccessDeniedException denied) {
        Path path = Path.of(denied.getFile());
        Optional<Path> unread = findDeniedComponent(path.toAbsolutePath(), MAX_LINKS);
        Path component = unread.orElseGet(
                () -> Files.exists(path) ? path : path.toAbsolutePath().resolveSibling(""));
        return describeDenial(unread.isPresent() ? "read" : "write", path, component) + sudoHint(component);
    }

    private static String sudoHint(Path component) {
        String owner;
        try {
            owner = Files.getOwner(component).getName();
        } catch (IOException | UnsupportedOperationException e) {
            return "";
        }
        return isRoot() || owner.equals(System.getProperty("user.name"))
                ? ""
                : " To run it as %s, put '%s' directly before the program's name, also after a '|'."
                        .formatted(owner, owner.equals("root") ? "sudo" : "sudo -u " + owner);
    }

    /** Returns the first component of a path that denies read access, following symlinks. */
    private static Optional<Path> findDeniedComponent(Path path, int linksLeft) {
        Path component = path.getRoot();
        for (int i = 0; i < path.getNameCount(); i++) {
            Path next = component.resolve(path.getName(i));
            try {
                if (attributes(next).isSymbolicLink()) {
                    Path target = component.resolve(Files.readSymbolicLink(next));
                    int rest = i + 1;
                    return linksLeft == 0
                            ? Optional.empty()
                            : findDeniedComponent(
                                    rest < path.getNameCount()
                                            ? target.resolve(path.subpath(rest, path.getNameCount()))
                                            : target,
                                    linksLeft - 1);
                }
            } catch (AccessDeniedException e) {
                return Optional.of(component);
            } catch (IOException e) {
                return Optional.empty();
            }
            component = next;
        }
        return isAccessDenied(component) ? Optional.of(component) : Optional.empty();
    }

    private static boolean isAccessDenied(Path path) {
        try {
            if (Files.isDirectory(path)) {
                attributes(path.resolve("."));
                try (DirectoryStream<Path> _ = Files.newDirectoryStream(path)) {
                    return false;
                }
            }
            // Regular files only: opening a pipe would block.
            if (Files.isRegularFile(path)) {
                try (SeekableByteChannel _ = Files.newByteChannel(path)) {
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

    private static String describeDenial(String action, Path path, Path component) {
        String why;
        try {
            int mode = (int) Files.getAttribute(component, "unix:mode") & 07777;
            why = String.format(
                    Locale.ROOT, "is %04o %s", mode, Files.getOwner(component).getName());
        } catch (IOException | UnsupportedOperationException e) {
            why = "forbids it";
        }
        return "User %s may not %s %s: %s %s."
                .formatted(System.getProperty("user.name"), action, path, component.normalize(), why);
    }
}
