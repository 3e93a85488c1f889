package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.ChangeCounts;
import java.util.BitSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/** Adds up the files that differ between two backups. Content that is both removed and added counts as renamed. Not thread-safe. */
public final class ChangeTally {
    /** Each takes eight bytes of heap. */
    private static final long MAX_ADDED_AND_REMOVED = 1_000_000;

    private final Predicate<byte[]> looksEncrypted;
    private final ChangeCounts.Builder counts = ChangeCounts.newBuilder();
    private final LongStream.Builder removed = LongStream.builder();
    private final LongStream.Builder addedPlain = LongStream.builder();
    private final LongStream.Builder addedEncrypted = LongStream.builder();
    private long addedAndRemoved;
    private long newEncrypted;

    /** @param looksEncrypted tests a path of the newer backup */
    public ChangeTally(Predicate<byte[]> looksEncrypted) {
        this.looksEncrypted = looksEncrypted;
    }

    public void countChanged(byte[] path) {
        counts.setChanged(counts.getChanged() + 1);
        counts.setEncrypted(counts.getEncrypted() + (looksEncrypted.test(path) ? 1 : 0));
    }

    public void countAdded(byte[] path, long contentId) {
        addedAndRemoved++;
        (looksEncrypted.test(path) ? addedEncrypted : addedPlain).add(contentId);
    }

    public void countRemoved(long contentId) {
        addedAndRemoved++;
        removed.add(contentId);
    }

    /** Whether the comparison must end, with {@linkplain #markPartial partial} counts. */
    public boolean isFull() {
        return addedAndRemoved >= MAX_ADDED_AND_REMOVED;
    }

    public void markPartial() {
        counts.setPartial(true);
    }

    /** Ends the tally. */
    public ChangeCounts result() {
        long[] removedIds = removed.build().sorted().toArray();
        BitSet renamed = new BitSet();
        long encrypted = countUnmatched(addedEncrypted, removedIds, renamed);
        newEncrypted = encrypted;
        long plain = countUnmatched(addedPlain, removedIds, renamed);
        int deleted = removedIds.length - renamed.cardinality();
        return counts.setAdded(plain + encrypted)
                .setRenamed(renamed.cardinality())
                .setDeleted(deleted)
                // New encrypted files are harmless unless others have vanished.
                .setEncrypted(counts.getEncrypted() + Math.min(encrypted, deleted))
                .build();
    }

    /** After {@link #result}: how many of the added files look encrypted. */
    public long newEncrypted() {
        return newEncrypted;
    }

    /** Matches added ids against the sorted {@code removedIds}, marks those in {@code matched}, and counts the rest. */
    private static long countUnmatched(LongStream.Builder added, long[] removedIds, BitSet matched) {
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
