package io.holdfast.node.cli.resources;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceFileSchema;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the resource DB as a file. */
@Command(
        name = "export",
        description = {
            "Export the configuration as a file to review, keep in git, edit and apply. It has"
                    + " clients, groups, schedules, policies, devices, catalogs and Replication rows.",
            "Keys, operators, revocations and reports are not included."
        },
        footer = {
            "",
            "Example: holdfast export > cluster.yaml",
            "         holdfast export --schema > cluster.schema.json",
            "An editor completes and checks the file when its first line is:",
            "# yaml-language-server: $schema=cluster.schema.json"
        })
public final class ExportCommand extends ApiCommand {
    @Option(names = "--schema", description = "Print the JSON schema of the file instead.")
    private boolean printSchema;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (printSchema) {
            output.result(
                    ResourceFileSchema.build(),
                    io.holdfast.node.client.ApiJson.pretty(ResourceFileSchema.build()));
            return ExitCode.DONE;
        }
        List<ResourceView> resources =
                cluster.read(api -> api.resources(null)).stream()
                        .filter(r ->
                                EditableResourceType.of(ResourceView.typeOf(r.type())).isPresent())
                        .toList();
        output.result(
                resources,
                ResourceYamlFile.print(
                        resources.stream().map(ResourceView::toResource).toList(),
                        List.of(
                                "The configuration of cluster " + cluster.context().name() + ".",
                                "What a change would do: holdfast apply -f FILE --dry-run",
                                "A comment directly above an entry is kept with it.")));
        return ExitCode.DONE;
    }
}
