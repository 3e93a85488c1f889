package io.holdfast.agent.files;

import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import java.util.List;
import java.util.Optional;

/**
 * The target-relative paths of the sources in another machine's piece, and their ancestors. A link restored there would control
 * what the next backup reads.
 *
 * @param root the piece's root; only folders are allowed at and above it
 * @param sourcePaths the sources, which may be files, so only symlinks are refused at and above them
 */
record SourceAncestorPaths(List<byte[]> root, List<byte[]> sourcePaths) {
    static final String SYMLINK_REFUSAL =
            "a link in the place of a source, which no valid backup contains: its client may be compromised";

    static SourceAncestorPaths of(CatalogRecord piece, RestoreJob.Spec spec) {
        return new SourceAncestorPaths(
                relativeToTarget(List.of(piece.root()), spec), relativeToTarget(RestoreRoot.allSources(piece), spec));
    }

    private static List<byte[]> relativeToTarget(List<String> sources, RestoreJob.Spec spec) {
        if (!spec.foreign()) {
            return List.of();
        }
        String target = TargetSymlinkTrace.normalize(spec.target());
        return sources.stream()
                .map(source -> TargetSymlinkTrace.normalize(RestoreFolderManager.utf8(source)))
                .filter(source -> ClientResource.isIn(source, target))
                .map(source -> PathEscaper.readings(RestoreRoot.relativize(source, target))
                        .getFirst())
                .toList();
    }

    /** Returns why a non-folder entry is refused at this path; empty if it is allowed. */
    Optional<String> refusal(byte[] path, ManifestEntry entry) {
        if (isAncestorOfAny(root, path)) {
            return Optional.of("it would replace its own parent folder");
        }
        return Optional.of(SYMLINK_REFUSAL)
                .filter(_ -> entry.type() == ManifestEntry.Type.SYMLINK && forbidsSymlink(path));
    }

    /** Whether a symlink, or a hard link to one, is refused at this path. */
    boolean forbidsSymlink(byte[] path) {
        return isAncestorOfAny(sourcePaths, path);
    }

    private static boolean isAncestorOfAny(List<byte[]> sources, byte[] path) {
        return sources.stream().anyMatch(source -> IncludeFilter.isAtOrBelow(source, path));
    }
}
