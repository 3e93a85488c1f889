package io.holdfast.node.merge;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.LateBackup;
import io.holdfast.node.jobs.LateBackupAdvice;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.DivergentJob;
import io.holdfast.replication.state.DivergentResource;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The report of a site that has returned after a forced failover. Pure. */
public final class ReconcileReport {
    private ReconcileReport() {}

    /**
     * Builds the full report.
     *
     * @param stage the progress of the site's return
     * @param isProtected whether a job's backup may be shown as protected
     */
    public static ReconcileView view(
            ClusterState state,
            StateCommand.EpochChange failover,
            String stage,
            Predicate<JobRecord> isProtected,
            ShipStatus.CatchUp catchUp) {
        Optional<DivergenceReport> report = ReturnedSiteViews.report(state, failover);
        List<UUID> aborted = state.lossLedger().stream()
                .map(e -> e.job())
                .filter(id -> state.job(id)
                        .filter(j -> !j.state().isComplete() && !ClusterHistory.isAdopted(state, j.client(), id))
                        .isPresent())
                .toList();
        List<UUID> unseen = report.stream()
                .flatMap(r -> r.jobs().stream())
                .filter(j ->
                        j.fate() == DivergentJob.Fate.ABORTED && !ClusterHistory.isAdopted(state, j.client(), j.job()))
                .map(DivergentJob::job)
                .filter(id -> !aborted.contains(id))
                .toList();
        List<LateBackup> late = LateBackupHolds.unreleased(state);
        return new ReconcileView(
                stage,
                failover.epoch().site().peer().word(),
                failover.parentLineage().orElse(null),
                failover.forkIndex(),
                report.map(r -> List.copyOf(r.members())).orElse(List.of()),
                state.jobs().stream()
                        .filter(JobRecord::recovered)
                        .flatMap(j -> j.row().stream().map(row -> mergedBackupView(j, row, isProtected.test(j))))
                        .toList(),
                Stream.concat(aborted.stream(), unseen.stream()).toList(),
                state.divergenceReports().stream()
                        .filter(r -> r.isOpen() || report.filter(r::equals).isPresent())
                        .flatMap(r -> settings(r, state))
                        .toList(),
                report.stream()
                        .flatMap(r -> r.jobs().stream())
                        .filter(j -> j.fate() == DivergentJob.Fate.CORRUPTION)
                        .map(j -> new ReconcileView.Corrupt(
                                j.job(),
                                ApiViewFactory.clientName(state, j.client()),
                                j.theirs().map(Object::toString).orElse(""),
                                j.ours().map(Object::toString).orElse("")))
                        .toList(),
                state.divergenceReports().stream().anyMatch(DivergenceReport::isOpen),
                report.flatMap(DivergenceReport::signature)
                        .map(s -> new ReconcileView.Signature(s.who(), Moment.of(s.timeMicros()), s.reason()))
                        .orElse(null),
                catchUp.bytesMissing(),
                catchUp.bytesMoved(),
                catchUp.framesMissing(),
                catchUp.framesMoved(),
                Stream.concat(
                                report.stream().flatMap(r -> MergePlan.notes(state, r.lineage()).stream()),
                                LateBackupAdvice.of(state, late).stream().map(LateBackupAdvice::text))
                        .toList(),
                lateViews(state, late));
    }

    /** Builds the report of a cluster that has had no forced failover. */
    public static ReconcileView withoutReturn(ClusterState state) {
        List<LateBackup> late = LateBackupHolds.unreleased(state);
        return ReconcileView.withoutReturn(
                LateBackupAdvice.of(state, late).stream()
                        .map(LateBackupAdvice::text)
                        .toList(),
                lateViews(state, late));
    }

