package io.holdfast.agent.tree;

import io.holdfast.agent.piece.ChangeTally;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Counts the files that differ between two backups, from their manifests alone. */
public final class ChangeCounter implements TreeDiff.Sink {
    private final Predicate<byte[]> looksEncrypted;
    private final BooleanSupplier mustStop;
    private final ChangeTally tally;

    private static final class LimitReached extends IOException {}

    private ChangeCounter(Predicate<byte[]> looksEncrypted, BooleanSupplier mustStop) {
        this.looksEncrypted = looksEncrypted;
        this.mustStop = mustStop;
        this.tally = new ChangeTally(looksEncrypted);
    }

    /**
     * @param looksEncrypted tests a path of the newer backup
     * @param mustStop ends the comparison with partial counts
     */
    public static ChangeCounts count(
            PieceReader older, PieceReader newer, Predicate<byte[]> looksEncrypted, BooleanSupplier mustStop)
            throws IOException {
        ChangeCounter counter = new ChangeCounter(looksEncrypted, mustStop);
        try {
            TreeDiff.compareManifests(older, newer, counter);
        } catch (LimitReached e) {
            counter.tally.markPartial();
        }
        return counter.tally.result();
    }

    @Override
    public void accept(TreeDiff.Change change) throws IOException {
        if (tally.isFull() || mustStop.getAsBoolean()) {
            throw new LimitReached();
        }
        if (change.kind() == TreeDiff.Kind.METADATA) {
            return;
        }
        ManifestEntry before = nullIfFolder(change.before());
        ManifestEntry after = nullIfFolder(change.after());
        if (before != null && after != null) {
            tally.countChanged(change.path());
        } else if (before != null) {
            tally.countRemoved(before.contentId());
        } else if (after != null) {
            tally.countAdded(change.path(), after.contentId());
        }
    }

    /** Marks the counts as partial if the file looks encrypted: it may be unchanged, or ransomware may have reset its mtime. */
    @Override
    public void onAssumedSame(byte[] path) throws IOException {
        if (mustStop.getAsBoolean()) {
            throw new LimitReached();
        }
        if (looksEncrypted.test(path)) {
            tally.markPartial();
        }
    }

    static @Nullable ManifestEntry nullIfFolder(@Nullable ManifestEntry entry) {
        return entry == null || entry.type() == ManifestEntry.Type.DIRECTORY ? null : entry;
    }

    @Override
    public void onDamaged(byte[] path, String reason) {
        tally.markPartial();
    }
}
