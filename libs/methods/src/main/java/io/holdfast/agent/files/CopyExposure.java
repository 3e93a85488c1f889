package io.holdfast.agent.files;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Finds out whether a copy would be open to people whom a folder above its original keeps out. */
final class CopyExposure {
    private static final int OTHERS_MAY_ENTER = 01;

    private CopyExposure() {}

    /** The folders above a backup's root are not in it, so this machine's stand for them. */
    static boolean isExposed(PieceReader piece, RestoreRoot start, byte[] target)
            throws IOException {
        byte[] original =
                PathBytes.join(
                        RestoreFolderManager.utf8(piece.header().record().root()), start.path());
        if (RestoreRoot.normalize(PathBytes.text(original))
                        .equals(RestoreRoot.normalize(PathBytes.text(target)))
                || hasClosedAncestor(target)) {
            return false;
        }
        List<ManifestEntry> above = new ArrayList<>();
        if (start.path().length > 0) {
            above.add(piece.root());
            above.addAll(piece.steps(piece.root(), start.path()).orElseThrow());
            above.removeLast();
        }
        return above.stream().anyMatch(folder -> isClosed(folder.attributes().mode()))
                || hasClosedAncestor(original);
    }

    private static boolean hasClosedAncestor(byte[] path) {
        for (int end = 1; end < path.length - 1; end++) {
            try {
                if (path[end] == '/'
                        && isClosed(
                                Posix.stat(Posix.AT_FDCWD, Arrays.copyOf(path, end + 1)).mode())) {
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
