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
    private static final double AUTOMATIC_SECONDS = 45;

    private final DrillTopology topology;
    private final CliDriver holdfast;
    private final Poller waits;
    private final DrillProgressPrinter screen;
    private final DrillReport report;
    private final long killedNanos;
    private long commandNanos;

    TimedFailover(
            DrillTopology topology,
            CliDriver holdfast,
            Poller waits,
            DrillProgressPrinter screen,
            DrillReport report,
            long killedNanos) {
        this.topology = topology;
        this.holdfast = holdfast;
        this.waits = waits;
        this.screen = screen;
        this.report = report;
        this.killedNanos = killedNanos;
    }

    /**
     * Lets DR take over, and starts the critical client's first restore and first backup there.
     *
     * @param piece what to restore
     * @param target where to restore the piece
     * @param state a small folder to back up
     * @return the job of the restore, which may still run
     */
    UUID run(UUID piece, Path target, Path state)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        if (topology.isAutomatic()) {
            awaitTakeover(state);
        } else {
            commandFailover();
        }

        screen.phase("first byte of a restore");
        JobView restore = holdfast.startRestore(piece, DrillTopology.CRITICAL, target);
        while (!FirstByteProbe.below(target)) {
            waits.mustLive(topology.drProcesses());
            JobView now = holdfast.job(restore.id());
            if (now.state() != JobView.State.OPEN && !now.state().succeeded()) {
                throw new DrillFailed("the restore ended as " + now.state() + ": " + now.message());
            }
            if (Poller.sinceNanos(commandNanos) > DrillJobRunner.JOB_SECONDS) {
                throw new DrillFailed(
                        "no byte was restored within "
                                + UnitFormat.seconds(DrillJobRunner.JOB_SECONDS));
            }
            Thread.sleep(10);
        }
        rto("firstRestoreByte", "first byte restored");

        screen.phase("first critical backup");
        JobView backup =
                holdfast.startBackup(
                        DrillTopology.CRITICAL, "--source", state.toString(), "--full");
        rto("firstCriticalBackup", "first critical backup started at DR");
        screen.fact("job " + backup.id() + " is " + backup.state());
        return restore.id();
    }

    private void commandFailover() throws CommandFailed {
        screen.phase("failover");
        commandNanos = System.nanoTime();
        FailoverView failover = holdfast.failover();
        rto("writable", "DR is active and writable");
        failover.steps()
                .forEach(s ->
                        screen.fact(
                                String.format(
                                        Locale.ROOT,
                                        "%-44s %7s",
                                        s.title(),
                                        UnitFormat.seconds(s.millis() / 1000.0))));
        failover.rewritten().forEach(report::rewritten);
        showLedger(failover.lossLedger(), screen, report);
    }

    /** Waits until DR is active and accepts a write. */
    private void awaitTakeover(Path state) throws DrillFailed, CommandFailed, InterruptedException {
        screen.phase("wait for the witness and DR");
        report.automatic();
        commandNanos = killedNanos;
        String last = "no answer";
        while (true) {
            waits.mustLive(topology.drProcesses());
            waits.mustLive(topology.witness());
            try {
                StatusView seen = holdfast.status();
                last = seen.node() + " is " + seen.role() + ", epoch " + seen.epoch();
                if (seen.role().equals("ACTIVE") && seen.activeSite().equals("dr")) {
                    JobView first =
                            holdfast.startBackup(
                                    DrillTopology.CRITICAL, "--source", state.toString(), "--full");
                    rto("writable", "the first write is accepted at DR: job " + first.id());
                    break;
                }
            } catch (CommandFailed notYet) {
                last = String.valueOf(notYet.getMessage());
            }
            if (Poller.sinceNanos(killedNanos) > 2 * AUTOMATIC_SECONDS) {
                throw new DrillFailed("DR did not take over automatically; last seen: " + last);
            }
            Poller.pause();
        }
        StatusView status = holdfast.status();
        screen.fact("active site " + status.activeSite() + ", leader " + status.leader());
        if (!status.activeSite().equals("dr")) {
            throw new DrillFailed("site " + status.activeSite() + " is active, not dr");
        }
        showLedger(holdfast.lossLedger(), screen, report);
        if (report.secondsFromKill("writable") > AUTOMATIC_SECONDS) {
            throw new DrillFailed(
                    "the first write was accepted "
                            + UnitFormat.seconds(report.secondsFromKill("writable"))
                            + " after the kill; the limit is "
                            + UnitFormat.seconds(AUTOMATIC_SECONDS));
        }
    }

    private void rto(String what, String event) {
        double sinceKill = Poller.sinceNanos(killedNanos);
        double sinceCommand = Poller.sinceNanos(commandNanos);
        report.rto(what, sinceKill, sinceCommand);
        report.event(sinceKill, event);
        screen.fact(
                event
                        + ": "
                        + UnitFormat.seconds(sinceCommand)
                        + (topology.isAutomatic()
                                ? " after the kill"
                                : " after the command, "
                                        + UnitFormat.seconds(sinceKill)
                                        + " after the kill"));
    }

    /** Prints the loss ledger, and adds it to the report. */
    static void showLedger(LossLedgerView ledger, DrillProgressPrinter screen, DrillReport report) {
        report.ledger(ledger);
        screen.fact(
                "loss ledger: "
                        + (ledger.complete() || ledger.unknownSince() == null
                                ? "complete"
                                : "unknown since the last contact at "
                                        + ledger.unknownSince().iso()));
        for (LossLedgerView.Entry entry : ledger.entries()) {
            screen.fact(
                    "  "
                            + entry.clientName()
                            + " job "
                            + entry.job()
                            + ": "
                            + entry.state()
                            + (entry.resolution() == null ? "" : ", " + entry.resolution())
                            + (entry.note().isBlank() ? "" : " (" + entry.note() + ")"));
        }
    }
}
