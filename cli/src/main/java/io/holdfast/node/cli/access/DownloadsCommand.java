package io.holdfast.node.cli.access;

import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ResourceLookup;
import io.holdfast.standard.Resource;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Signs or withdraws an administrator's consent to downloads. */
@Command(
        name = "downloads",
        description = {
            "Show, allow or forbid downloads in the console and the portal.",
            "A download passes through the backup server unencrypted, so downloads are off until an administrator turns them on for a client."
        },
        footer = {"", "Example: holdfast downloads on db1 web1", "         holdfast downloads off --all"})
public final class DownloadsCommand extends ApiCommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "on|off",
            description = "Default: show for which clients they are on.")
    private @Nullable String state;

    @Parameters(index = "1..*", paramLabel = "CLIENT", description = "Whose backups.")
    private List<String> clients = List.of();

    @Option(names = "--all", description = "All clients that exist now.")
    private boolean allClients;

    /** @param allowed the clients for which downloads are on */
    record Downloads(List<String> allowed) {}

    @Override
    public int run(ClusterClient cluster, CommandOutput output) {
        if (state != null) {
            if (!List.of("on", "off").contains(state) || allClients != clients.isEmpty()) {
                throw CliException.usage(
                        "Expected on or off, and then either clients or --all.",
                        "For example: holdfast downloads on db1");
            }
            for (ResourceView client : allClients
                    ? cluster.resources(Resource.Type.CLIENT)
                    : clients.stream()
                            .distinct()
                            .map(name -> ResourceLookup.requireClient(cluster, name))
                            .toList()) {
                setConsent(cluster, client, state.equals("on"), output);
            }
        }
        List<String> allowed = allowedClients(cluster);
        output.result(
                new Downloads(allowed),
                allowed.isEmpty()
                        ? "Downloads are off for all clients."
                        : "Downloads are on for %s. They pass through the backup server unencrypted."
                                .formatted(String.join(", ", allowed)));
        return ExitCode.DONE;
    }

    static List<String> allowedClients(ClusterClient cluster) {
        return cluster.resources(Resource.Type.CLIENT).stream()
                .filter(client -> DownloadPermit.consentOf(client.toResource()).isPresent())
                .map(ResourceView::name)
                .sorted()
                .toList();
    }

    private static void setConsent(ClusterClient cluster, ResourceView client, boolean on, CommandOutput output) {
        Resource old = client.toResource();
        if (on || DownloadPermit.consentOf(old).isPresent()) {
            ResourceView changed = ResourceView.of(
                    old.withOptional(
                            DownloadPermit.CONSENT_KEY,
                            on ? DownloadPermit.signConsent(old.id(), cluster.identity()) : ""),
                    client.version());
            if (cluster.put(changed).level() != Level.PROTECTED) {
                output.note("The change of " + client.name() + " is saved at one site only.");
            }
        }
    }
}
