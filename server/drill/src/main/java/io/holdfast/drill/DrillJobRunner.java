package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.Counts;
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
    static final double JOB_TIMEOUT_SECONDS = 600;

    private final DrillWorkspace workspace;
    private final CliDriver cli;
    private final Poller poller;
    private final DrillProgressPrinter progress;
    private final DrillReport report;
    private final TreeComparer comparer;
    private final Map<UUID, UUID> jobIdByPiece = new HashMap<>();

    /** A backup, with the digest that its files had. */
    record KnownBackup(String client, UUID piece, TreeDigest digest) {
        static KnownBackup of(JobView job, TreeDigest digest) throws DrillFailed {
            return new KnownBackup(job.clientName(), requirePiece(job), digest);
        }
    }

    DrillJobRunner(
            DrillWorkspace workspace, CliDriver cli, Poller poller, DrillProgressPrinter progress, DrillReport report)
            throws IOException {
        this.workspace = workspace;
        this.cli = cli;
        this.poller = poller;
        this.progress = progress;
        this.report = report;
        Path root = workspace.root();
        this.comparer = new TreeComparer(
                ((Number) Files.getAttribute(root, "unix:uid")).longValue(),
                ((Number) Files.getAttribute(root, "unix:gid")).longValue());
    }

    JobView backup(String phase, String client, boolean full) throws DrillFailed, CommandFailed {
        progress.beginPhase(phase);
        return recordBackup(phase.replace(" backup of", ""), cli.backup(client, full));
    }

    /** Adds a finished backup to the report, and prints its statistics. */
    private JobView recordBackup(String label, JobView job) throws DrillFailed {
        if (!job.state().succeeded()) {
            throw new DrillFailed(
                    "backup of %s ended as %s: %s".formatted(job.clientName(), job.state(), job.message()));
        }
        JobView.Progress p = job.progress();
        DrillReport.Backup backup = new DrillReport.Backup(
                label,
                requirePiece(job),
                p.files(),
                p.filesUnchanged(),
                p.sourceBytes(),
                p.bytesRead(),
                p.bytesNew(),
                p.bytesStored(),
                p.seconds(),
                job.protectedSeconds());
        report.addBackup(backup);
        jobIdByPiece.put(backup.piece(), job.id());
        String dedupNote = p.bytesStored() == 0
                ? ", all of it known"
                : String.format(Locale.ROOT, ", dedup %.1f:1", backup.dedupRatio());
        progress.printDetail("%s, %s; read %s, new %s, stored %s%s, %s"
                .formatted(
                        Counts.of(p.files(), "file"),
                        UnitFormat.bytes(p.sourceBytes()),
                        UnitFormat.bytes(p.bytesRead()),
                        UnitFormat.bytes(p.bytesNew()),
                        UnitFormat.bytes(p.bytesStored()),
                        dedupNote,
                        UnitFormat.rate(p.sourceBytes(), p.seconds())));
        if (job.warnings() > 0) {
            String firstWarning = job.log().stream()
                    .filter(l -> l.level().equals("WARNING"))
                    .findFirst()
                    .map(l -> ", first: " + l.path() + ": " + l.message())
                    .orElse("");
            progress.printDetail(Counts.of(job.warnings(), "warning") + firstWarning);
        }
        return job;
    }

    private static UUID requirePiece(JobView job) throws DrillFailed {
        UUID piece = job.piece();
        if (piece == null) {
            throw new DrillFailed("job " + job.id() + " has no backup");
        }
        return piece;
    }

    /** Fetches the current state of the job that made a backup. */
    JobView jobOf(UUID piece) throws CommandFailed {
        return cli.job(Objects.requireNonNull(jobIdByPiece.get(piece)));
    }

    TreeDigest digest(String phase, Path tree) throws IOException {
        progress.beginPhase(phase);
        return TreeDigest.of(tree);
    }

    void restore(String phase, KnownBackup backup, Path target)
            throws DrillFailed, CommandFailed, InterruptedException {
        progress.beginPhase(phase);
        awaitJob(cli.startRestore(backup.piece(), backup.client(), target).id());
    }

    /** Restores a backup and compares it. The copy is discarded if it is identical. */
    void verifyRestore(String phase, String label, KnownBackup backup, Path target)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        restore(phase, backup, target);
        if (compare(label, backup.digest(), target)) {
            workspace.discard(target);
        }
    }

    JobView awaitJob(UUID id) throws DrillFailed, CommandFailed, InterruptedException {
        JobView job = poller.await(
                "the end of job " + id,
                JOB_TIMEOUT_SECONDS,
                () -> cli.job(id),
                j -> j.state() != JobView.State.OPEN,
                j -> j.progress().phase() + " " + UnitFormat.bytes(j.progress().bytesRead()));
        if (!job.state().succeeded()) {
            throw new DrillFailed(job.kind() + " " + id + " ended as " + job.state() + ": " + job.message());
        }
        String warningsNote = job.warnings() == 0 ? "" : ", " + Counts.of(job.warnings(), "warning");
        progress.printDetail("%s: %s, %s in %s%s"
                .formatted(
                        job.kind(),
                        Counts.of(job.progress().files(), "file"),
                        UnitFormat.bytes(job.progress().bytesRead()),
                        UnitFormat.seconds(job.progress().seconds()),
                        warningsNote));
        return job;
    }

    /** Compares a restored tree with its expected digest, reports the result, and returns whether they match. */
    boolean compare(String label, TreeDigest expected, Path actual) throws DrillFailed, IOException {
        progress.beginPhase("compare: " + label);
        TreeComparer.Report found = comparer.compare(expected, TreeDigest.of(actual));
        report.addComparison(label, found);
        String verdict = found.isIdentical()
                ? "the same in every byte and attribute"
                : Counts.of(found.differences().size(), "MISMATCH");
        progress.printDetail(
                "%s, %s: %s".formatted(Counts.of(found.paths(), "path"), UnitFormat.bytes(found.bytes()), verdict));
        found.differences().stream().limit(5).forEach(d -> progress.printDetail("  " + d));
        found.notCompared().forEach(n -> progress.printDetail("  not compared: " + n));
        progress.endPhase();
        return found.isIdentical();
    }
}
