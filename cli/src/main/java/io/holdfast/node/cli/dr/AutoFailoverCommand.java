package io.holdfast.node.cli.dr;

import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Switches automatic failover, in a cluster with a witness. */
@Command(
        name = "auto-failover",
        description = {
            "Set whether DR takes over automatically when it and the witness lose the active site.",
            "Applies to the whole cluster; 'holdfast status' shows it.",
            "Additional condition (auto-failover-requires): 'metadata', only the cluster state, which",
            "DR always has; or 'protected-backups': replication is in SYNC, and DR has the data of",
            "every completed backup. Then a failover that would leave backups behind is yours to",
            "decide: holdfast failover."
        },
        footer = {
            "",
            "Example: holdfast auto-failover on --requires protected-backups",
            "Example: holdfast auto-failover off --reason maintenance"
        })
public final class AutoFailoverCommand extends ApiCommand {
    enum Position {
        on,
        off
    }

    @Parameters(index = "0", paramLabel = "on|off", description = "Turn it on or off.")
    private Position position = Position.on;

    @Option(
            names = "--requires",
            paramLabel = "WHAT",
            description = "metadata or protected-backups. Default: unchanged.")
    private @Nullable String condition;

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason, for the audit log.")
    private String reason = "";

    public static String describeSetting(StatusView view) {
        return view.autoFailover() + ", requires " + view.autoFailoverRequires();
    }

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        var request = new Requests.AutoFailover(
                position == Position.on, condition, cluster.context().operator(), reason);
        Saved<StatusView> saved = cluster.write(api -> api.autoFailover(request));
        output.printSaved(saved, "Automatic failover is " + describeSetting(saved.result()));
        return ExitCode.DONE;
    }
}
