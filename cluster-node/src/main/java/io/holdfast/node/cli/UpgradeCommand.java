package io.holdfast.node.cli;

import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Release;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Says how a cluster comes to the version of this program. */
@Command(
        name = "upgrade",
        description = {
            "Check whether the nodes can be upgraded to this program's version, and which is next.",
            "Run it with the new program, before each node. It changes nothing, and asks nobody but the cluster."
        },
        footer = {
            "",
            "Exit code 0: go on, or all is done. 3: not now; it says why.",
            "",
            "Example: holdfast upgrade --check"
        })
final class UpgradeCommand extends ApiCommand {
    @Option(names = "--check", description = "Only look: your package manager installs.")
    private boolean check;

    @Override
    int run(ClusterClient cluster, Output output) {
        if (!check) {
            throw new Problem(
                    ExitCode.USAGE,
                    "Holdfast does not replace its own programs: install the new package on each node.",
                    "Which one is next: holdfast upgrade --check");
        }
        StatusView status = cluster.read(api -> api.status());
        UpgradePlan plan =
                UpgradePlan.of(
                        Release.CURRENT,
                        Release.OLDEST_PEER,
                        members(cluster, status),
                        status.activeSite(),
                        status.replication(),
                        status.openJobs());
        output.result(plan, show(plan));
        return plan.obstacles().isEmpty() ? ExitCode.DONE : ExitCode.REFUSED;
    }

    /** A leader of 0.1 names no versions; any newer node names those of all. */
    private static List<StatusView.Member> members(ClusterClient cluster, StatusView status) {
        if (hasVersions(status.members())) {
            return status.members();
        }
        return cluster.look(cluster.context().nodes()).stream()
                .filter(seen -> answers(status, seen))
                .map(seen -> seen.api().status().members())
                .filter(UpgradeCommand::hasVersions)
                .findFirst()
                .orElse(status.members());
    }

    private static boolean answers(StatusView status, ClusterClient.Seen seen) {
        return status.members().stream()
                .anyMatch(m -> m.reachable() && m.node().equals(seen.node().id()));
    }

    private static boolean hasVersions(List<StatusView.Member> members) {
        return members.stream().anyMatch(member -> member.version() != null);
    }

    private static String show(UpgradePlan plan) {
        Text.Table table = new Text.Table("NODE", "SITE", "RUNS");
        plan.nodes()
                .forEach(n ->
                        table.row(
                                n.node(),
                                n.site(),
                                Objects.requireNonNullElse(n.version(), "unknown")));
        if (!plan.obstacles().isEmpty()) {
            return table + "\nNot now:\n! " + String.join("\n! ", plan.obstacles()) + "\n";
        }
        return table
                + (plan.next() == null
                        ? "\nEvery node runs %s. Agents were not asked; on a client: holdfast-agent --version\n"
                                .formatted(plan.target())
                        : "\nNext: install %s on node %s, which starts it again. Then repeat this.\n"
                                .formatted(plan.target(), plan.next()));
    }
}
