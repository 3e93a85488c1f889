package io.holdfast.chaos.drill;

import io.holdfast.chaos.cluster.Commands;
import io.holdfast.chaos.cluster.Commands.CommandFailed;
import io.holdfast.chaos.compare.TreeComparer;
import io.holdfast.chaos.compare.TreeDigest;
import io.holdfast.node.api.JobView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** Runs the drill's backups and restores, compares what comes back, and tells the screen and the report. */
final class DrillJobs {
    static final double JOB_SECONDS = 600;

    private final Commands holdfast;
    private final Waits waits;
    private final Screen screen;
    private final Report report;
    private final TreeComparer comparer;
    private final Map<UUID, UUID> jobOfPiece = new HashMap<>();

    DrillJobs(Workspace workspace, Commands holdfast, Waits waits, Screen screen, Report report)
            throws IOException {
        this.holdfast = holdfast;
        this.waits = waits;
        this.screen = screen;
        this.report = report;
        Path mine = workspace.root();
        this.comparer =
                new TreeComparer(
                        ((Number) Files.getAttribute(mine, "unix:uid")).longValue(),
                        ((Number) Files.getAttribute(mine, "unix:gid")).longValue());
    }

    JobView backup(String phase, String client, boolean full) throws DrillFailed, CommandFailed {
        screen.phase(phase);
        return told(phase.replace(" backup of", ""), holdfast.backup(client, full));
    }

    /** Notes a backup that has ended, and says what it moved. */
    private JobView told(String what, JobView job) throws DrillFailed {
        if (!job.state().succeeded()) {
            throw new DrillFailed(
                    "backup of "
                            + job.clientName()
                            + " ended as "
                            + job.state()
                            + ": "
                            + job.message());
        }
        JobView.Progress p = job.progress();
        Report.Backup backup =
                new Report.Backup(
                        what,
                        piece(job),
                        p.files(),
                        p.filesUnchanged(),
                        p.sourceBytes(),
                        p.bytesRead(),
                        p.bytesNew(),
                        p.bytesStored(),
                        p.seconds(),
                        job.protectedSeconds());
        report.backup(backup);
        jobOfPiece.put(backup.piece(), job.id());
        screen.fact(
                Units.plural(p.files(), "file")
                        + ", "
                        + Units.bytes(p.sourceBytes())
                        + "; read "
                        + Units.bytes(p.bytesRead())
                        + ", new "
                        + Units.bytes(p.bytesNew())
                        + ", stored "
                        + Units.bytes(p.bytesStored())
                        + (p.bytesStored() == 0
                                ? ", all of it known"
                                : String.format(Locale.ROOT, ", dedup %.1f:1", backup.ratio()))
                        + ", "
                        + Units.rate(p.sourceBytes(), p.seconds()));
        if (job.warnings() > 0) {
            screen.fact(
                    Units.plural(job.warnings(), "warning")
                            + job.log().stream()
                                    .filter(l -> l.level().equals("WARNING"))
                                    .findFirst()
                                    .map(l -> ", first: " + l.path() + ": " + l.message())
                                    .orElse(""));
        }
        return job;
    }

    static UUID piece(JobView job) throws DrillFailed {
        UUID piece = job.piece();
        if (piece == null) {
            throw new DrillFailed("job " + job.id() + " has no data piece");
        }
        return piece;
    }

    /** The job that has backed up a piece, as the cluster shows that job now. */
    JobView jobOf(UUID piece) throws CommandFailed {
        return holdfast.job(Objects.requireNonNull(jobOfPiece.get(piece)));
    }

    TreeDigest digest(String phase, Path tree) throws IOException {
        screen.phase(phase);
        return TreeDigest.of(tree);
    }

    void restore(String phase, UUID piece, String client, Path target)
            throws DrillFailed, CommandFailed, InterruptedException {
        screen.phase(phase);
        awaitJob(holdfast.startRestore(piece, client, target).id());
    }

    JobView awaitJob(UUID id) throws DrillFailed, CommandFailed, InterruptedException {
        JobView job =
                waits.await(
                        "the end of job " + id,
                        JOB_SECONDS,
                        () -> holdfast.job(id),
                        j -> j.state() != JobView.State.OPEN,
                        j -> j.progress().phase() + " " + Units.bytes(j.progress().bytesRead()));
        if (!job.state().succeeded()) {
            throw new DrillFailed(
                    job.kind() + " " + id + " ended as " + job.state() + ": " + job.message());
        }
        screen.fact(
                job.kind()
                        + ": "
                        + Units.plural(job.progress().files(), "file")
                        + ", "
                        + Units.bytes(job.progress().bytesRead())
                        + " in "
                        + Units.seconds(job.progress().seconds())
                        + (job.warnings() == 0
                                ? ""
                                : ", " + Units.plural(job.warnings(), "warning")));
        return job;
    }

    /** Whether a restored tree is as expected; then the copy has served, else somebody will look at it. */
    boolean compare(String what, TreeDigest expected, Path actual) throws DrillFailed, IOException {
        screen.phase("compare: " + what);
        TreeComparer.Report found = comparer.compare(expected, TreeDigest.of(actual));
        report.compared(what, found);
        screen.fact(
                Units.plural(found.paths(), "path")
                        + ", "
                        + Units.bytes(found.bytes())
                        + ": "
                        + (found.same()
                                ? "the same in every byte and attribute"
                                : Units.plural(found.differences().size(), "MISMATCH")));
        found.differences().stream().limit(5).forEach(d -> screen.fact("  " + d));
        found.notCompared().forEach(n -> screen.fact("  not compared: " + n));
        screen.end();
        return found.same();
    }
}
