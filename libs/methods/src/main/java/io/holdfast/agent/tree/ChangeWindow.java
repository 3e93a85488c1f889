package io.holdfast.agent.tree;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import io.holdfast.agent.piece.ChangeTally;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.FileChanges;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Adds up the changes of many small states, so that ransomware shows as it would between two scheduled backups: a file counts once
 * however often it is written, and not at all if it came and went. Takes 4 MB. Not thread-safe.
 */
public final class ChangeWindow {

    private static final int EXPECTED_PATHS = 1_000_000;

    /** Files that began to look encrypted this long before any others are not taken for the start of an attack. */
    private static final Duration QUIET_TIME = Duration.ofHours(1);

    private final BloomFilter<byte[]> addedPaths = newSet();
    private final BloomFilter<byte[]> changedPaths = newSet();
    private final BloomFilter<byte[]> encryptedPaths = newSet();
    private long added;
    private long changed;
    private long renamed;
    private long deleted;
    private long encryptedInPlace;
    private long addedEncrypted;
    private boolean isPartial;
    private boolean isEmpty = true;
    private Instant lastHarm = Instant.MIN;
    private Optional<Instant> unharmed = Optional.empty();

    /** A tree, and the last moment at which its source was so. */
    public record Side(PieceReader piece, ManifestEntry top, Instant moment) {}

    /** How much a tree has grown. Bytes of a file with several names are never taken off, since another name may remain. */
    public record Growth(long bytes, long files) {}

    private static BloomFilter<byte[]> newSet() {
        return BloomFilter.create(Funnels.byteArrayFunnel(), EXPECTED_PATHS, 0.01);
    }

    /**
     * Adds the differences of two trees.
     *
     * @param looksEncrypted tests a path of the newer one
     * @return empty if a folder could not be compared
     */
    public Optional<Growth> add(Side older, Side newer, Predicate<byte[]> looksEncrypted) throws IOException {
        long encryptedBefore = encrypted();
        Step step = new Step(looksEncrypted);
        TreeDiff.compareManifests(older.piece(), older.top(), newer.piece(), newer.top(), step);
        ChangeCounts counts = step.tally.result();
        added += counts.getAdded();
        renamed += counts.getRenamed();
        deleted += counts.getDeleted();
        addedEncrypted += step.tally.newEncrypted();
        isPartial |= step.isDamaged || step.tally.isFull();
        isEmpty = false;
        if (encrypted() > encryptedBefore) {
            if (lastHarm.isBefore(newer.moment().minus(QUIET_TIME))) {
                unharmed = Optional.of(older.moment());
            }
            lastHarm = newer.moment();
        }
        return Optional.of(new Growth(step.bytes, step.files)).filter(_ -> !step.isDamaged);
    }

    /** New files that look encrypted are harmless unless others have vanished. */
    private long encrypted() {
        return encryptedInPlace + Math.clamp(addedEncrypted, 0, deleted);
    }

    /** Returns a window that begins with this one's last state. */
    public ChangeWindow next() {
        ChangeWindow next = new ChangeWindow();
        next.isEmpty = isEmpty;
        return next;
    }

    /** The fields of a piece by which the leader judges it; none if nothing was compared. */
    public Map<String, String> fields() {
        Map<String, String> fields = new HashMap<>();
        if (!isEmpty) {
            fields.put(
                    FileChanges.FIELD,
                    new FileChanges(Math.max(0, added), changed, renamed, deleted, encrypted(), isPartial).text());
        }
        unharmed.ifPresent(moment -> fields.put(Continuous.UNHARMED, Long.toString(moment.getEpochSecond())));
        return fields;
    }

    private final class Step implements TreeDiff.Sink {
        private final Predicate<byte[]> looksEncrypted;
        private final ChangeTally tally;
        private long bytes;
        private long files;
        private boolean isDamaged;

        Step(Predicate<byte[]> looksEncrypted) {
            this.looksEncrypted = looksEncrypted;
            this.tally = new ChangeTally(looksEncrypted);
        }

        @Override
        public void accept(TreeDiff.Change change) {
            ManifestEntry before = ChangeCounter.nullIfFolder(change.before());
            ManifestEntry after = ChangeCounter.nullIfFolder(change.after());
            bytes +=
                    (after == null ? 0 : after.size()) - (before == null || before.hardlink() != 0 ? 0 : before.size());
            files += (after == null ? 0 : 1) - (before == null ? 0 : 1);
            if (change.kind() == TreeDiff.Kind.METADATA) {
                return;
            }
            if (before != null && after != null) {
                countChanged(change.path(), before);
            } else if (before != null) {
                countRemoved(change.path(), before);
            } else if (after != null && !tally.isFull()) {
                tally.countAdded(change.path(), after.contentId());
                addedPaths.put(change.path());
                if (looksEncrypted.test(change.path())) {
                    encryptedPaths.put(change.path());
                }
            }
        }

        private void countChanged(byte[] path, ManifestEntry before) {
            boolean isNew = addedPaths.mightContain(path);
            changed += !isNew && changedPaths.put(path) ? 1 : 0;
            if (looksEncrypted.test(path) && encryptedPaths.put(path)) {
                if (isNew && before.size() == 0) {
                    addedEncrypted++; // the state before has met its writing
                } else {
                    encryptedInPlace++;
                }
            }
        }

        private void countRemoved(byte[] path, ManifestEntry before) {
            if (addedPaths.mightContain(path)) {
                added--;
                addedEncrypted -= encryptedPaths.mightContain(path) ? 1 : 0;
            } else if (!tally.isFull()) {
                tally.countRemoved(before.contentId());
            }
        }

        @Override
        public void onDamaged(byte[] path, String reason) {
            isDamaged = true;
        }
    }
}
