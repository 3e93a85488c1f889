package io.holdfast.node.cli.jobs;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.UndoApi;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.standard.Site;
import io.holdfast.standard.UndoCopy;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Takes a restore back, or lists what can be taken back. */
@Command(
        name = "undo",
        description = "Take back a restore or a plan's run, within 7 days. Without an id, list what can be taken back.",
        footer = {
            "",
            "Example: holdfast undo",
            "         holdfast undo 01a2e7 --dry-run",
            "         holdfast undo 01a2e7"
        })
public final class UndoCommand extends ApiCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "ID",
            description = "As the restore or run has printed it, or the whole id of that job or run.")
    private @Nullable String id;

    @Option(
            names = {"-n", "--dry-run"},
            description = "Only show what would be replaced and removed.")
    private boolean dryRun;

    @Mixin
    private UndoOption undo = new UndoOption();

    @Mixin
    private JobWaitOption waiting = new JobWaitOption();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        String undone = id;
        if (undone == null) {
            list(cluster.read(api -> api.undoables(null)), output);
            return ExitCode.DONE;
        }
        if (!dryRun
                && waiting.shouldWait
                && cluster.read(api -> api.undoables(undone)).size() > 1) {
            // A refusal halfway would leave the sources at different moments.
            List<JobView> refused = run(cluster, undone, true, output).stream()
                    .filter(job -> !job.state().succeeded())
                    .toList();
            if (!refused.isEmpty()) {
                output.note("Nothing was undone, because a dry run has failed.");
                return report(refused, output);
            }
        }
        return report(run(cluster, undone, dryRun, output), output);
    }

    private List<JobView> run(ClusterClient cluster, String undone, boolean isDryRun, CommandOutput output) {
        var request = new UndoApi.UndoStart(undone, isDryRun, undo.isGivenUp(), JobCommandSupport.newId(), null);
        return cluster.write(api -> api.startUndo(request)).jobs().stream()
                .map(job -> cluster.read(api -> api.job(job)))
                .map(job -> waiting.shouldWait ? JobCommandSupport.await(cluster, job, output) : job)
                .toList();
    }

    private static int report(List<JobView> jobs, CommandOutput output) {
        output.result(jobs, jobs.stream().map(JobCommandSupport::formatDetails).collect(Collectors.joining()));
        List<Integer> codes = jobs.stream().map(JobCommandSupport::exitCode).toList();
        return Stream.of(ExitCode.FAILED, ExitCode.UNKNOWN, ExitCode.INCOMPLETE)
                .filter(codes::contains)
                .findFirst()
                .orElse(ExitCode.DONE);
    }

    private static void list(List<UndoApi.Undoable> copies, CommandOutput output) {
        CliFormat.Table table = new CliFormat.Table("ID", "CLIENT", "MACHINE", "TARGET", "REPLACED", "UNTIL", "COPY");
        for (UndoApi.Undoable copy : copies) {
            table.row(
                    UndoCopy.shortId(copy.id()),
                    copy.clientName(),
                    copy.machine().equals(Site.DR.word()) ? "stand-in" : "original",
                    copy.target(),
                    CliFormat.time(copy.saved()),
                    CliFormat.time(copy.until()),
                    copy.backup().toString());
        }
        output.result(
                copies, table.toStringOr("Nothing to undo: no restore has replaced anything in the last 7 days."));
    }
}
