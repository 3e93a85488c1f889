package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.actions.CommandForm;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.standard.Permission;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.standard.Site;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The checklist from an empty cluster to its first DR rehearsal. Each step's status is derived from the cluster state. */
public record SetupChecklist(List<Step> steps) {
    /**
     * A step of the checklist.
     *
     * @param pageTitle the page's title while this step is next
     * @param command the name of the command that performs the step; empty if it cannot be done now
     * @param link the target of the step's button
     */
    public record Step(
            String name,
            String pageTitle,
            boolean done,
            String description,
            String command,
            String button,
            String link) {}

    /**
     * The facts from which the steps are derived.
     *
     * @param joinedClients the names of the clients that have an agent
     * @param rehearsalVerdict the newest rehearsal's verdict; empty without one
     */
    record Facts(
            List<String> clients,
            List<String> joinedClients,
            long backedUp,
            List<StatusView.Member> drNodes,
            int alerts,
            String rehearsalVerdict) {}

    static SetupChecklist of(ConsoleRequest request) {
        if (!request.rights().may(Permission.VIEW)) {
            throw ApiException.forbidden("The first steps require access to the whole cluster.", "See Clients.");
        }
        List<ResourceView> clients = CommandForm.resources(request, "client");
        List<ResourceView> rehearsals = CommandForm.resources(request, "rehearsal");
        List<ClientView> backups = request.cached("clients", Duration.ofSeconds(5), NodeApi::clients);
        return of(new Facts(
                clients.stream().map(ResourceView::name).toList(),
                clients.stream()
                        .filter(c -> c.optional().containsKey(AgentPublicKey.fieldName(Site.LOCAL)))
                        .map(ResourceView::name)
                        .toList(),
                backups.stream().filter(c -> c.lastBackup() != null).count(),
                request.status().members().stream()
                        .filter(m -> m.site().equals(Site.DR.word()))
                        .toList(),
                CommandForm.resources(request, "alert").size(),
                rehearsals.isEmpty()
                        ? ""
                        : RehearsalResource.of(rehearsals.getLast().toResource())
                                .verdict()));
    }

    static SetupChecklist of(Facts facts) {
        boolean added = !facts.clients().isEmpty();
        boolean joined = !facts.joinedClients().isEmpty();
        boolean backedUp = facts.backedUp() > 0;
        String first = Stream.concat(facts.joinedClients().stream(), facts.clients().stream())
                .findFirst()
                .orElse("");
        String page = PageLinks.to("/start/client", "client", first);
        String ofAll = " of " + PageFormat.count(facts.clients().size(), "client") + ".";
        Step site = drSiteStep(facts.drNodes());
        return new SetupChecklist(List.of(
                new Step(
                        "Add a client",
                        "Protect the first system",
                        added,
                        added
                                ? PageFormat.count(facts.clients().size(), "client") + " so far."
                                : "A name and its folders are enough.",
                        "client add",
                        "Add a client",
                        "/start/client"),
                new Step(
                        "Start its agent",
                        first + " waits for its agent",
                        joined,
                        joined
                                ? "Joined on "
                                        + PageFormat.count(facts.joinedClients().size())
                                        + ofAll
                                : "You get one command to paste on that machine.",
                        added ? "client add" : "",
                        "Continue with " + first,
                        page),
                new Step(
                        "First backup",
                        "Nothing is backed up yet",
                        backedUp,
                        backedUp
                                ? "Made for " + PageFormat.count(facts.backedUp()) + ofAll
                                : "Once the agent has joined. After that, backups follow its schedule.",
                        joined ? "backup" : "",
                        "Continue with " + first,
                        page),
                site,
                rehearsalStep(facts.rehearsalVerdict(), site.done() && backedUp),
                new Step(
                        "Get notified of problems",
                        "No alerts are set up yet",
                        facts.alerts() > 0,
                        facts.alerts() > 0
                                ? PageFormat.count(facts.alerts(), "alert") + " set up."
                                : "By mail, chat or webhook.",
                        "alert add",
                        "Add an alert",
                        "/alerts/channel")));
    }

    private static Step drSiteStep(List<StatusView.Member> drNodes) {
        String name = "Add the DR site";
        if (drNodes.isEmpty()) {
            return new Step(
                    name,
                    "Backups are at one site only",
                    false,
                    "A machine in another place, with the server installed. It receives all that was backed up before. You need the passphrase.",
                    "site add",
                    name,
                    "/do/site/add?0=dr&back=/start");
        }
        for (StatusView.Member m : drNodes) {
            if (!m.reachable()) {
                return new Step(
                        name,
                        "Node " + m.node() + " at DR does not answer",
                        false,
                        "%s does not answer at %s. If it is new, paste its join command there and start it; this page notices it automatically."
                                .formatted(m.node(), m.address()),
                        "node enrol",
                        "New join command",
                        PageLinks.to("/do/node/enrol", "0", m.node(), "back", "/start"));
            }
        }
        return new Step(name, "", true, "Every node there answers.", "", "", "");
    }

    private static Step rehearsalStep(String verdict, boolean possible) {
        String description = switch (verdict) {
            case "" -> "Runs in a sandbox beside production, and measures how long a failover takes.";
            case "PASSED" -> "The last one has passed.";
            case "GAPS" -> "The last one has passed, with gaps: see Disaster recovery.";
            default -> "The last one has failed: see Disaster recovery.";
        };
        return new Step(
                "Rehearse a disaster",
                verdict.isEmpty() ? "No disaster was rehearsed yet" : "The last rehearsal has failed",
                Set.of("PASSED", "GAPS").contains(verdict),
                description,
                possible ? "rehearse" : "",
                "Rehearse now",
                "/do/rehearse?back=/start");
    }

    public Optional<Step> nextStep() {
        return steps.stream().filter(step -> !step.done()).findFirst();
    }

    public String title() {
        return nextStep().map(Step::pageTitle).orElse("The first steps are done");
    }
}
