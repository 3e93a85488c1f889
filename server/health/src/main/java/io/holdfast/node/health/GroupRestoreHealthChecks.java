package io.holdfast.node.health;

import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.grouprestore.GroupRestoreRecord;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The {@link HealthChecks} for group restores. Pure. */
public final class GroupRestoreHealthChecks {
    /** Older restores appear only in {@code holdfast group restores}. */
    private static final Duration MAX_REPORTED_AGE = Duration.ofDays(1);

    private GroupRestoreHealthChecks() {}

    /** Returns a fact for each group whose last finished restore is incomplete. Ignores dry runs and cancelled restores. */
    public static List<Fact> facts(ClusterState state, long nowMicros) {
        Map<String, GroupRestoreRecord> last = new TreeMap<>();
        GroupRestoreRecord.all(state).reversed().stream()
                .filter(job -> !job.terms().dryRun())
                .filter(job -> job.state().hasEnded() && job.state() != GroupState.CANCELLED)
                .sorted(Comparator.comparingLong(job -> job.progress().endedMicros()))
                .forEach(job -> last.put(job.terms().to(), job));
        return last.values().stream()
                .filter(job -> job.state() == GroupState.INCOMPLETE)
                .filter(job -> nowMicros - job.progress().endedMicros() <= Micros.of(MAX_REPORTED_AGE))
                .map(job -> incomplete(job.toView(state, false), job.progress().endedMicros()))
                .toList();
    }

    /** The last restore of a group, after which some device lacks its settings. */
    private static Fact incomplete(GroupRestore job, long endedMicros) {
        return Fact.stated(
                "group-incomplete",
                "group " + job.to(),
                "The restore of group '%s' has ended incomplete at %s: %s"
                        .formatted(job.to(), HealthChecks.formatTime(endedMicros), job.summary()),
                "holdfast group restores " + job.id());
    }
}
