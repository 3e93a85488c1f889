package io.holdfast.node.cli.methods;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import picocli.CommandLine.Option;

/** The options that choose a hook's clients. Groups and plans stand for their present clients, since a node could add others later. */
final class HookClientOptions {
    @Option(names = "--client", paramLabel = "CLIENT", description = "A client's name or id. Repeatable.")
    private List<String> names = new ArrayList<>();

    @Option(
            names = "--group",
            paramLabel = "GROUP",
            description = "The clients that are in this group now. Repeatable.")
    private List<String> groups = new ArrayList<>();

    @Option(names = "--plan", paramLabel = "PLAN", description = "The clients that this plan names now. Repeatable.")
    private List<String> plans = new ArrayList<>();

    boolean isEmpty() {
        return names.isEmpty() && groups.isEmpty() && plans.isEmpty();
    }

    /** @throws CliException if an option chooses none of the clients */
    Set<UUID> choose(ClusterClient cluster, Map<UUID, ClientResource> clients) {
        Set<UUID> chosen = new HashSet<>();
        for (String name : names) {
            // An id is never looked up as a name, which a node could give to another client.
            Optional<UUID> id = Uuids.parse(name);
            chosen.addAll(id.filter(clients::containsKey)
                    .map(List::of)
                    .orElseGet(() -> matching(
                            clients,
                            client -> id.isEmpty() && client.name().equals(name),
                            "There is no client " + name + " that takes hooks.")));
        }
        for (String group : groups) {
            chosen.addAll(matching(
                    clients,
                    client -> client.group().equals(group),
                    "No client that takes hooks is in a group " + group + "."));
        }
        for (String plan : plans) {
            Optional<List<String>> members = cluster.findResource(Resource.Type.PLAN, plan)
                    .map(ResourceView::toResource)
                    .map(resource -> PlanResource.of(resource).clients());
            if (members.isEmpty() && !plan.equals(PlanResource.CRITICAL)) {
                throw CliException.notListed("plan", plan);
            }
            chosen.addAll(matching(
                    clients,
                    client -> members.map(all -> all.contains(client.name())).orElse(client.critical()),
                    "Plan " + plan + " has no client that takes hooks."));
        }
        return chosen;
    }

    private static List<UUID> matching(
            Map<UUID, ClientResource> clients, Predicate<ClientResource> wanted, String ifNone) {
        List<UUID> ids = clients.entrySet().stream()
                .filter(client -> wanted.test(client.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        if (ids.isEmpty()) {
            throw CliException.failed(ifNone, "Appliances and retired clients take none. See: holdfast client list");
        }
        return ids;
    }
}
