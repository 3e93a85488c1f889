package io.holdfast.agent.tree;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.util.Optional;

/**
 * Decides from two manifests whether a source on this machine is at least as new as in the last backup of the client's other
 * machine. A missing file counts as outdated, since a deletion cannot be told from a file that never arrived. So does
 * a changed one, which may be an outdated file that was written to.
 */
public final class BaselineCheck implements TreeDiff.Sink {
    private final long baselineMicros;
    private final boolean allowAdded;

    /** Aborts the comparison at the first outdated entry. */
    private static final class Behind extends IOException {}

    private BaselineCheck(long baselineMicros, boolean allowAdded) {
        this.baselineMicros = baselineMicros;
        this.allowAdded = allowAdded;
    }

    public static boolean isUpToDate(PieceReader baseline, PieceReader current, String source) throws IOException {
        Optional<ManifestEntry> before = entry(baseline, source);
        Optional<ManifestEntry> after = entry(current, source);
        // A dump's files carry the job's time, so only their content can be compared.
        boolean hasTimes = !Source.isNamed(source) || Source.parse(source).isTree();
        if (before.isEmpty() || after.isEmpty() || !(hasTimes || TreeDiff.haveComparableChunks(baseline, current))) {
            return false;
        }
        long baselineMicros = baseline.header().record().backupTimeMicros();
        BaselineCheck check = new BaselineCheck(baselineMicros, hasTimes);
        try {
            TreeDiff.compareManifests(baseline, before.get(), current, after.get(), check);
            return true;
        } catch (Behind e) {
            return false;
        }
    }

    private static Optional<ManifestEntry> entry(PieceReader piece, String source) throws IOException {
        String root = piece.header().record().root();
        String path = Source.path(source);
        return ClientResource.isIn(path, root)
                ? piece.entry(path.substring(root.length()).replaceFirst("^/", ""))
                : Optional.empty();
    }

    @Override
    public void accept(TreeDiff.Change change) throws IOException {
        long modified = change.entry().attributes().modified().micros();
        boolean isForward = switch (change.kind()) {
            case METADATA -> true;
            case REMOVED, CHANGED -> false;
            // An older file may be one that the other machine has deleted.
            case ADDED -> allowAdded && modified > baselineMicros;
        };
        if (!isForward) {
            throw new Behind();
        }
    }

    @Override
    public void onDamaged(byte[] path, String why) throws IOException {
        throw new Behind();
    }
}
