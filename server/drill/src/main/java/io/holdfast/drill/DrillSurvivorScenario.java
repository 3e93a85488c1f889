package io.holdfast.drill;

import static io.holdfast.drill.DrillTopology.OTHER_CLIENT;

import io.holdfast.drill.DrillJobRunner.KnownBackup;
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
        ProgramLauncher launcher,
        CliDriver cli,
        Poller poller,
        DrillJobRunner jobs,
        DrillProgressPrinter progress) {
    private static final double RETURN_TIMEOUT_SECONDS = 180;

    void requireSuspended() throws DrillFailed, CommandFailed {
        progress.beginPhase("the client without a DR address");
        StatusView status = cli.status();
        StatusView.ClientState other = status.clients().stream()
                .filter(c -> c.name().equals(OTHER_CLIENT))
                .findFirst()
                .orElseThrow(() -> new DrillFailed(OTHER_CLIENT + " is not in the status"));
        if (!other.state().equals("SUSPENDED") || other.reason() == null) {
            throw new DrillFailed("%s is %s in DR mode, not SUSPENDED".formatted(OTHER_CLIENT, other.state()));
        }
        progress.printDetail(other.name() + " is " + other.state() + ": " + other.reason());
        try {
            cli.startBackup(OTHER_CLIENT);
            throw new DrillFailed("a backup of " + OTHER_CLIENT + " was not refused in DR mode");
        } catch (CommandFailed refused) {
            if (refused.exit() != 3) {
                throw refused;
            }
            progress.printDetail("refused, exit code 3");
        }
    }

    /**
     * Restarts the client, then backs it up and restores it at DR.
     *
     * @param digest the digest of {@code source} before it was hidden
     */
    void restart(Path source, TreeDigest digest) throws DrillFailed, CommandFailed, IOException, InterruptedException {
        progress.beginPhase("its machine has survived, and starts again");
        Files.move(workspace.hiddenPath("local-" + OTHER_CLIENT), source);
        progress.printCommand(launcher.startAgent(DrillTopology.OTHER_AGENT));
        poller.awaitStatus(
                OTHER_CLIENT + " to answer DR",
                List.of(DrillTopology.agentProcessName(DrillTopology.OTHER_AGENT)),
                RETURN_TIMEOUT_SECONDS,
                s -> s.clients().stream().allMatch(c -> c.state().equals("ACTIVE")));
        progress.printDetail("DR has found its own agent, without a command");
        JobView job = jobs.backup("backup of " + OTHER_CLIENT + " at DR", OTHER_CLIENT, false);
        Path copy = source.resolveSibling("from-dr");
        jobs.verifyRestore("restore it there", "the surviving client, from DR", KnownBackup.of(job, digest), copy);
    }
}
