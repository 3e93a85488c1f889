package io.holdfast.node.cli.clients;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LifetimeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Marks a client's machine as in service and backs it up, since its earlier backups may predate the current data. */
@Command(
        name = "confirm",
        description =
                "After a failover or failback: say that the client's machine at the active site has the current data, and back it up. Its earlier backups stay unconfirmed.",
        footer = {
            "",
            "Example: holdfast client confirm db1",
            "         holdfast client confirm db1 --source pgbase://main --always"
        })
final class ClientConfirmCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
    private String name = "";

    @Option(names = "--source", paramLabel = "SOURCE", description = "Only this source. May be repeated. Default: all.")
    private List<String> sources = List.of();

    @Option(
            names = "--always",
            description = "The application replicates this data itself: also confirm every later takeover.")
    private boolean always;

    @Option(names = "--undo-always", description = "End --always, and confirm nothing.")
    private boolean undoAlways;

    @Option(
            names = "--no-backup",
            description = "Do not back it up now. Restores use the other machine's backup until the next one.")
    private boolean noBackup;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private @Nullable String reason;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (always && undoAlways) {
            throw CliException.usage("--always and --undo-always cannot be combined.", "Give one of them.");
        }
        var request = new LifetimeApi.Confirmation(
                name, sources, always || undoAlways ? Boolean.valueOf(always) : null, reason);
        Saved<LifetimeApi.Confirmation> saved = cluster.write(api -> api.confirm(request));
        List<String> changed = Objects.requireNonNullElse(saved.result().sources(), List.of());
        output.printSaved(saved, describe(saved.result().client(), changed));
        if (changed.isEmpty() || noBackup) {
            return ExitCode.DONE;
        }
        UUID id = JobCommandSupport.newId();
        var backup = new Requests.Backup(name, null, "incremental", id);
        JobView started = JobCommandSupport.start(cluster, id, api -> api.startBackup(backup));
        JobView ended = JobCommandSupport.await(cluster, started, output);
        JobCommandSupport.formatDetails(ended).lines().forEach(output::note);
        return JobCommandSupport.exitCode(ended);
    }

    private String describe(String client, List<String> changed) {
        if (undoAlways) {
            return "The next machine that takes over for " + client + " must be confirmed again.";
        }
        String forWhat = changed.isEmpty() ? "already." : "for " + String.join(", ", changed) + ".";
        String alwaysNote = always ? " So will be each one that takes over." : "";
        return "The machine of %s at the active site is in service %s%s".formatted(client, forWhat, alwaysNote);
    }
}
