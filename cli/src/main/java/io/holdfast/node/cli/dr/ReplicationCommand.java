package io.holdfast.node.cli.dr;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Commands for the Replication table, which maps local endpoints to DR endpoints. */
@Command(
        name = "replication",
        description = "The Replication table: maps local addresses to their DR addresses.",
        subcommands = {ReplicationCommand.Add.class, ReplicationCommand.Listing.class},
        footer = {"", "Example: holdfast replication list"})
public final class ReplicationCommand {
    @Command(
            name = "add",
            description = "Add a row. Without ports it applies to every port of the host.",
            footer = {
                "",
                "Example: holdfast replication add 10.10.11.44:6543 10.50.4.4:3456",
                "         holdfast replication add 10.10.11.45 10.50.4.4"
            })
    static final class Add extends ApiCommand {
        @Parameters(index = "0", paramLabel = "LOCAL[:PORT]", description = "At the local site.")
        private String local = "";

        @Parameters(index = "1", paramLabel = "REMOTE[:PORT]", description = "At the DR site.")
        private String remote = "";

        @Option(names = "--replace", description = "Replace the row of the same local endpoint.")
        private boolean replace;

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            ReplicationResource row = new ReplicationResource(Endpoint.parse(local), Endpoint.parse(remote));
            Optional<ResourceView> old =
                    cluster.findResource(Resource.Type.REPLICATION, row.local().toString());
            if (old.isPresent()
                    && !ReplicationResource.of(old.get().toResource()).equals(row)
                    && !replace) {
                throw CliException.failed(
                        "Row "
                                + formatRow(ReplicationResource.of(old.get().toResource()))
                                + " already exists; nothing was changed.",
                        "Repeat with --replace if this one is right.");
            }
            UUID id = old.map(ResourceView::id).orElseGet(JobCommandSupport::newId);
            long version = old.map(ResourceView::version).orElse(-1L);
            Saved<ResourceView> stored = cluster.put(ResourceView.of(row.toResource(id), version));
            output.printSaved(stored, "Replication row " + formatRow(row) + " is in the configuration.");
            return ExitCode.DONE;
        }
    }

    @Command(
            name = "list",
            description = "List the rows.",
            footer = {"", "Example: holdfast replication list"})
    static final class Listing extends ApiCommand {
        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            List<ResourceView> rows = cluster.resources(Resource.Type.REPLICATION);
            CliFormat.Table table = new CliFormat.Table("LOCAL", "REMOTE");
            for (ResourceView view : rows) {
                ReplicationResource row = ReplicationResource.of(view.toResource());
                table.row(row.local().toString(), row.remote().toString());
            }
            output.result(
                    rows,
                    table.toStringOr(
                            "No rows: no address could be resolved after a failover. Add one: holdfast replication add --help"));
            return ExitCode.DONE;
        }
    }

    static String formatRow(ReplicationResource row) {
        return row.local() + " -> " + row.remote();
    }
}
