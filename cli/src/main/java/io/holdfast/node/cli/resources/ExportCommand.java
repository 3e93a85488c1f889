package io.holdfast.node.cli.resources;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.access.AccessSummary;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceFileSchema;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.Permission;
import io.holdfast.transport.tls.CertifiedRights;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the resource DB as a file. */
@Command(
        name = "export",
        description = {
            "Export the configuration as a file to review, keep in git, edit and apply. It has"
                    + " clients, groups, schedules, policies, devices, catalogs and Replication rows.",
            "Comments at its end list operators, users, tokens, single sign-on, portals and consent to downloads,"
                    + " which apply does not change, and name what is not exported. --json has only the resources."
        },
        footer = {
            "",
            "Example: holdfast export > cluster.yaml",
            "         holdfast export --schema > cluster.schema.json",
            "An editor completes and checks the file when its first line is:",
            "# yaml-language-server: $schema=cluster.schema.json"
        })
public final class ExportCommand extends ApiCommand {
    private static final String REFERENCE_HEADING = "For reference only: apply does not change the following.";
    private static final String ACCESS_UNKNOWN =
            "Operators, users, tokens, single sign-on, portals and downloads are unknown: ";
    private static final List<String> NOT_EXPORTED = List.of(
            "",
            "Never exported: keys, passphrases, passwords, tokens', alerts' and vaults' secrets, invitations.",
            "Not exported; see them with these commands:",
            "  node list, key list, certificates, hold list, method list, approval list,",
            "  status (ack policy, automatic failover), rehearse list, report");

    @Option(names = "--schema", description = "Print the JSON schema of the file instead.")
    private boolean printSchema;

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (printSchema) {
            output.result(
                    ResourceFileSchema.build(), io.holdfast.node.client.ApiJson.pretty(ResourceFileSchema.build()));
            return ExitCode.DONE;
        }
        List<ResourceView> resources = cluster.read(api -> api.resources(null)).stream()
                .filter(r ->
                        EditableResourceType.of(ResourceView.typeOf(r.type())).isPresent())
                .toList();
        output.result(
                resources,
                ResourceYamlFile.print(
                                resources.stream().map(ResourceView::toResource).toList(),
                                List.of(
                                        "The configuration of cluster "
                                                + cluster.context().name()
                                                + ".",
                                        "What a change would do: holdfast apply -f FILE --dry-run",
                                        "A comment directly above an entry is kept with it."))
                        + reference(cluster));
        return ExitCode.DONE;
    }

    /**
     * Returns the settings that a file cannot make, since they need a signature or a new key. They are comments, so that every
     * release applies the file.
     */
    private static String reference(ClusterClient cluster) {
        List<String> lines = new ArrayList<>(List.of("", REFERENCE_HEADING));
        try {
            if (CertifiedRights.ofOrNone(cluster.identity().chain().getFirst()).may(Permission.AUDIT)) {
                AccessSummary.fetch(cluster).forEach((heading, entries) -> {
                    lines.add(heading + (entries.isEmpty() ? ": none" : ":"));
                    entries.stream().sorted().forEach(entry -> lines.add("  " + entry));
                });
            } else {
                lines.add(ACCESS_UNKNOWN + "your roles do not allow listing them.");
            }
        } catch (ApiException e) {
            lines.add(ACCESS_UNKNOWN + e.getMessage());
        }
        lines.addAll(NOT_EXPORTED);
        // The empty line keeps these from becoming the comment of an entry that is appended.
        return lines.stream()
                        .map(line -> TerminalEscaper.escape(line).replace("\n", "\\n"))
                        .map(line -> ("# " + line).stripTrailing() + "\n")
                        .collect(Collectors.joining())
                + "\n";
    }
}
