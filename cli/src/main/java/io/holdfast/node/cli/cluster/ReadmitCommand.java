package io.holdfast.node.cli.cluster;

import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.NodeReadmission;
import io.holdfast.standard.Epoch;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Readmits a node that has lost its stored epoch promise or role. */
@Command(
        name = "readmit",
        description = {
            "Readmit a node that cannot start because its voting state is lost or damaged. Run"
                    + " it on the stopped node's machine. First check that all its disks are mounted.",
            "The active site must answer, and every other node of the node's own site: one"
                    + " of them may have counted the lost vote in a failover. Where several have"
                    + " lost their disks, name the others with --lost, and readmit them afterwards."
        },
        footer = {
            "",
            "Example: holdfast readmit --config /srv/holdfast/nodes/d1/node.yml",
            "         holdfast readmit --config /srv/holdfast/nodes/d2/node.yml --lost d3"
        })
public final class ReadmitCommand extends ApiCommand {
    @Option(names = "--config", required = true, paramLabel = "FILE", description = "The node's node.yml.")
    private Path configFile = Path.of("");

    @Option(
            names = "--lost",
            paramLabel = "NODE",
            description = {
                "Another node of the same site that is stopped and has lost its disk, too; may be repeated.",
                "Never start one that you named here with a disk that came back: readmit it."
            })
    private Set<String> lostNodes = new TreeSet<>();

    @Override
    public int run(ClusterClient cluster, CommandOutput output) throws Exception {
        NodeConfig config = NodeConfig.load(configFile);
        Optional<String> damage = NodeReadmission.findDamage(config);
        if (damage.isEmpty()) {
            throw refusal(
                    config, "its voting state is intact", "Start it: holdfast server --config " + configFile + ".");
        }
        List<ClusterClient.NodeHealth> nodes =
                cluster.healthOfAll(cluster.context().nodes());
        checkSitePeers(config, nodes);
        ClusterClient.NodeHealth leader = nodes.stream()
                .filter(ClusterClient.NodeHealth::writable)
                .findFirst()
                .orElseThrow(() -> refusal(
                        config, "no node leads an active site", "Make a site active first; see: holdfast status."));
        StatusView status = leader.api().status();
        Epoch promise = nodes.stream()
                .map(ClusterClient.NodeHealth::health)
                .filter(Objects::nonNull)
                .map(HealthView::epoch)
                .map(Epoch::parse)
                .max(Epoch::compareTo)
                .orElseThrow();
        NodeReadmission.Done done = NodeReadmission.readmit(
                config,
                Epoch.parse(status.epoch()),
                status.lineage(),
                promise,
                InstantSource.system().millis());
        Map<String, Object> result = new LinkedHashMap<>();
        result.put("node", config.node());
        result.put("promise", done.promise().toString());
        result.put("newMember", done.newMember());
        result.put("setAside", done.setAside().stream().map(Path::toString).toList());
        result.put("lost", List.copyOf(lostNodes));
        String joinsHow = done.newMember() ? "as a new member" : "with the log it has";
        String setAsidePaths =
                String.join(", ", done.setAside().stream().map(Path::toString).toList());
        String lostNodesHint = lostNodes.isEmpty()
                ? ""
                : "Then readmit %s before it is started.\n".formatted(String.join(", ", lostNodes));
        output.result(
                result,
                "Node %s is readmitted and joins %s.\nSet aside: %s\nNow start it: holdfast server --config %s\n%s"
                        .formatted(config.node(), joinsHow, setAsidePaths, configFile, lostNodesHint));
        return ExitCode.DONE;
    }

    /**
     * Requires every other node of the site to answer or be declared lost, since one may hold this node's promise for a newer
     * epoch.
     */
    private void checkSitePeers(NodeConfig config, List<ClusterClient.NodeHealth> nodes) {
        Set<String> unknown = new TreeSet<>(lostNodes);
        for (ClusterClient.NodeHealth one : nodes) {
            String id = one.node().id();
            if (id.equals(config.node())) {
                if (one.hasAnswered()) {
                    throw refusal(config, "it is running", "Stop it first.");
                }
            } else if (one.node().site() == config.site()) {
                unknown.remove(id);
                if (one.hasAnswered() && lostNodes.contains(id)) {
                    throw refusal(
                            config,
                            "node " + id + " answers, and --lost says that its disk is lost",
                            "Omit --lost " + id + ".");
                }
                if (!one.hasAnswered() && !lostNodes.contains(id)) {
                    throw refusal(
                            config,
                            "node %s of its site does not answer, and may have counted the lost vote in a failover"
                                    .formatted(id),
                            "Start node %s first; or, if its disk is lost, too, add --lost %s.".formatted(id, id));
                }
            }
        }
        if (!unknown.isEmpty()) {
            throw CliException.usage(
                    "--lost %s: the context lists no such other node of site %s."
                            .formatted(String.join(", ", unknown), config.site().word()),
                    "See: holdfast status");
        }
    }

    private static CliException refusal(NodeConfig config, String why, String next) {
        return CliException.refused("Node " + config.node() + " is not readmitted: " + why + ".", next);
    }
}
