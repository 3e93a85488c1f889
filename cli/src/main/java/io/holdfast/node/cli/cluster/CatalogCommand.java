package io.holdfast.node.cli.cluster;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.holdfast.common.Retry;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.support.ApiCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The catalog-specific commands, beyond those common to all resources. */
public final class CatalogCommand {
    private CatalogCommand() {}

    /** The option {@code --node}, which selects the node that serves a catalog. */
    public static final class NodeOption {
        private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(60);

        @Option(
                names = "--node",
                paramLabel = "NODE",
                description =
                        "The node of the local site that serves it, instead of --address. It starts automatically, with an embedded database.")
        private @Nullable String node;

        /** Sets the catalog's address field from {@code --node}, if given. */
        public void putAddress(Map<String, String> fields, ClusterClient cluster) {
            if (node == null) {
                return;
            }
            StatusView.Member member = NodeCommand.requireMember(cluster.status(), node);
            if (fields.containsKey("address") || !member.site().equals(Site.LOCAL.word())) {
                throw CliException.usage(
                        fields.containsKey("address")
                                ? "--node and --address cannot be combined."
                                : "Node " + node + " is of site " + member.site() + ".",
                        "Name one node of the local site; DR has all catalogs in one. See: holdfast node list.");
            }
            fields.put(
                    "address",
                    Endpoint.of(Endpoint.parse(member.address()).host(), ClusterPlan.CATALOG_PORT)
                            .toString());
        }

        /** Returns the Replication row that maps a catalog to DR's combined catalog; empty if the row exists or there is no DR. */
        public static Optional<ResourceView> missingReplicationRow(ResourceView written, ClusterClient cluster) {
            CatalogResource catalog = CatalogResource.of(written.toResource());
            if (catalog.combined()
                    || cluster.resources(Resource.Type.REPLICATION, ReplicationResource::of).stream()
                            .anyMatch(row -> row.local().equals(catalog.address()))) {
                return Optional.empty();
            }
            return cluster.resources(Resource.Type.CATALOG, CatalogResource::of).stream()
                    .filter(other -> other.combined() && !other.address().equals(catalog.address()))
                    .findFirst()
                    .map(dr -> ResourceView.of(
                            new ReplicationResource(catalog.address(), dr.address())
                                    .toResource(JobCommandSupport.newId()),
                            0));
        }

        /**
         * Waits until the selected node serves the catalog.
         *
         * @return false on timeout
         */
        public boolean awaitServed(String catalog, ClusterClient cluster, CommandOutput output) {
            if (node == null) {
                return true;
            }
            Retry retry = Retry.upTo(OPEN_TIMEOUT, Duration.ofMillis(500));
            try (CommandOutput.Progress progress = output.progress()) {
                while (cluster.poll(api -> api.status()).catalogs().stream()
                        .noneMatch(
                                c -> c.name().equals(catalog) && c.site().equals(Site.LOCAL.word()) && c.reachable())) {
                    progress.show("Waiting for node " + node + " to open the catalog");
                    if (!retry.tryPause()) {
                        progress.note(
                                "Node %s does not serve catalog %s yet. Give it no client before it does: start the node, and open port %s between the nodes."
                                                .formatted(node, catalog, ClusterPlan.CATALOG_PORT)
                                        + " Then see: holdfast catalog list");
                        return false;
                    }
                }
            }
            return true;
        }
    }

    @Command(
            name = "list",
            description = "List the catalogs: where each is served, for how many clients, and whether it answers.",
            footer = {"", "Example: holdfast catalog list --json"})
    public static final class Listing extends ApiCommand {
        /**
         * One row of the listing.
         *
         * @param node the node at the catalog's address; null if there is none
         * @param clients the number of clients whose new backups go to this catalog
         * @param pieces the number of backups; null while the catalog is unreachable
         */
        private record Listed(
                @JsonUnwrapped ResourceView catalog,
                @Nullable String node,
                long clients,
                @Nullable Long pieces) {}

        @Override
        public int run(ClusterClient cluster, CommandOutput output) {
            StatusView status = cluster.status();
            Map<String, Long> clients = new HashMap<>();
            for (Optional<String> catalog : cluster.resources(Resource.Type.CLIENT, Resource::catalog)) {
                clients.merge(catalog.orElse(ClusterPlan.catalogName(Site.LOCAL)), 1L, Long::sum);
            }
            CliFormat.Table table = new CliFormat.Table("CATALOG", "NODE", "ADDRESS", ">CLIENTS", ">BACKUPS", "STATE");
            List<Listed> all = new ArrayList<>();
            for (ResourceView view : cluster.resources(Resource.Type.CATALOG)) {
                CatalogResource catalog = CatalogResource.of(view.toResource());
                Endpoint at = cluster.currentAddress(catalog.address());
                Listed listed = new Listed(
                        view, nodeAt(status, at), clients.getOrDefault(view.name(), 0L), backupCount(status, at));
                all.add(listed);
                table.row(
                        view.name(),
                        Objects.requireNonNullElse(listed.node(), "-"),
                        at.toString(),
                        catalog.combined() ? "all" : CliFormat.count(listed.clients()),
                        listed.pieces() == null ? "-" : CliFormat.count(listed.pieces()),
                        listed.pieces() == null ? "NO ANSWER" : "answers");
            }
            output.result(all, table.toStringOr("None yet."));
            return ExitCode.DONE;
        }

        private static @Nullable String nodeAt(StatusView status, Endpoint address) {
            return status.members().stream()
                    .filter(member -> Endpoint.parse(member.address()).host().equals(address.host()))
                    .map(StatusView.Member::node)
                    .findFirst()
                    .orElse(null);
        }

        private static @Nullable Long backupCount(StatusView status, Endpoint address) {
            return status.catalogs().stream()
                    .filter(c -> c.reachable() && c.endpoint().equals(address.toString()))
                    .map(StatusView.CatalogState::pieces)
                    .findFirst()
                    .orElse(null);
        }
    }
}
