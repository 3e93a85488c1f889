package io.holdfast.node.cli.clients;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ResourceLookup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Gives a client another name. Everything else refers to it by its id, so only its resource changes. */
@Command(
        name = "rename",
        description =
                "Rename a client. It keeps its backups, history, keys, holds and agents. No other client can take its old name.",
        footer = {"", "Example: holdfast client rename db1 orders-db"})
final class ClientRenameCommand extends ApiCommand {
    @Parameters(index = "0", paramLabel = "CLIENT", description = "Its name or id.")
    private String name = "";

    @Parameters(index = "1", paramLabel = "NEW_NAME", description = "Letters, digits, '.', '_' and '-'.")
    private String newName = "";

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        ClientCommand.requireValidName(newName);
        ResourceView old = ResourceLookup.requireClient(cluster, name);
        if (old.name().equals(newName)) {
            output.result(old, "Nothing to change: client " + newName + ".");
            return ExitCode.DONE;
        }
        ResourceView renamed = new ResourceView(
                old.id(),
                old.version(),
                old.domain(),
                old.category(),
                newName,
                old.type(),
                old.info(),
                old.catalog(),
                old.optional());
        Saved<ResourceView> saved = cluster.put(renamed);
        output.printSaved(
                saved,
                "Client %s is now %s, with all its backups. Change the name in your scripts and configuration files too."
                        .formatted(old.name(), newName));
        return ExitCode.DONE;
    }
}
