package io.holdfast.node.retention;

import com.google.common.primitives.Longs;
import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import java.time.Duration;

/** Postpones an expiry under a lock, during a ransomware alert, after an import, or after a recent change of the policy. Pure. */
final class ExpiryPostponement {
    private ExpiryPostponement() {}

    /** @param policyChangedMicros when the policy was last changed, or 0; a change takes effect after {@code delay} */
    static SiteRetentionPlan.Verdict apply(
            CatalogRecord record,
            BackupMarks marks,
            SiteRetentionPlan.Verdict verdict,
            long policyChangedMicros,
            Duration delay,
            long nowMicros) {
        long locked = RetentionService.lockedUntilMicros(record);
        long settled = policyChangedMicros == 0 ? 0 : policyChangedMicros + Micros.of(delay);
        if (nowMicros < locked) {
            String lock = "locked until " + Moment.of(locked);
            return verdict.withRemark(lock).deferExpiry(lock, "locked");
        }
        if (marks.unresolvedBackups().stream().anyMatch(open -> record.backupTimeMicros() <= open.timeMicros())) {
            return verdict.deferExpiry(
                    "its client has a suspect backup, or only bad ones since; see: holdfast status",
                    "possible ransomware");
        }
        Long kept = Longs.tryParse(record.optional().getOrDefault(CatalogRecord.KEEP_UNTIL, ""));
        if (kept != null && nowMicros < kept) {
            return verdict.deferExpiry("imported, and kept until " + Moment.of(kept), "imported");
        }
        if (nowMicros < settled) {
            return verdict.deferExpiry(
                    "its policy was changed at %s; it expires from %s on, unless that is undone"
                            .formatted(Moment.of(policyChangedMicros), Moment.of(settled)),
                    "its policy was changed recently");
        }
        return verdict;
    }
}
