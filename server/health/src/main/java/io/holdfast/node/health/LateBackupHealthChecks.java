package io.holdfast.node.health;

import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.LateBackupAdvice;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.replication.state.ClusterState;
import java.util.List;

/** Reports each client that has a backup with data that production lacks. Pure. */
public final class LateBackupHealthChecks {
    private LateBackupHealthChecks() {}

    public static List<Fact> facts(ClusterState state) {
        return LateBackupAdvice.of(state, LateBackupHolds.unreleased(state)).stream()
                .<Fact>map(late -> Fact.stated(
                        "late-backup",
                        "client " + late.client(),
                        late.problem() + ". Merge what you need, then release it",
                        late.releaseCommand()))
                .toList();
    }
}
