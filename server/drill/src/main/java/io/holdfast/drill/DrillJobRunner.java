package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** Runs the drill's backups and restores, compares the restored data, and reports the results. */
final class DrillJobRunner {
    static final double JOB_SECONDS = 600;

    private final CliDriver holdfast;
    private final Poller waits;
    private final DrillProgressPrinter screen;
    private final DrillReport report;
    private final TreeComparer comparer;
    private final Map<UUID, UUID> jobOfPiece = new HashMap<>();

    DrillJobRunner(
            DrillWorkspace workspace,
            CliDriver holdfast,
            Poller waits,
            DrillProgressPrinter screen,
            DrillReport report)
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

    /** Adds a finished backup to the report, and prints its statistics. */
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
        DrillReport.Backup backup =
                new DrillReport.Backup(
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
                UnitFormat.plural(p.files(), "file")
                        + ", "
                        + UnitFormat.bytes(p.sourceBytes())
                        + "; read "
                        + UnitFormat.bytes(p.bytesRead())
                        + ", new "
                        + UnitFormat.bytes(p.bytesNew())
                        + ", stored "
                        + UnitFormat.bytes(p.bytesStored())
                        + (p.bytesStored() == 0
                                ? ", all of it known"
                                : String.format(Locale.ROOT, ", dedup %.1f:1", backup.ratio()))
                        + ", "
                        + UnitFormat.rate(p.sourceBytes(), p.seconds()));
        if (job.warnings() > 0) {
            screen.fact(
                    UnitFormat.plural(job.warnings(), "warning")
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
            throw new DrillFailed("job " + job.id() + " has no backup");
        }
        return piece;
    }

    /** Fetches the current state of the job that made a backup. */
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
                        j ->
                                j.progress().phase()
                                        + " "
                                        + UnitFormat.bytes(j.progress().bytesRead()));
        if (!job.state().succeeded()) {
            throw new DrillFailed(
                    job.kind() + " " + id + " ended as " + job.state() + ": " + job.message());
        }
        screen.fact(
                job.kind()
                        + ": "
                        + UnitFormat.plural(job.progress().files(), "file")
                        + ", "
                        + UnitFormat.bytes(job.progress().bytesRead())
                        + " in "
                        + UnitFormat.seconds(job.progress().seconds())
                        + (job.warnings() == 0
                                ? ""
                                : ", " + UnitFormat.plural(job.warnings(), "warning")));
        return job;
    }

    /** Compares a restored tree with its expected digest, reports the result, and returns whether they match. */
    boolean compare(String what, TreeDigest expected, Path actual) throws DrillFailed, IOException {
        screen.phase("compare: " + what);
        TreeComparer.Report found = comparer.compare(expected, TreeDigest.of(actual));
        report.compared(what, found);
        screen.fact(
                UnitFormat.plural(found.paths(), "path")
                        + ", "
                        + UnitFormat.bytes(found.bytes())
                        + ": "
                        + (found.same()
                                ? "the same in every byte and attribute"
                                : UnitFormat.plural(found.differences().size(), "MISMATCH")));
        found.differences().stream().limit(5).forEach(d -> screen.fact("  " + d));
        found.notCompared().forEach(n -> screen.fact("  not compared: " + n));
        screen.end();
        return found.same();
    }
}
