package io.holdfast.agent.piece;

import io.holdfast.chunk.Omission;
import io.holdfast.common.PathEscaper;
import java.io.IOException;
import java.util.List;

/**
 * The omissions of a backup that affect the paths being restored.
 *
 * @param root the path of the backup's root on its client
 * @param totalCount the number of omissions in the manifest, including those of other paths
 */
public record OmissionReport(String root, List<Omission> omissions, int totalCount) {
    /** @param restoredPaths relative to the root, as the user typed them; empty for the whole backup */
    public static OmissionReport of(PieceReader piece, List<String> restoredPaths) throws IOException {
        List<Omission> all = piece.notes().omissions();
        List<byte[]> paths = restoredPaths.stream()
                .flatMap(path -> PathEscaper.readings(path).stream())
                .toList();
        return new OmissionReport(
                piece.header().record().root(),
                all.stream()
                        .filter(one -> paths.isEmpty() || paths.stream().anyMatch(one::affects))
                        .toList(),
                all.size());
    }

    /** One sentence for each omission. */
    public List<String> lines() {
        return omissions.stream()
                .map(one -> "The backup is incomplete at " + absolutePath(one) + ": " + one.reason())
                .toList();
    }

    private String absolutePath(Omission omission) {
        return root
                + (omission.path().isEmpty() || root.endsWith("/") ? "" : "/")
                + PathEscaper.of(omission.pathBytes());
    }
}
