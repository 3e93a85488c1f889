package io.holdfast.node.view;

import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.jobs.GroupJob;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The rule of {@link Needs} about group restores. Pure. */
public final class GroupNeeds {
    /** One that ended longer ago stands in {@code holdfast group restores}. */
    private static final Duration TOLD = Duration.ofDays(1);

    private GroupNeeds() {}

    /** For each group, the restore that ran to its end last, if that is incomplete. A dry run is none. */
    public static List<Needs.Fact> facts(ClusterState state, long nowMicros) {
        Map<String, GroupJob> last = new TreeMap<>();
        GroupJob.all(state).reversed().stream()
                .filter(job -> !job.terms().dryRun())
                .filter(job -> job.state().hasEnded() && job.state() != GroupState.CANCELLED)
                .sorted(Comparator.comparingLong(job -> job.course().endedMicros()))
                .forEach(job -> last.put(job.terms().to(), job));
        return last.values().stream()
                .filter(job -> job.state() == GroupState.INCOMPLETE)
                .filter(job -> nowMicros - job.course().endedMicros() <= Needs.micros(TOLD))
                .<Needs.Fact>map(job ->
                        new Needs.Fact.GroupIncomplete(
                                job.view(state, false), job.course().endedMicros()))
                .toList();
    }

    static Need incomplete(Needs.Fact.GroupIncomplete f) {
        GroupRestore job = f.job();
        return new Need(
                "group-incomplete",
                "group " + job.to(),
                "The restore of group '%s' has ended incomplete at %s: %s"
                        .formatted(job.to(), Needs.time(f.endedMicros()), job.summary()),
                "holdfast group restores " + job.id());
    }
}
