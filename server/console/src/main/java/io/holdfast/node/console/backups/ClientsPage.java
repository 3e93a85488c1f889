package io.holdfast.node.console.backups;

import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.HistoryView.Client;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.ParsedClientCache;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Letters;
import io.holdfast.web.page.PageFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The model of the client list, worst status first.
 *
 * @param resources by name
 * @param statesAtDr by name, while DR is active
 */
public record ClientsPage(
        ListFilters filters,
        HistoryView history,
        Map<String, ResourceView> resources,
        ParsedClientCache clientCache,
        boolean hasTwoSites,
        Map<String, String> statesAtDr) {
    static ClientsPage of(ConsoleRequest request) {
        return new ClientsPage(
                ListFilters.of(request, "/clients", "q", "show", "skip"),
                request.monthHistory(),
                clientsByName(request.api()),
                request.clientCache(),
                !request.status().replication().equals("NONE"),
                request.status().clients().stream()
                        .filter(_ -> request.status().mode().equals("DR"))
                        .collect(Collectors.toMap(StatusView.ClientState::name, StatusView.ClientState::state)));
    }

    static Map<String, ResourceView> clientsByName(NodeApi api) {
        return api.resources("client").stream().collect(Collectors.toMap(ResourceView::name, r -> r));
    }

    public String title() {
        List<Client> inUse = existingClients().filter(c -> !c.retired()).toList();
        if (inUse.isEmpty()) {
            return "No client is backed up";
        }
        long troubled = inUse.stream().filter(ClientsPage::needsAttention).count();
        if (troubled > 0) {
            return PageFormat.count(troubled)
                    + " of "
                    + PageFormat.count(inUse.size(), "client")
                    + (troubled == 1 ? " needs attention" : " need attention");
        }
        String silent = inUse.getFirst().silentSite();
        if (silent != null) {
            return "Backups can be restored at one site only: %s does not answer"
                    .formatted(silent.equals("dr") ? "DR" : "local");
        }
        long safe = inUse.stream().filter(this::isProtected).count();
        return PageFormat.count(safe)
                + " of "
                + PageFormat.count(inUse.size(), "client")
                + (hasTwoSites ? " can be restored from the newest backup at both sites" : " can be restored");
    }

    /** Whether {@code holdfast status} reports a problem of the client. */
    public static boolean needsAttention(Client client) {
        return !client.retired() && client.trouble() != null;
    }

    private boolean isProtected(Client client) {
        return hasTwoSites ? client.atBoth() : client.newest() != null;
    }

    /**
     * Returns the clients that match the search text and a category: {@code critical}, {@code attention}, {@code unprotected},
     * or anything else for all.
     */
    public List<Client> matchingClients(String category) {
        String text = filters.text("q").strip().transform(Letters::searchable);
        return existingClients()
                .filter(c -> switch (category) {
                    case "critical" -> c.critical();
                    case "attention" -> needsAttention(c);
                    case "unprotected" -> !c.retired() && !isProtected(c);
                    default -> true;
                })
                .filter(c -> text.isEmpty() || searchableText(c).contains(text))
                .toList();
    }

    /** The history is cached, and may still have a client that was removed. */
    private Stream<Client> existingClients() {
        return history.clients().stream().filter(c -> resources.containsKey(c.name()));
    }

    private String searchableText(Client client) {
        ClientResource view = resource(client);
        return String.join(
                        " ",
                        client.name(),
                        client.group(),
                        client.policy(),
                        view.address().toString(),
                        view.owner())
                .transform(Letters::searchable);
    }

    public List<Client> rows() {
        return matchingClients(filters.text("show")).stream()
                .skip(filters.offset())
                .limit(JobSearchApi.PAGE)
                .toList();
    }

    public ClientResource resource(Client client) {
        return clientCache.parse(Objects.requireNonNull(resources.get(client.name())));
    }

    /** Describes what the loss of the local site would mean for the client. */
    public String siteLossImpact(Client client) {
        switch (statesAtDr.getOrDefault(client.name(), "")) {
            case "ACTIVE" -> {
                return "backups continue";
            }
            case "SUSPENDED" -> {
                return "no backups: suspended";
            }
            default -> {}
        }
        if (!client.atBoth() && client.points() >= 0 && client.pointsAtOneSite() >= client.points()) {
            return "no backup at both sites";
        }
        if (!client.retired()
                && (resource(client).drAddress().isPresent() || resource(client).isAtNeitherSite())) {
            return "backups continue";
        }
        if (client.critical() && !client.retired()) {
            return "no address at DR";
        }
        if (client.newest() == null) {
            return client.points() > 0 ? "no good backup" : "unknown";
        }
        // The older backup may be an incomplete one.
        return client.atBoth() ? "can be restored" : client.points() > 0 ? "only older backups" : "unknown";
    }
}
