package io.holdfast.agent.database;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How far the WAL in a restored data folder is to be replayed, and what that needs. A warm copy's record keeps it, so that no WAL is
 * read again.
 *
 * @param target the last record to replay; empty for the WAL that a base backup contains
 * @param notBefore the earliest moment that can still be restored from the folder after this replay
 */
record PgReplayGoal(
        Optional<PgWalPosition> target,
        PgServerLimits limits,
        boolean needsExtension,
        Optional<Instant> lastTransaction,
        Instant notBefore) {
    /** The reverse of {@link #notes}; empty if they have no goal. */
    static Optional<PgReplayGoal> of(Map<String, String> notes) {
        return Optional.ofNullable(notes.get("limits"))
                .map(limits -> new PgReplayGoal(
                        PgWalPosition.parse(notes.getOrDefault("target", "")),
                        PgServerLimits.parse(limits),
                        Boolean.parseBoolean(notes.get("needs-extension")),
                        Optional.ofNullable(notes.get("last-transaction"))
                                .filter(time -> !time.isEmpty())
                                .map(Instant::parse),
                        Instant.parse(notes.getOrDefault("not-before", ""))));
    }

    Map<String, String> notes() {
        return Map.of(
                "target", target.map(PgWalPosition::text).orElse(""),
                "limits", limits.text(),
                "needs-extension", Boolean.toString(needsExtension),
                "last-transaction", lastTransaction.map(Instant::toString).orElse(""),
                "not-before", notBefore.toString());
    }

    /**
     * Returns the goal that also covers the WAL of a scan.
     *
     * @param walEnd the time up to which that WAL reaches
     */
    PgReplayGoal extendedBy(PgWalScan scan, Instant walEnd) {
        // A checkpoint has no time of commit, and may lie within a DROP DATABASE.
        Instant replayed = scan.endsAtCheckpoint() ? walEnd : Instant.MIN;
        return new PgReplayGoal(
                scan.target(),
                limits.max(scan.limits()),
                needsExtension || scan.needsExtension(),
                scan.lastTransaction().or(() -> lastTransaction),
                Collections.max(List.of(notBefore, replayed, scan.newestTime().plusNanos(1))));
    }
}
