package io.holdfast.node.cli.support;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of an irreversible command: a typed confirmation or {@code --yes}, and a reason. */
public final class ConfirmationOptions {
    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean assumeYes;

    @Option(names = "--reason", paramLabel = "TEXT", defaultValue = "", description = "Reason, for the audit log.")
    private String reason = "";

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command = CommandSpec.create();

    /** Returns the reason for the audit log; may be empty. */
    public String reason() {
        return reason;
    }

    public boolean assumesYes() {
        return assumeYes;
    }

    /** Like {@link #require(String, String, CommandOutput)}, for a connected cluster. */
    public void require(ClusterClient cluster, String warning, CommandOutput output) {
        require(cluster.context().name(), warning, output);
    }

    /**
     * Requires {@code --yes}, or that the user types the cluster's name.
     *
     * @throws CliException if the command is not confirmed
     */
    public void require(String clusterName, String warning, CommandOutput output) {
        if (assumeYes) {
            return;
        }
        Terminal terminal = Terminal.of(command)
                .orElseThrow(() -> CliException.usage(
                        "%s This needs a confirmation, and there is no terminal to ask at.".formatted(warning),
                        "Repeat with --yes."));
        output.note(warning);
        String typed = terminal.readLine("Type the cluster's name, " + clusterName + ", to continue: ");
        if (typed == null || !typed.strip().equals(clusterName)) {
            throw CliException.failed("Not confirmed; nothing was done.", "Repeat when you are sure.");
        }
    }
}
