package io.holdfast.node.cli.clients;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.cli.jobs.UndoOption;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Updates warm stand-ins now. */
@Command(
        name = "warm",
        description =
                "Update warm stand-ins now, and wait for that. They also follow by themselves; to turn that on: holdfast client set NAME --warm",
        footer = {"", "Example: holdfast client warm db1 web1 --overwrite"})
final class ClientWarmCommand extends ApiCommand {
    @Parameters(arity = "1..*", paramLabel = "CLIENT", description = "Its name or id.")
    private List<String> clients = List.of();

    @Option(
            names = "--overwrite",
            description =
                    "Resume following although others have written to the stand-in. Their files and blocks are lost. A stand-in that is in service is refused.")
    private boolean overwrite;

    @Option(
            names = {"-n", "--dry-run"},
            description = "Only show what --overwrite would replace and remove.")
    private boolean dryRun;

    @Mixin
    private UndoOption undo = new UndoOption();

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private @Nullable String reason;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        List<UUID> ids = new ArrayList<>();
        for (String client : clients) {
            ids.addAll(cluster.write(api ->
                            api.warm(new PlanApi.WarmRequest(client, overwrite, dryRun, reason, undo.isGivenUp())))
                    .jobs());
            output.note((dryRun ? "Comparing" : "Updating") + " the stand-in of " + client + ".");
        }
        List<JobView> jobs = ids.stream()
                .map(id -> JobCommandSupport.await(cluster, cluster.read(api -> api.job(id)), output))
                .toList();
        output.result(jobs, jobs.stream().map(JobCommandSupport::formatDetails).collect(Collectors.joining("\n")));
        List<Integer> codes = jobs.stream()
                .map(JobCommandSupport::exitCode)
                .filter(code -> code != ExitCode.DONE)
                .toList();
        return codes.stream().min(Integer::compare).orElse(ExitCode.DONE);
    }
}
