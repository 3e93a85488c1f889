package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prints the instructions for a cluster that keeps running after its drill. */
final class KeptClusterHelp {
    private static final List<String> INSPECT_COMMANDS =
            List.of("status", "backups", "jobs", "loss-ledger", "reconcile", "client list");

    private KeptClusterHelp() {}

    /**
     * Returns the commands that inspect and stop the cluster; they work from any folder.
     *
     * @param home the checkout; empty if unknown
     * @param root the drill's temporary folder
     * @param pids the ids of all running processes
     */
    static List<String> lines(String home, Path root, List<Long> pids) {
        String program = home.isBlank()
                ? "holdfast"
                : CliDriver.shellQuote(
                        Path.of(home).toAbsolutePath().resolve("holdfast").toString());
        String context = " --context "
                + CliDriver.shellQuote(
                        root.resolve("cluster/operator/context.json").toString());
        List<String> lines = new ArrayList<>();
        lines.add("The cluster is still running. Look at it:");
        INSPECT_COMMANDS.forEach(command -> lines.add("  " + program + " " + command + context));
        lines.add("Stop it:");
        lines.add("  kill -KILL "
                + String.join(" ", pids.stream().map(String::valueOf).toList())
                + "; rm -rf "
                + CliDriver.shellQuote(root.toString()));
        return List.copyOf(lines);
    }
}
