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
 * @param root at and above it, the piece may have only folders
 * @param several one of these may be a file, so only symlinks are barred at and above them
 */
record SourceAncestorPaths(List<byte[]> root, List<byte[]> several) {
    /** Why a link is refused where {@link #barsLink} holds. */
    static final String REDIRECTS =
            "a link in the place of a source, which no valid backup contains: its client may be compromised";

    static SourceAncestorPaths of(CatalogRecord piece, RestoreJob.Spec spec) {
        return new SourceAncestorPaths(
                inTarget(List.of(piece.root()), spec),
                inTarget(RestoreRoot.allSources(piece), spec));
    }

    private static List<byte[]> inTarget(List<String> sources, RestoreJob.Spec spec) {
        if (!spec.foreign()) {
            return List.of();
        }
        String target = TargetSymlinkTrace.direct(spec.target());
        return sources.stream()
                .map(source -> TargetSymlinkTrace.direct(RestoreFolderManager.utf8(source)))
                .filter(source -> ClientResource.isIn(source, target))
                .map(source ->
                        PathEscaper.readings(RestoreRoot.relative(source, target)).getFirst())
                .toList();
    }

    /** Why something that is no folder may not stand at a path; empty when it may. */
    Optional<String> refusal(byte[] path, ManifestEntry entry) {
        if (leadsTo(root, path)) {
            return Optional.of("it would replace its own parent folder");
        }
        return Optional.of(REDIRECTS)
                .filter(_ -> entry.type() == ManifestEntry.Type.SYMLINK && barsLink(path));
    }

    /** Whether no symlink may stand at a path, also not by a further name of one. */
    boolean barsLink(byte[] path) {
        return leadsTo(several, path);
    }

    private static boolean leadsTo(List<byte[]> sources, byte[] path) {
        return sources.stream().anyMatch(source -> IncludeFilter.isAtOrBelow(source, path));
    }
}
