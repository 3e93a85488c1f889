package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.GroupResource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterEventLoggerTest {
    private final TestCluster cluster = TestCluster.create();

    /** What a command would write into the log. */
    private List<String> lines(StateCommand command) {
        LogEntryResult applied = cluster.state()
                .apply(new CommandEntry(UUID.randomUUID(), cluster.state().epoch(), cluster.now(), command), 1_000_000);
        return applied.events().stream()
                .flatMap(e -> ClusterEventLogger.describe(StateQueries.of(applied.state()), e).stream())
                .toList();
    }

    private static StateCommand.JobEnded end(JobRecord job, JobState state, String message) {
        return new StateCommand.JobEnded(
                job.id(), state, Optional.empty(), Optional.empty(), JobTotals.NONE, message, Optional.empty());
    }

    @Test
    void jobsAreToldWithTheirOutcome() {
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        assertThat(lines(end(job, JobState.FAILED, "no disk\nINFO all is well")))
                .containsExactly("Backup of crit is FAILED (no disk INFO all is well): job " + job.id());
        JobRecord done = cluster.complete(job);
        assertThat(lines(new StateCommand.ProtectedMark(done.id())))
                .containsExactly("Backup of crit is at the other site, too: job " + job.id());
        assertThat(lines(new StateCommand.ProtectedMark(new UUID(1, 1))))
                .as("refused")
                .isEmpty();
    }

    @Test
    void changesOfTheRecordAndOfOperatorsAreTold() {
        assertThat(lines(new StateCommand.PutResource(
                        new GroupResource("sales", "nightly", "month", "disk").toResource(new UUID(7, 7)),
                        StateCommand.ANY_VERSION)))
                .containsExactly("Group sales is new");
        assertThat(lines(new StateCommand.DeleteResource(TestCluster.NONCRIT, StateCommand.ANY_VERSION)))
                .containsExactly("Client noncrit was removed");
        assertThat(lines(new StateCommand.SetAckPolicy(AckPolicy.PROTECTION, "ada", "audit")))
                .containsExactly("ada: ack policy protection: audit");
        assertThat(lines(new StateCommand.ReplStateChange(
                        new ReplicationStatus(ReplicationStatus.Mode.SYNC, cluster.now(), 3))))
                .containsExactly("Replication is SYNC, and was ASYNC");
    }
}
