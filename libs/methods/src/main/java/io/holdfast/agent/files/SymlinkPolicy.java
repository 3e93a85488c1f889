package io.holdfast.agent.files;

import com.google.common.primitives.Bytes;
import io.holdfast.agent.files.FileScanner.Stat;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides which symlinks an agent follows on the way to a source or a target. A user who can place one controls what root reads or
 * writes. Checking its owner is not enough: users can move root's links, or folders containing them, wherever they can write.
 */
final class SymlinkPolicy {

    private static final byte[] ROOT = {'/'};
    private static final int STICKY = 01000;
    private static final int OTHERS_WRITE = 0022;

    static final int TRAVERSE_FLAGS = Posix.O_DIRECTORY | Posix.O_NOFOLLOW | Posix.O_PATH;

    private SymlinkPolicy() {}

    /** Whether the file belongs to root or to this process's user. */
    static boolean hasTrustedOwner(Stat file) {
        return file.uid() == 0 || file.uid() == Posix.effectiveUid();
    }

    /** Whether no other user can have put {@code entry} into {@code folder}. */
    static boolean isTamperProof(Stat folder, Stat entry) {
        return hasTrustedOwner(folder)
                && ((folder.mode() & OTHERS_WRITE) == 0 || (folder.mode() & STICKY) != 0 && hasTrustedOwner(entry));
    }

    /** A symlink that another user may have put there, and its folder. */
    private record UntrustedLink(Path link, Stat entry, Stat folder) {
        boolean mayLeadTo(Stat end) {
            boolean isHosts = hasTrustedOwner(entry) && (folder.mode() & OTHERS_WRITE) == 0;
            return !hasTrustedOwner(end) && end.uid() == (isHosts ? folder : entry).uid();
        }
    }

    /**
     * Resolves a source's symlinks. A link that another user may have placed must lead to that user's own files, as {@code
     * current -> releases/5} does.
     *
     * @param source an absolute path
     * @throws JobFailed if such a link leads anywhere else
     */
    static Path realSource(Path source, FileScanner scanner) throws IOException {
        List<UntrustedLink> untrustedLinks = new ArrayList<>();
        Path at = source.getRoot();
        Path next = at;
        try (SafePathResolver resolver = new SafePathResolver(PathBytes.of(source))) {
            while (!resolver.remainingNames().isEmpty()) {
                byte[] name = resolver.remainingNames().pop();
                next = child(at, name);
                Stat entry = scanner.stat(resolver.currentFd(), name);
                boolean guarded = resolver.isTrustedUpTo(entry);
                if (entry.type() != ManifestEntry.Type.SYMLINK) {
                    if (!resolver.remainingNames().isEmpty()) {
                        resolver.enter(name);
                    }
                    at = next;
                    continue;
                }
                if (at.startsWith(MountableVolume.MOUNT_ROOT)) {
                    throw new JobFailed(
                            "The source leads through the symlink %s of its volume; nothing was backed up. Name the real folder"
                                    .formatted(next.getFileName()));
                }
                if (resolver.isAtSymlinkLimit()) {
                    throw new JobFailed(
                            "Source %s leads through a symlink loop; nothing was backed up".formatted(source));
                }
                if (!guarded || !hasTrustedOwner(entry)) {
                    untrustedLinks.add(new UntrustedLink(next, entry, resolver.statCurrent()));
                }
                if (resolver.follow(name)) {
                    at = source.getRoot();
                }
            }
        } catch (Posix.Failure e) {
            throw FileScanner.toJdkException(e, PathBytes.of(next));
        }
        Stat end = stat(scanner, at);
        for (UntrustedLink untrusted : untrustedLinks) {
            if (!untrusted.mayLeadTo(end)) {
                throw new JobFailed(
                        ("Source %s leads through the symlink %s, which a user can change, to files that this user does not own;"
                                        + " nothing was backed up. If that is intended, name the real folder as the client's source")
                                .formatted(source, untrusted.link()));
            }
        }
        return at;
    }

    /** Resolves the path again from the root: if a folder moved during the walk, {@code ..} would have led elsewhere. */
    private static Stat stat(FileScanner scanner, Path real) throws IOException {
        Path above = real.getParent();
        try {
            int folder = openReal(above == null ? ROOT : PathBytes.of(above), TRAVERSE_FLAGS);
            try {
                return scanner.stat(folder, above == null ? ROOT : PathBytes.name(real));
            } finally {
                Posix.close(folder);
            }
        } catch (Posix.Failure e) {
            throw FileScanner.toJdkException(e, PathBytes.of(real));
        }
    }

    private static Path child(Path folder, byte[] name) {
        return PathBytes.path(Bytes.concat(PathBytes.of(folder), ROOT, name)).normalize();
    }

    /**
     * Opens a folder by its real path, failing if a component has since become a symlink.
     *
     * @param real absolute
     * @return a descriptor, which the caller closes
     */
    static int openReal(byte[] real, int flags) throws Posix.Failure {
        try (SafePathResolver resolver = new SafePathResolver(real)) {
            for (byte[] name : resolver.remainingNames()) {
                resolver.enter(name);
            }
            return resolver.open(flags);
        }
    }
}
