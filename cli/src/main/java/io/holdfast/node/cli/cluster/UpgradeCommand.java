package io.holdfast.node.cli.cluster;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Release;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the steps to upgrade a cluster to this program's version. */
@Command(
        name = "upgrade",
        description = {
            "Check whether the nodes can be upgraded to this program's version, and which is next.",
            "Run it with the new program, before each node. It changes nothing, and contacts only the cluster."
        },
        footer = {
            "",
            "Exit code 0: continue, or all is done. 3: not now; it says why.",
            "",
            "Example: holdfast upgrade --check"
        })
public final class UpgradeCommand extends ApiCommand {
    @Option(names = "--check", description = "Only check; install with your package manager.")
    private boolean check;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (!check) {
            throw CliException.usage(
                    "Holdfast does not replace its own programs: install the new package on each node.",
                    "Which one is next: holdfast upgrade --check");
        }
        StatusView status = cluster.status();
        UpgradePlan plan = UpgradePlan.of(
                Release.CURRENT,
                Release.OLDEST_PEER,
                status.members(),
                status.activeSite(),
                status.replication(),
                status.openJobs() - countWalJobs(cluster, status));
        output.result(plan, format(plan));
        return plan.obstacles().isEmpty() ? ExitCode.DONE : ExitCode.REFUSED;
    }

    /** WAL jobs do not block an upgrade: they run back to back, and lose nothing in a restart. */
    private static int countWalJobs(ClusterClient cluster, StatusView status) {
        var open = new Requests.JobFilter(null, JobView.State.OPEN, status.openJobs());
        return status.openJobs() == 0
                ? 0
                : (int) cluster.read(api -> api.jobs(open)).stream()
                        .filter(job -> Continuous.LEVEL.equals(job.level()))
                        .count();
    }

    private static String format(UpgradePlan plan) {
        CliFormat.Table table = new CliFormat.Table("NODE", "SITE", "RUNS");
        plan.nodes().forEach(n -> table.row(n.node(), n.site(), Objects.requireNonNullElse(n.version(), "unknown")));
        if (!plan.obstacles().isEmpty()) {
            return table + "\nNot now:\n! " + String.join("\n! ", plan.obstacles()) + "\n";
        }
        return table
                + (plan.next() == null
                        ? "\nEvery node runs %s. Agents were not asked; on a client: holdfast-agent --version\n"
                                .formatted(plan.target())
                        : "\nNext: install %s on node %s, which restarts it. Then repeat this.\n"
                                .formatted(plan.target(), plan.next()));
    }
}
