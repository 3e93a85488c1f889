package io.holdfast.node.merge;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Two sites after a forced failover.
 *
 * @param untouched a second copy of the active site, which only receives reports
 */
record SplitSites(TestCluster lost, TestCluster active, TestCluster untouched) {
    static SplitSites after(TestCluster cluster) {
        Epoch epoch = new Epoch(2, Site.DR);
        return new SplitSites(cluster, cluster.failover(epoch).pass(Duration.ofDays(1)), cluster.failover(epoch));
    }

    DivergenceReport report(String member) {
        return untouched
                .handOver(member, lost)
                .state()
                .divergenceReports()
                .getLast()
                .withMembers(Set.of(member));
    }

    /** Merges and hands over the report, and checks that a merge interrupted after any write ends the same. */
    ClusterState merge() {
        List<StateCommand> plan = plan(active.state());
        List<ClusterState> interrupted =
                plan.stream().map(command -> active.apply(command).state()).toList();
        for (ClusterState state : interrupted) {
            MergePlan resumed = new MergePlan(state, TestCluster.CLUSTER);
            plan(state).forEach(command -> assertThat(resumed.add(command)).isInstanceOf(CommandReply.Done.class));
            assertThat(outcome(resumed.state())).isEqualTo(outcome(active.state()));
        }
        return active.handOver("l1", lost).state();
    }

    private List<StateCommand> plan(ClusterState state) {
        return ProtectionMerge.plan(
                state, lost.state(), report("l1"), key -> key.slots().containsKey(DomainKeyResource.SIGNATURE));
    }

    private static List<Object> outcome(ClusterState state) {
        return List.of(
                state.resources().stream().map(VersionedResource::resource).toList(),
                state.holds().stream().map(LegalHold::id).toList(),
                state.pendingExpiries(),
                MergePlan.notes(state, TestCluster.LOCAL_LINEAGE));
    }

    String notes() {
        return String.join("\n", MergePlan.notes(active.state(), TestCluster.LOCAL_LINEAGE));
    }

    Resource ours(UUID id) {
        return active.state().resource(id).orElseThrow().resource();
    }

    Resource theirs(UUID id) {
        return lost.state().resource(id).orElseThrow().resource();
    }

    ReturnedChange change(UUID id) {
        return ReturnedChange.of(active.state(), id);
    }

    Resource apply(UUID id) {
        change(id).toCommand(StateCommand.ANY_VERSION).ifPresent(active::apply);
        assertThat(change(id).kind()).isEqualTo(DivergenceDetector.Kind.IDENTICAL);
        return ours(id);
    }
}
