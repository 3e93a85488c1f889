package io.holdfast.node.cli.imports;

import io.holdfast.importers.format1.Format1Cluster;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.cli.enrolment.AgentEnroller;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Adds the schedules, policies, groups, clients and holds of a cluster of format 1 to this one. It changes nothing that exists. */
final class Format1Configuration {
    /** Appended to an imported name that a different resource already has. */
    private static final String CONFLICT_SUFFIX = "-format1";

    private final ClusterClient cluster;
    private final CommandOutput output;
    private final char[] passphrase;
    private final Consumer<String> warnings;

    /** The names in this cluster, by resource type and old name. */
    private final Map<String, String> newNames = new HashMap<>();

    private final Map<UUID, Resource> clientsByOldId = new HashMap<>();
    private final Set<UUID> clientsWithOldPolicy = new HashSet<>();

    Format1Configuration(ClusterClient cluster, CommandOutput output, char[] passphrase, Consumer<String> warnings) {
        this.cluster = cluster;
        this.output = output;
        this.passphrase = passphrase;
        this.warnings = warnings;
    }

    void importResources(List<Resource> old) throws IOException {
        for (Resource.Type type :
                List.of(Resource.Type.SCHEDULE, Resource.Type.POLICY, Resource.Type.GROUP, Resource.Type.CLIENT)) {
            for (Resource one :
                    old.stream().filter(resource -> resource.type() == type).toList()) {
                if (type == Resource.Type.CLIENT) {
                    addClient(one);
                } else {
                    add(one);
                }
            }
        }
    }

    private void add(Resource old) {
        Resource wanted = translate(old, old.name());
        EditableResourceType type = EditableResourceType.of(old.type()).orElseThrow();
        boolean taken = findByName(old.type(), old.name())
                .filter(ours -> !type.fieldValues(ours).equals(type.fieldValues(wanted)))
                .isPresent();
        String name = taken ? old.name() + CONFLICT_SUFFIX : old.name();
        newNames.put(old.type().word() + " " + old.name(), name);
        if (findByName(old.type(), name).isEmpty()) {
            ResourceView view = ResourceView.of(translate(old, name), 0);
            var _ = cluster.put(view);
            output.note(
                    "Added " + type.qualifiedName(name) + (taken ? ", because " + old.name() + " differs here." : "."));
        }
    }

    private void addClient(Resource old) throws IOException {
        Resource wanted = translate(old, old.name());
        Resource client = findByName(Resource.Type.CLIENT, old.name()).orElse(null);
        if (client == null) {
            ResourceView view = ResourceView.of(
                    EscrowedClientSecrets.withCurrentSecret(
                            wanted,
                            AgentEnroller.unlockKeys(cluster, wanted, passphrase, true, "no backup was imported")),
                    0);
            try {
                client = cluster.put(view).result().toResource();
            } catch (ApiException e) {
                if (e.kind() != ApiException.Kind.USAGE && e.kind() != ApiException.Kind.REFUSED) {
                    throw e;
                }
                warnings.accept("Client " + old.name() + " was not added: " + e.getMessage());
                return;
            }
            output.note("Added client " + old.name() + ".");
        }
        clientsByOldId.put(old.id(), client);
        String group = ClientResource.of(wanted).group();
        if (ClientResource.of(client).group().equals(group)) {
            clientsWithOldPolicy.add(client.id());
        } else {
            output.note(
                    "Client %s keeps the policy that it has here. For its old one: holdfast client set %s --group %s"
                            .formatted(old.name(), old.name(), group));
        }
    }

    /** Copies an old resource with a new id, mapping its references to this cluster's resources. */
    private Resource translate(Resource old, String name) {
        Map<String, String> info = new HashMap<>(old.info());
        info.replaceAll((field, value) -> newNames.getOrDefault(field + " " + value, value));
        info.replace("zone", "Z", "UTC");
        info.computeIfPresent("device", (_, device) -> existingNameOrOldest(Resource.Type.DEVICE, device));
        info.computeIfPresent("domainKey", (_, key) -> existingNameOrOldest(Resource.Type.DOMAIN_KEY, key));
        return new Resource(
                JobCommandSupport.newId(),
                old.domain(),
                old.category(),
                name,
                old.type(),
                info,
                old.catalog()
                        .filter(catalog ->
                                findByName(Resource.Type.CATALOG, catalog).isPresent()),
                old.optional());
    }

    private String existingNameOrOldest(Resource.Type type, String name) {
        String chosen = findByName(type, name)
                .or(() -> fetchResources(type).min(Comparator.comparing(Resource::id)))
                .map(Resource::name)
                .orElse(name);
        if (!chosen.equals(name)) {
            output.note("There is no %s %s here; %s takes its place.".formatted(type.word(), name, chosen));
        }
        return chosen;
    }

    private Optional<Resource> findByName(Resource.Type type, String name) {
        return fetchResources(type).filter(one -> one.name().equals(name)).findFirst();
    }

    private Stream<Resource> fetchResources(Resource.Type type) {
        return cluster.resources(type).stream().map(ResourceView::toResource);
    }

    /** Returns this cluster's client for an old one. A client that the old cluster had removed is looked up by name. */
    Optional<Resource> findClient(UUID oldId, String oldName) {
        return Optional.ofNullable(clientsByOldId.get(oldId)).or(() -> findByName(Resource.Type.CLIENT, oldName));
    }

    boolean hasOldPolicy(Resource client) {
        return clientsWithOldPolicy.contains(client.id());
    }

    /** Places the holds that are not there yet, and returns those whose backup or client is missing. */
    List<Format1Cluster.Hold> placeHolds(List<Format1Cluster.Hold> holds, Map<UUID, UUID> backupsByOldId) {
        List<Format1Cluster.Hold> unplaced = new ArrayList<>();
        for (Format1Cluster.Hold hold : holds) {
            UUID piece = hold.piece().map(backupsByOldId::get).orElse(null);
            UUID client =
                    hold.client().map(clientsByOldId::get).map(Resource::id).orElse(null);
            if (piece == null && client == null) {
                unplaced.add(hold);
            } else if (cluster.read(NodeApi::holds).stream()
                    .noneMatch(ours -> Objects.equals(ours.piece(), piece)
                            && Objects.equals(ours.client(), client)
                            && ours.reason().equals(hold.reason()))) {
                var request = new Requests.Hold(
                        piece,
                        client == null ? null : client.toString(),
                        hold.who(),
                        hold.reason(),
                        JobCommandSupport.newId());
                var _ = cluster.write(api -> api.hold(request));
                output.note("Placed the hold '" + hold.reason() + "'.");
            }
        }
        return unplaced;
    }
}
