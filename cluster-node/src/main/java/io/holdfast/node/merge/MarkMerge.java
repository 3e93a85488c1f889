package io.holdfast.node.merge;

import io.holdfast.node.api.BackupMark;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** Adds a returned site's ransomware marks. No backup that is suspect or bad here becomes clean by it. Pure. */
final class MarkMerge {
    private MarkMerge() {}

    static void merge(MergePlan plan, ReturnedResources returned, ClusterState theirs) {
        BackupMarks.all(theirs).forEach(marks -> {
            Resource note = ((StateCommand.PutResource) marks.toCommand()).resource();
            Map<String, String> base =
                    returned.base(note.id()).map(Resource::info).orElse(Map.of());
            List<BackupMarks.MarkedBackup> added = marks.entries().stream()
                    .filter(entry -> !Objects.equals(
                            base.get(entry.piece().toString()),
                            note.info().get(entry.piece().toString())))
                    // Good marks first, because a bad mark resolves the suspect
                    // backups up to the next good one.
                    .sorted(Comparator.comparing(entry -> entry.mark() != BackupMark.GOOD))
                    .toList();
            BackupMarks ours = BackupMarks.of(plan.state(), marks.client());
            BackupMarks merged = ours;
            for (BackupMarks.MarkedBackup entry : added) {
                if (entry.mark() != BackupMark.GOOD || !wasJudgedBad(entry, ours, theirs)) {
                    merged = with(merged, entry, entry.piece(), entry.timeMicros());
                }
            }
            merged = withBadKept(merged, ours, plan.state());
            var entries = merged.entries().stream().map(entry -> unlessDisputed(entry, ours));
            merged = new BackupMarks(ours.client(), entries.toList(), ours.version());
            merged = withInherited(merged, added, marks, theirs);
            if (!merged.equals(ours)) {
                plan.add(
                        merged.toCommand(),
                        "Added marks on backups of client " + ApiViewFactory.clientName(theirs, marks.client()) + ".");
            }
        });
    }

    /** A mark applies to later backups, but a good mark set here says nothing about those that only the returned site had. */
    private static BackupMarks withInherited(
            BackupMarks ours, List<BackupMarks.MarkedBackup> added, BackupMarks marks, ClusterState theirs) {
        BackupMarks merged = ours;
        for (JobRecord job : theirs.jobsOf(marks.client()).reversed()) {
            if (job.isUnprotectedPiece() && job.isLiveBackup()) {
                CatalogRecord row = job.row().orElseThrow();
                long time = row.backupTimeMicros();
                Optional<BackupMarks.MarkedBackup> inherited = marks.entries().reversed().stream()
                        .filter(entry -> entry.timeMicros() <= time)
                        .findFirst()
                        .filter(entry -> entry.mark() != BackupMark.GOOD && added.contains(entry));
                if (inherited.isPresent()
                        && merged.isCleanAt(time)
                        && merged.directMark(row.piece()).isEmpty()) {
                    merged = with(merged, inherited.get(), row.piece(), time);
                }
            }
        }
        return merged;
    }

    /** A good mark of the returned site would end a bad one set here. This site's next backup gets a bad mark of its own. */
    private static BackupMarks withBadKept(BackupMarks marks, BackupMarks ours, ClusterState state) {
        BackupMarks merged = marks;
        List<CatalogRecord> rows = state.jobsOf(ours.client()).stream()
                .filter(job -> job.isLiveBackup() && !job.isExpired())
                .flatMap(job -> job.row().stream())
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros))
                .toList();
        for (CatalogRecord row : rows) {
            long time = row.backupTimeMicros();
            if (ours.isBadAt(time) && !merged.isBadAt(time)) {
                merged = merged.withJudgement(row.piece(), time, false);
            }
        }
        return merged;
    }

    /** A good mark that this site disputes becomes a suspect one. Without any, the backup could inherit a bad mark and expire. */
    private static BackupMarks.MarkedBackup unlessDisputed(BackupMarks.MarkedBackup entry, BackupMarks ours) {
        if (entry.mark() != BackupMark.GOOD || ours.isCleanAt(entry.timeMicros())) {
            return entry;
        }
        String reason = "only the returned site has set a good mark";
        return ours.directMark(entry.piece())
                .orElseGet(() ->
                        new BackupMarks.MarkedBackup(entry.piece(), entry.timeMicros(), BackupMark.SUSPECT, reason));
    }

    /** A bad mark set here judges only the backups that this site had. */
    private static boolean wasJudgedBad(BackupMarks.MarkedBackup entry, BackupMarks ours, ClusterState theirs) {
        return ours.isBadAt(entry.timeMicros())
                && theirs.jobsOf(ours.client()).stream()
                        .filter(JobRecord::isUnprotectedPiece)
                        .flatMap(job -> job.row().stream())
                        .noneMatch(row -> row.piece().equals(entry.piece()));
    }

    private static BackupMarks with(BackupMarks marks, BackupMarks.MarkedBackup template, UUID piece, long timeMicros) {
        return template.mark() == BackupMark.SUSPECT
                ? marks.withSuspect(piece, timeMicros, template.reason())
                : marks.withJudgement(piece, timeMicros, template.mark() == BackupMark.GOOD);
    }
}