    private static List<ReconcileView.Late> lateViews(ClusterState state, List<LateBackup> all) {
        Set<UUID> holds = LateBackupHolds.holdIds(state);
        return all.stream()
                .map(late -> new ReconcileView.Late(
                        late.piece(),
                        late.client(),
                        ApiViewFactory.clientName(state, late.client()),
                        late.machine().word(),
                        late.clientSources(),
                        Moment.of(late.fromMicros()),
                        Moment.of(late.untilMicros()),
                        holds.contains(late.hold()) ? late.hold() : null))
                .toList();
    }

    private static ReconcileView.Merged mergedBackupView(JobRecord job, CatalogRecord row, boolean isProtected) {
        return new ReconcileView.Merged(
                row.piece(),
                job.id(),
                row.client(),
                row.clientName(),
                row.dataPiece(),
                Moment.of(row.backupTimeMicros()),
                row.sizeBytes(),
                isProtected ? Protection.DR_PROTECTED : Protection.UNPROTECTED);
    }

    private static Stream<ReconcileView.Setting> settings(DivergenceReport report, ClusterState state) {
        ReturnedResources returned = new ReturnedResources(report, state);
        return report.resources().stream().map(item -> setting(new ReturnedChange(state, returned, item)));
    }

    /** Describes one divergent resource relative to its current version at this site. */
    public static ReconcileView.Setting setting(ReturnedChange change) {
        ClusterState state = change.state;
        DivergentResource item = change.item;
        DivergenceDetector.Kind kind = change.kind();
        Optional<VersionedResource> ours = state.resource(item.id());
        Optional<Resource> named = item.lastKnown().or(() -> ours.map(VersionedResource::resource));
        return new ReconcileView.Setting(
                item.id(),
                named.map(r -> displayName(state, r)).orElse(item.id().toString()),
                named.map(r -> r.type().word()).orElse(""),
                kind.name(),
                change.disputedMachine()
                        .filter(_ -> kind == DivergenceDetector.Kind.CONFLICT)
                        .map(MachineMerge::describeConflict)
                        .orElseGet(() ->
                                detail(item, ours.map(VersionedResource::resource), kind, change.needsPassphrase())),
                item.base().map(r -> view(r, -1)).orElse(null),
                item.theirs().map(r -> view(r, -1)).orElse(null),
                ours.map(o -> view(o.resource(), o.version())).orElse(null));
    }

    private static String displayName(ClusterState state, Resource resource) {
        return resource.type().isClientRecord()
                ? ApiViewFactory.clientName(state, resource.recordedClient())
                : resource.name();
    }

    private static ResourceView view(Resource resource, long version) {
        ResourceView view = Invitation.redactedView(resource, version);
        return resource.type() == Resource.Type.MACHINES_IN_SERVICE ? MachineMerge.inWords(view) : view;
    }

    private static String detail(
            DivergentResource item, Optional<Resource> ours, DivergenceDetector.Kind kind, boolean needsPassphrase) {
        String there = describeChange(item.base(), item.theirs()) + " there";
        String times = item.changes().size() > 1 ? " (" + item.changes().size() + " writes)" : "";
        if (needsPassphrase) {
            return there + times + "; backups with its key stay unprotected until: " + ReturnedChange.ADD_KEYS_COMMAND;
        }
        String here = switch (kind) {
            case IDENTICAL -> ours.equals(item.theirs()) ? "the same here" : "merged here";
            case ADDITIVE -> "its name is free here";
            case OBSOLETE ->
                item.theirs().equals(item.base()) ? "nothing is left to apply" : "deleted here since the failover";
            case CONFLICT ->
                ours.isEmpty()
                        ? "another resource has its name here"
                        : ours.equals(item.base())
                                ? "not changed here"
                                : describeChange(item.base(), ours) + " here too";
        };
        return there + times + "; " + here;
    }

    private static String describeChange(Optional<Resource> from, Optional<Resource> to) {
        if (from.equals(to)) {
            return "changed and changed back";
        }
        return from.isEmpty() ? "added" : to.isEmpty() ? "deleted" : "changed";
    }
}
