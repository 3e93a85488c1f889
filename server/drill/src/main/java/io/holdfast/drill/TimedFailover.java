package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.UUID;

/**
 * The timed part of the drill: DR takes over, by command or automatically. Measures how long after the loss of the
 * local site DR accepts a write, restores a byte, and starts a backup.
 */
final class TimedFailover {
    /** The time allowed from the kill to the first accepted write, with a witness. */
    private static final double MAX_AUTO_FAILOVER_SECONDS = 45;

    private final DrillTopology topology;
    private final CliDriver cli;
    private final Poller poller;
    private final DrillProgressPrinter progress;
    private final DrillReport report;
    private final long killedNanos;
    private long commandNanos;

    TimedFailover(
            DrillTopology topology,
            CliDriver cli,
            Poller poller,
            DrillProgressPrinter progress,
            DrillReport report,
            long killedNanos) {
        this.topology = topology;
        this.cli = cli;
        this.poller = poller;
        this.progress = progress;
        this.report = report;
        this.killedNanos = killedNanos;
    }

    /**
     * Lets DR take over, and starts the critical client's first restore and first backup there.
     *
     * @param piece what to restore
     * @param target where to restore the piece
     * @param backupSource a small folder to back up
     * @return the job of the restore, which may still run
     */
    UUID run(UUID piece, Path target, Path backupSource)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (topology.hasAutomaticFailover()) {
            awaitAutomaticFailover(backupSource);
        } else {
            failOverManually();
        }

        progress.beginPhase("first byte of a restore");
        JobView restore = cli.startRestore(piece, DrillTopology.CRITICAL_CLIENT, target);
        while (!FirstByteProbe.hasContent(target)) {
            poller.requireAlive(topology.drProcesses());
            JobView now = cli.job(restore.id());
            if (now.state() != JobView.State.OPEN && !now.state().succeeded()) {
                throw new DrillFailed("the restore ended as " + now.state() + ": " + now.message());
            }
            if (Poller.secondsSince(commandNanos) > DrillJobRunner.JOB_TIMEOUT_SECONDS) {
                throw new DrillFailed(
                        "no byte was restored within " + UnitFormat.seconds(DrillJobRunner.JOB_TIMEOUT_SECONDS));
            }
            Thread.sleep(10);
        }
        recordRto("firstRestoreByte", "first byte restored");

        progress.beginPhase("first critical backup");
        JobView backup = cli.startBackup(DrillTopology.CRITICAL_CLIENT, "--source", backupSource.toString(), "--full");
        recordRto("firstCriticalBackup", "first critical backup started at DR");
        progress.printDetail("job " + backup.id() + " is " + backup.state());
        return restore.id();
    }

    private void failOverManually() throws CommandFailed {
        progress.beginPhase("failover");
        commandNanos = System.nanoTime();
        FailoverView failover = cli.failover();
        recordRto("writable", "DR is active and writable");
        failover.steps()
                .forEach(s -> progress.printDetail(
                        String.format(Locale.ROOT, "%-44s %7s", s.title(), UnitFormat.seconds(s.millis() / 1000.0))));
        failover.rewritten().forEach(report::addRewrittenIdentifier);
        showLedger(failover.lossLedger(), progress, report);
    }

    /** Waits until DR is active and accepts a write. */
    private void awaitAutomaticFailover(Path backupSource) throws DrillFailed, CommandFailed, InterruptedException {
        progress.beginPhase("wait for the witness and DR");
        report.markAutomatic();
        commandNanos = killedNanos;
        String last = "no answer";
        while (true) {
            poller.requireAlive(topology.drProcesses());
            poller.requireAlive(topology.witness());
            try {
                StatusView seen = cli.status();
                last = seen.node() + " is " + seen.role() + ", epoch " + seen.epoch();
                if (seen.role().equals("ACTIVE") && seen.activeSite().equals("dr")) {
                    JobView first = cli.startBackup(
                            DrillTopology.CRITICAL_CLIENT, "--source", backupSource.toString(), "--full");
                    recordRto("writable", "the first write is accepted at DR: job " + first.id());
                    break;
                }
            } catch (CommandFailed notYet) {
                last = String.valueOf(notYet.getMessage());
            }
            if (Poller.secondsSince(killedNanos) > 2 * MAX_AUTO_FAILOVER_SECONDS) {
                throw new DrillFailed("DR did not take over automatically; last seen: " + last);
            }
            Poller.pause();
        }
        StatusView status = cli.status();
        progress.printDetail("active site " + status.activeSite() + ", leader " + status.leader());
        if (!status.activeSite().equals("dr")) {
            throw new DrillFailed("site " + status.activeSite() + " is active, not dr");
        }
        showLedger(cli.lossLedger(), progress, report);
        if (report.secondsFromKill("writable") > MAX_AUTO_FAILOVER_SECONDS) {
            throw new DrillFailed("the first write was accepted "
                    + UnitFormat.seconds(report.secondsFromKill("writable"))
                    + " after the kill; the limit is "
                    + UnitFormat.seconds(MAX_AUTO_FAILOVER_SECONDS));
        }
    }

    private void recordRto(String milestone, String event) {
        double sinceKill = Poller.secondsSince(killedNanos);
        double sinceCommand = Poller.secondsSince(commandNanos);
        report.recordRto(milestone, sinceKill, sinceCommand);
        report.addEvent(sinceKill, event);
        String sinceWhat = topology.hasAutomaticFailover()
                ? " after the kill"
                : " after the command, %s after the kill".formatted(UnitFormat.seconds(sinceKill));
        progress.printDetail("%s: %s%s".formatted(event, UnitFormat.seconds(sinceCommand), sinceWhat));
    }

    /** Prints the loss ledger, and adds it to the report. */
    static void showLedger(LossLedgerView ledger, DrillProgressPrinter progress, DrillReport report) {
        report.setLossLedger(ledger);
        String completeness = ledger.complete() || ledger.unknownSince() == null
                ? "complete"
                : "unknown since the last contact at " + ledger.unknownSince().iso();
        progress.printDetail("loss ledger: " + completeness);
        for (LossLedgerView.Entry entry : ledger.entries()) {
            String resolutionSuffix = entry.resolution() == null ? "" : ", " + entry.resolution();
            String noteSuffix = entry.note().isBlank() ? "" : " (" + entry.note() + ")";
            progress.printDetail("  %s job %s: %s%s%s"
                    .formatted(entry.clientName(), entry.job(), entry.state(), resolutionSuffix, noteSuffix));
        }
    }
}
