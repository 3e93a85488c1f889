package io.holdfast.agent.files;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The folders above the original of what is restored. They may be all that keeps others from reading it. */
final class OriginalParents {
    private static final int OTHERS_MAY_ENTER = 01;

    private final byte[] target;
    private final byte[] original;

    /** Those that the backup has, outermost first. */
    private final List<Parent> stored = new ArrayList<>();

    private final List<Parent> missing;

    @SuppressWarnings("ArrayRecordComponent") // paths are bytes
    private record Parent(byte[] path, ManifestEntry entry) {}

    /** Must be made before the target is. */
    OriginalParents(PieceReader piece, RestoreRoot start, byte[] target) throws IOException {
        this.target = target;
        Parent at = new Parent(RestoreFolderManager.utf8(piece.header().record().root()), piece.root());
        if (start.path().length > 0) {
            for (ManifestEntry step : piece.steps(piece.root(), start.path()).orElseThrow()) {
                stored.add(at);
                at = new Parent(PathBytes.join(at.path(), step.name()), step);
            }
        }
        this.original = at.path();
        this.missing = isInPlace()
                ? stored.stream()
                        .filter(parent -> Files.notExists(PathBytes.path(parent.path())))
                        .toList()
                : List.of();
    }

    private boolean isInPlace() {
        return RestoreRoot.normalize(PathBytes.text(original)).equals(RestoreRoot.normalize(PathBytes.text(target)));
    }

    /** Gives the folders that a restore in place has had to make their owners and modes. */
    void restoreMissing(AttributeWriter attributes) throws IOException {
        for (Parent parent : missing) {
            int fd = RestoreFolderManager.openTarget(parent.path(), false, new TargetSymlinkTrace());
            try {
                attributes.apply(fd, parent.path(), parent.entry(), false);
            } finally {
                Posix.close(fd);
            }
        }
    }

    /** Whether they keep out people who can reach the target. Those above a backup's root are not in it, so this machine's stand for them. */
    boolean protectMoreThanTargets() {
        return !isInPlace()
                && !hasClosedAncestor(target)
                && (stored.stream()
                                .anyMatch(parent ->
                                        isClosed(parent.entry().attributes().mode()))
                        || hasClosedAncestor(original));
    }

    private static boolean hasClosedAncestor(byte[] path) {
        for (int end = 1; end < path.length - 1; end++) {
            try {
                if (path[end] == '/'
                        && isClosed(Posix.stat(Posix.AT_FDCWD, Arrays.copyOf(path, end + 1))
                                .mode())) {
                    return true;
                }
            } catch (Posix.Failure e) {
                return e.errno() == Posix.EACCES;
            }
        }
        return false;
    }

    private static boolean isClosed(int mode) {
        return (mode & OTHERS_MAY_ENTER) == 0;
    }
}
