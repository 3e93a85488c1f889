package io.holdfast.drill;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The drill's client without a stand-in: DR suspends it while it is down, and serves it once its own agent answers. */
record DrillSurvivorScenario(
        DrillWorkspace workspace,
        ProgramLauncher launch,
        CliDriver holdfast,
        Poller waits,
        DrillJobRunner jobs,
        DrillProgressPrinter screen) {
    private static final double RETURN_SECONDS = 180;

    void requireSuspended() throws DrillFailed, CommandFailed {
        screen.phase("the client without a DR address");
        StatusView status = holdfast.status();
        StatusView.ClientState other =
                status.clients().stream()
                        .filter(c -> c.name().equals(DrillTopology.OTHER))
                        .findFirst()
                        .orElseThrow(() ->
                                new DrillFailed(DrillTopology.OTHER + " is not in the status"));
        if (!other.state().equals("SUSPENDED") || other.reason() == null) {
            throw new DrillFailed(
                    DrillTopology.OTHER + " is " + other.state() + " in DR mode, not SUSPENDED");
        }
        screen.fact(other.name() + " is " + other.state() + ": " + other.reason());
        try {
            holdfast.startBackup(DrillTopology.OTHER);
            throw new DrillFailed(
                    "a backup of " + DrillTopology.OTHER + " was not refused in DR mode");
        } catch (CommandFailed refused) {
            if (refused.exit() != 3) {
                throw refused;
            }
            screen.fact("refused, exit code 3");
        }
    }

    /**
     * Restarts the client, then backs it up and restores it at DR.
     *
     * @param digest the digest of {@code source} before it was hidden
     */
    void restart(Path source, TreeDigest digest)
            throws DrillFailed, CommandFailed, IOException, InterruptedException {
        screen.phase("its machine has survived, and starts again");
        Files.move(workspace.hidden("local-" + DrillTopology.OTHER), source);
        screen.command(launch.agent(DrillTopology.OTHER_AGENT));
        waits.awaitStatus(
                DrillTopology.OTHER + " to answer DR",
                List.of(DrillTopology.agent(DrillTopology.OTHER_AGENT)),
                RETURN_SECONDS,
                s -> s.clients().stream().allMatch(c -> c.state().equals("ACTIVE")));
        screen.fact("DR has found its own agent, without a command");
        JobView job =
                jobs.backup(
                        "backup of " + DrillTopology.OTHER + " at DR", DrillTopology.OTHER, false);
        Path copy = source.resolveSibling("from-dr");
        jobs.restore("restore it there", DrillJobRunner.piece(job), DrillTopology.OTHER, copy);
        if (jobs.compare("the surviving client, from DR", digest, copy)) {
            workspace.discard(copy);
        }
    }
}
