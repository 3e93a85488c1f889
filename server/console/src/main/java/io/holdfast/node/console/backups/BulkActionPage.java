package io.holdfast.node.console.backups;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.ChangeImpactPrinter;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The review of an action on the clients that were selected in the list. Changes are saved in one request: all, or none.
 *
 * @param group the target of {@link BulkAction#MOVE}
 * @param skipped the names of the selected clients that the action does not apply to
 * @param error why the action, once confirmed, was not done
 */
public record BulkActionPage(
        BulkAction action,
        String group,
        List<ResourceView> clients,
        List<String> skipped,
        ChangeImpactPrinter impact,
        @Nullable ApiException error) {
    /** Backups are started one by one, while the browser waits. */
    static final int MAX_CLIENTS = 500;

    /**
     * The result of a backup of several clients, of which some have not started.
     *
     * @param problems one sentence for each of these
     */
    public record NotStarted(int clients, List<String> problems) {
        public String title() {
            return "%s of %s started"
                    .formatted(PageFormat.count(clients - problems.size()), PageFormat.count(clients, "backup"));
        }
    }

    public String title() {
        return action.title(clients.size(), group);
    }

    /** Returns the command that does the same for the first client. */
    public String command() {
        String name = clients.getFirst().name();
        return switch (action) {
            case BACK_UP -> PageLinks.command("backup", name, "--no-wait");
            case MOVE -> PageLinks.command("client", "set", name, "--group", group);
            case RETIRE -> PageLinks.command("client", "retire", name);
            case RESUME -> PageLinks.command("client", "retire", name, "--undo");
        };
    }

    /** Shows the review, or acts if the request comes from it. */
    static HttpResponse<?> submit(ConsoleRequest request) {
        BulkActionPage page = of(request);
        if (request.field("reviewed").isEmpty() || page.clients.isEmpty()) {
            return request.render("backups/bulk", page);
        }
        try {
            return page.action == BulkAction.BACK_UP ? page.backUp(request) : page.save(request);
        } catch (ApiException e) {
            if (e.isWaiting()) {
                return request.redirectWithToast("/approvals", page.title() + ": it waits for a second person");
            }
            return request.render(
                            "backups/bulk",
                            new BulkActionPage(page.action, page.group, page.clients, page.skipped, page.impact, e))
                    .status(e.httpStatus());
        }
    }

    private static BulkActionPage of(ConsoleRequest request) {
        BulkAction action = BulkAction.parse(request.field("action"));
        String group = request.field("group");
        if (action == BulkAction.MOVE && group.isEmpty()) {
            throw ApiException.usage("No group is chosen.", "Go back, and choose one.");
        }
        List<ResourceView> selected = selectedClients(request);
        List<ResourceView> clients = selected.stream()
                .filter(client -> action.appliesTo(client, group))
                .toList();
        for (ResourceView client : clients) {
            if (!request.rights().may(action.permission(), client.toResource())) {
                throw ApiException.forbidden(
                        "As %s you may not do that with client %s."
                                .formatted(request.rights().title(), client.name()),
                        "Go back and deselect it, or ask an administrator.");
            }
        }
        ForecastView forecast = action == BulkAction.BACK_UP || clients.isEmpty()
                ? ForecastView.NOTHING
                : request.api().forecast(changes(action, group, clients));
        List<String> skipped = selected.stream()
                .filter(client -> !action.appliesTo(client, group))
                .map(ResourceView::name)
                .toList();
        return new BulkActionPage(action, group, clients, skipped, new ChangeImpactPrinter(forecast), null);
    }

    private static List<ResourceView> selectedClients(ConsoleRequest request) {
        List<String> names = request.field("all").isEmpty()
                ? request.fields("client").stream().distinct().toList()
                : ClientsPage.of(request).matchingClients(request.field("show")).stream()
                        .map(HistoryView.Client::name)
                        .toList();
        if (names.isEmpty() || names.size() > MAX_CLIENTS) {
            throw ApiException.usage(
                    names.isEmpty()
                            ? "No client is selected."
                            : PageFormat.count(names.size(), "client") + " are selected.",
                    "Go back, and select between 1 and " + MAX_CLIENTS + ".");
        }
        Map<String, ResourceView> known = ClientsPage.clientsByName(request.api());
        List<ResourceView> clients = new ArrayList<>();
        for (String name : names) {
            ResourceView client = known.get(name);
            if (client == null) {
                throw ApiException.notFound(
                        "There is no client " + name + "; nothing was done.", "Select the clients again.");
            }
            clients.add(client);
        }
        return clients;
    }

    private static Requests.Changes changes(BulkAction action, String group, List<ResourceView> clients) {
        return new Requests.Changes(
                clients.stream()
                        .map(client -> switch (action) {
                            case MOVE -> client.with("group", group);
                            case RETIRE -> client.with("retired", "true");
                            case RESUME -> client.without("retired");
                            case BACK_UP -> client;
                        })
                        .toList(),
                List.of());
    }

    private HttpResponse<?> save(ConsoleRequest request) {
        String cluster = request.nodeInfo().cluster();
        if (impact.hasLosses() && !request.field("confirm").strip().equalsIgnoreCase(cluster)) {
            throw ApiException.usage("Lines marked ! show what would be lost.", "To confirm, type " + cluster + ".");
        }
        Level level = request.api().change(changes(action, group, clients)).level();
        return request.redirectWithToast(
                "/clients", title() + (level == Level.PROTECTED ? ": saved" : ": saved at one site only"));
    }

    private HttpResponse<?> backUp(ConsoleRequest request) {
        NodeApi api = request.api();
        List<String> problems = new ArrayList<>();
        boolean answers = true;
        for (ResourceView client : clients) {
            if (!answers) {
                problems.add(client.name() + ": not tried.");
                continue;
            }
            try {
                var _ = api.startBackup(new Requests.Backup(client.name(), null, "incremental", null));
            } catch (ApiException e) {
                problems.add("%s: %s %s".formatted(client.name(), e.getMessage(), e.next()));
                // Each further call could take a whole timeout.
                answers = e.kind() != ApiException.Kind.UNAVAILABLE && e.kind() != ApiException.Kind.UNKNOWN;
            }
        }
        return problems.isEmpty()
                ? request.redirectWithToast("/jobs", PageFormat.count(clients.size(), "backup") + " started")
                : request.render("backups/notStarted", new NotStarted(clients.size(), problems));
    }
}
