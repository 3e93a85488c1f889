package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The expected effect of a failover, from the cluster state. The active site knows more than a {@link PreflightView} can, including
 * backups that have not reached the passive site.
 *
 * @param atRisk the jobs that a failover now would list
 * @param goOn how many clients would be backed up there
 * @param criticalWaiting names of the critical clients that would not
 * @param othersWaiting how many more would not
 * @param unmapped what would be needed there, and has no address there
 * @param rehearsals the newest first, at most {@value #MOST_REHEARSALS}
 * @param rehearsalTimes of the schedules that start one: {@code 0 4 * * 0 (UTC)}
 * @param lastJobEvent when a job that this node knows of last began or ended; absent without one
 */
public record OutlookView(
        List<LossLedgerView.Entry> atRisk,
        int goOn,
        List<String> criticalWaiting,
        int othersWaiting,
        List<IdentifierView> unmapped,
        List<Rehearsal> rehearsals,
        List<String> rehearsalTimes,
        @Nullable Moment lastJobEvent) {
    /** The maximum number of rehearsals listed. Older reports remain in the cluster state. */
    public static final int MOST_REHEARSALS = 8;

    public OutlookView {
        atRisk = List.copyOf(atRisk);
        criticalWaiting = List.copyOf(criticalWaiting);
        unmapped = List.copyOf(unmapped);
        rehearsals = List.copyOf(rehearsals);
        rehearsalTimes = List.copyOf(rehearsalTimes);
    }

    /**
     * A summary of a {@link RehearsalView}.
     *
     * @param id of its report
     * @param started when; absent when its report cannot be read
     * @param gaps how many it names
     * @param finding its first problem, or what became of its samples
     * @param coverage how many clients worked; absent when its report cannot be read
     */
    public record Rehearsal(
            UUID id,
            @Nullable Moment started,
            RehearsalView.Verdict verdict,
            RehearsalView.Rto rto,
            int gaps,
            String finding,
            @Nullable RehearsalCoverage coverage) {}
}
