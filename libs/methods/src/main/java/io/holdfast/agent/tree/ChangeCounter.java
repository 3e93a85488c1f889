package io.holdfast.agent.tree;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.util.BitSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Counts the files that differ between two backups, from their manifests alone. */
public final class ChangeCounter implements TreeDiff.Sink {
    /** Each added or removed file takes eight bytes of heap. */
    private static final long MAX_DIFFERENCES = 1_000_000;

    private final Predicate<byte[]> looksEncrypted;
    private final BooleanSupplier mustStop;
    private final ChangeCounts.Builder counts = ChangeCounts.newBuilder();

    // Content ids. An id that is both removed and added indicates a rename.
    private final LongStream.Builder removed = LongStream.builder();
    private final LongStream.Builder addedPlain = LongStream.builder();
    private final LongStream.Builder addedEncrypted = LongStream.builder();
    private long differences;

    private static final class LimitReached extends IOException {}

    private ChangeCounter(Predicate<byte[]> looksEncrypted, BooleanSupplier mustStop) {
        this.looksEncrypted = looksEncrypted;
        this.mustStop = mustStop;
    }

    /**
     * @param looksEncrypted tests a path of the newer backup
     * @param mustStop ends the comparison with partial counts
     */
    public static ChangeCounts count(
            PieceReader older,
            PieceReader newer,
            Predicate<byte[]> looksEncrypted,
            BooleanSupplier mustStop)
            throws IOException {
        ChangeCounter counter = new ChangeCounter(looksEncrypted, mustStop);
        try {
            TreeDiff.compareManifests(older, newer, counter);
        } catch (LimitReached e) {
            counter.counts.setPartial(true);
        }
        return counter.result();
    }

    @Override
    public void accept(TreeDiff.Change change) throws IOException {
        if (++differences > MAX_DIFFERENCES || mustStop.getAsBoolean()) {
            throw new LimitReached();
        }
        if (change.kind() == TreeDiff.Kind.METADATA) {
            return;
        }
        ManifestEntry before = nullIfFolder(change.before());
        ManifestEntry after = nullIfFolder(change.after());
        if (before != null && after != null) {
            counts.setChanged(counts.getChanged() + 1);
            counts.setEncrypted(
                    counts.getEncrypted() + (looksEncrypted.test(change.path()) ? 1 : 0));
        } else if (before != null) {
            removed.add(before.contentId());
        } else if (after != null) {
            (looksEncrypted.test(change.path()) ? addedEncrypted : addedPlain)
                    .add(after.contentId());
        }
    }

    /** Marks the counts as partial if the file looks encrypted: it may be unchanged, or ransomware may have reset its mtime. */
    @Override
    public void onAssumedSame(byte[] path) throws IOException {
        if (mustStop.getAsBoolean()) {
            throw new LimitReached();
        }
        if (looksEncrypted.test(path)) {
            counts.setPartial(true);
        }
    }

    private static @Nullable ManifestEntry nullIfFolder(@Nullable ManifestEntry entry) {
        return entry == null || entry.type() == ManifestEntry.Type.DIRECTORY ? null : entry;
    }

    @Override
    public void onDamaged(byte[] path, String reason) {
        counts.setPartial(true);
    }

    private ChangeCounts result() {
        long[] removedIds = removed.build().sorted().toArray();
        BitSet renamed = new BitSet();
        long encrypted = countUnmatched(addedEncrypted, removedIds, renamed);
        long plain = countUnmatched(addedPlain, removedIds, renamed);
        int deleted = removedIds.length - renamed.cardinality();
        return counts.setAdded(plain + encrypted)
                .setRenamed(renamed.cardinality())
                .setDeleted(deleted)
                // New encrypted files are harmless unless others have vanished.
                .setEncrypted(counts.getEncrypted() + Math.min(encrypted, deleted))
                .build();
    }

    /** Matches added ids against the sorted {@code removedIds}, marks those in {@code matched}, and counts the rest. */
    private static long countUnmatched(
            LongStream.Builder added, long[] removedIds, BitSet matched) {
        long unmatched = 0;
        int next = 0;
        for (long id : added.build().sorted().toArray()) {
            while (next < removedIds.length && (removedIds[next] < id || matched.get(next))) {
                next++;
            }
            if (next < removedIds.length && removedIds[next] == id) {
                matched.set(next);
            } else {
                unmatched++;
            }
        }
        return unmatched;
    }
}
