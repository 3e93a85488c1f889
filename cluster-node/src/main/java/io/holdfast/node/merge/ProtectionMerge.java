package io.holdfast.node.merge;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.DivergentJob;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Plans the merge of what protects backups: holds, locks, marks, keys, client secrets, and the clients of merged backups. Planning
 * again after any prefix of the writes gives the rest. Pure.
 */
final class ProtectionMerge {
    private ProtectionMerge() {}

    static List<StateCommand> plan(
            ClusterState ours, ClusterState theirs, DivergenceReport report, Predicate<DomainKeyResource> isSigned) {
        // A member whose log ends before the fork has only outdated facts.
        if (DivergenceDetector.forkOf(report.lineage(), theirs, ours)
                .filter(fork -> fork.isBefore(report.lastTerm(), report.lastIndex()))
                .isEmpty()) {
            return List.of();
        }
        MergePlan plan = new MergePlan(ours, report.lineage());
        ReturnedResources returned = new ReturnedResources(report, ours);
        HoldMerge.merge(plan, report, theirs);
        MarkMerge.merge(plan, returned, theirs);
        returned.changed(Resource.Type.POLICY).forEach(policy -> mergeLock(plan, returned, policy));

        List<Resource> changed = returned.changed(Resource.Type.CLIENT);
        List<Resource> backedUp = report.jobs().stream()
                .filter(job -> theirs.job(job.job())
                        .filter(ProtectionMerge::mayHaveData)
                        .isPresent())
                .map(DivergentJob::client)
                .distinct()
                .flatMap(id -> returned.get(id).stream())
                .toList();
        new DomainKeyMerge(plan, returned, isSigned)
                .merge(Stream.concat(changed.stream(), backedUp.stream()).toList());
        ClientMerge clients = new ClientMerge(plan, returned);
        changed.forEach(clients::mergeKeys);
        backedUp.stream().filter(client -> ours.resource(client.id()).isEmpty()).forEach(clients::addClient);
        return plan.commands();
    }

    /** An unfinished WAL job leaves checkpoints, which become a backup. */
    private static boolean mayHaveData(JobRecord job) {
        return (job.row().isPresent() || job.isContinuous()) && !job.isExpired();
    }

    /** The state machine refuses a shorter lock, so the longer one of the two sites remains. */
    private static void mergeLock(MergePlan plan, ReturnedResources returned, Resource theirs) {
        String lock = theirs.info().get(PolicyResource.LOCK);
        Optional<Resource> ours = plan.resource(theirs.id());
        if (lock == null
                || ours.isEmpty()
                || Stream.of(ours, returned.base(theirs.id()))
                        .flatMap(Optional::stream)
                        .anyMatch(policy -> lock.equals(policy.info().get(PolicyResource.LOCK)))) {
            return;
        }
        Resource locked = FieldMerge.withInfo(ours.get(), PolicyResource.LOCK, lock);
        try {
            plan.add(
                    plan.putCommand(locked),
                    "Locked policy %s %s."
                            .formatted(locked.name(), PolicyResource.of(locked).lockText()));
        } catch (FormatException e) {
            plan.addNote(
                    "NOT IN FORCE: the lock %s of policy %s, which does not fit its retention here. Change that, then: holdfast reconcile apply %s"
                            .formatted(lock, locked.name(), locked.id()));
        }
    }
}
