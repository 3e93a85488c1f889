package io.holdfast.node.jobs;

import io.holdfast.replication.state.JobTotals;
import io.holdfast.standard.FileChanges;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;

/** Decides whether a backup's changes look like ransomware, given its client's history. Pure; docs/dev/rules.md states the rule. */
final class RansomwareRule {
    private static final long MIN_FILES = 20;
    private static final long MIN_PERCENT = 2;

    /** This many encrypted files always count, even if the operating system's files make their share tiny. */
    private static final long MAX_FILE_THRESHOLD = 500;

    private static final long UNUSUAL_FACTOR = 3;

    /** @param accepted whether an operator has marked that very backup good */
    record CleanBackup(FileChanges changes, boolean accepted) {}

    private RansomwareRule() {}

    /** Returns why a backup is suspect, if it is. History can only clear a backup, never make it suspect. */
    static Optional<String> suspicionReason(FileChanges changes, JobTotals totals, List<CleanBackup> history) {
        long before = Math.max(replacedFiles(changes), totals.files() - changes.added() + changes.deleted());
        long threshold = Math.clamp(before * MIN_PERCENT / 100, MIN_FILES, MAX_FILE_THRESHOLD);
        if (changes.encrypted() >= threshold && isUnusual(FileChanges::encrypted, changes, before, history)) {
            return Optional.of(formatShare(changes.encrypted(), before) + " were replaced by what looks encrypted");
        }
        // Pictures and archives whose headers are spared do not look encrypted.
        boolean incompressible =
                totals.bytesNew() > totals.sourceBytes() / 4 && totals.bytesStored() > totals.bytesNew() / 10 * 9;
        if (incompressible
                && replacedFiles(changes) >= Math.max(MIN_FILES, before / 2)
                && isUnusual(RansomwareRule::replacedFiles, changes, before, history)) {
            return Optional.of(
                    formatShare(replacedFiles(changes), before) + " were replaced by data that does not compress");
        }
        return Optional.empty();
    }

    static boolean hasManyEncrypted(FileChanges changes) {
        return changes.encrypted() >= MIN_FILES;
    }

    /** A deleted file counts only if one was added for it: {@code git gc} packs hundreds into one. */
    private static long replacedFiles(FileChanges changes) {
        return changes.changed() + Math.min(changes.deleted(), changes.added());
    }

    /**
     * Compares with the median, because an attacker could raise the maximum night by night. Both thresholds stay below the
     * number of files, or no attack could exceed them.
     */
    private static boolean isUnusual(
            ToLongFunction<FileChanges> count, FileChanges changes, long files, List<CleanBackup> history) {
        long median = history.stream()
                .map(CleanBackup::changes)
                .mapToLong(count)
                .sorted()
                .skip(Math.max(0, history.size() - 1) / 2)
                .findFirst()
                .orElse(0);
        long precedent = history.stream()
                .filter(CleanBackup::accepted)
                .map(CleanBackup::changes)
                .mapToLong(count)
                .filter(accepted -> accepted <= files / 2)
                .max()
                .orElse(0);
        long usual = Math.min(UNUSUAL_FACTOR * median, median + Math.max(MIN_FILES, (files - median) / 2));
        long allowed = Math.min(UNUSUAL_FACTOR * precedent, precedent + (files - precedent) / 2);
        return count.applyAsLong(changes) > Math.max(usual, allowed);
    }

    private static String formatShare(long files, long all) {
        return String.format(Locale.ROOT, "%,d of %,d files", files, all);
    }
}
