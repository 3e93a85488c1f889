package io.holdfast.node.merge;

import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Resource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Merges clients' keys, and adds the clients that a returned site's backups need. */
record ClientMerge(MergePlan plan, ReturnedResources returned) {
    void mergeKeys(Resource theirs) {
        Resource ours = plan.resource(theirs.id()).orElse(null);
        if (ours == null) {
            return;
        }
        Resource merged = ClientKeyMerge.mergeKeys(plan.state(), returned, ours);
        if (merged.equals(ours)) {
            return;
        }
        if (ClientKeyMerge.isChangedOnlyByReturnedSite(returned, ours)) {
            // One shared note, because a rotation changes every client.
            plan.add(plan.putCommand(merged), "Took over the clients' keys that only that site had changed.");
        } else {
            plan.add(
                    plan.putCommand(merged),
                    "Both sites changed the keys of client %s. Its agents need all of them: holdfast client enrol %s"
                            .formatted(ours.name(), ours.name()));
        }
    }

    /** Adds a client that this site lacks: unchanged if possible, otherwise as a retired client that serves only restores. */
    void addClient(Resource theirs) {
        addReferences(theirs);
        ClusterState state = plan.state();
        ClientResource client = ClientResource.of(theirs);
        Optional<String> group = nameAtThisSite(Resource.Type.GROUP, client.group());
        Optional<Resource> usable = ClientKeyMerge.usableKey(state, returned, theirs);
        Optional<String> key =
                usable.map(Resource::name).or(() -> nameAtThisSite(Resource.Type.DOMAIN_KEY, client.domainKey()));
        if (group.isEmpty() || key.isEmpty()) {
            plan.addNote(
                    "Client %s was not added: there is no group or no key. Add one, then: holdfast reconcile apply %s"
                            .formatted(theirs.name(), theirs.id()));
            return;
        }
        holdUnlessSamePolicy(theirs, group.get());
        Resource added = ClientKeyMerge.withFormerDomains(
                state,
                returned.keysOf(theirs),
                FieldMerge.withInfo(ClientKeyMerge.withKey(theirs, key.get()), "group", group.get()));
        boolean isNameTaken =
                clients().anyMatch(other -> !Collections.disjoint(names(other.resource()), names(theirs)));
        boolean isAddressTaken =
                clients().anyMatch(other -> !Collections.disjoint(addresses(other.asClient()), addresses(client)));
        boolean wasRemovedHere = returned.base(theirs.id()).isPresent();
        if (!isNameTaken && !isAddressTaken && !wasRemovedHere && !ClientKeyMerge.lacksKey(state, returned, theirs)) {
            if (usable.isEmpty()) {
                plan.addNote(ClientKeyMerge.missedRotationNote(theirs));
            }
            if (plan.add(plan.putCommand(added), "Added client " + theirs.name() + ".") instanceof CommandReply.Done) {
                return;
            }
        }
        String name = isNameTaken
                ? "%.180s-returned-%s"
                        .formatted(theirs.name(), theirs.id().toString().substring(28))
                : theirs.name();
        plan.add(
                plan.putCommand(asRetiredClient(added, name)),
                "Added client %s as the retired client %s. Restore its backups to another client, with the passphrase."
                        .formatted(theirs.name(), name));
    }

    private Stream<VersionedResource> clients() {
        return plan.state().resources(Resource.Type.CLIENT).stream();
    }

    static List<String> names(Resource client) {
        return Stream.concat(ClientNames.formerNames(client).stream(), Stream.of(client.name()))
                .toList();
    }

    private static List<Endpoint> addresses(ClientResource client) {
        return Stream.concat(Stream.of(client.address()), client.drAddress().stream())
                .toList();
    }

    /** Whether a merge has added this client only for restores. */
    static boolean isOnlyForRestores(Resource client) {
        return placeholderAddress(client).equals(client.info().get("address"));
    }

    private static String placeholderAddress(Resource client) {
        return "returned-" + client.id() + ".invalid:1";
    }

    /** Returns a retired copy of the client. Its addresses are dropped, since retired clients still count in the address map. */
    private static Resource asRetiredClient(Resource client, String name) {
        Map<String, String> info = new TreeMap<>(client.info());
        info.put("retired", "true");
        info.put("address", placeholderAddress(client));
        info.remove("drAddress");
        Map<String, String> optional = new TreeMap<>(client.optional());
        optional.remove(ClientNames.FORMER_NAMES_KEY);
        return new Resource(
                client.id(), client.domain(), client.category(), name, client.type(), info, Optional.empty(), optional);
    }

    /** Adds the group, schedule, policy, device and catalog that a resource names, where this site has none of that name. */
    private void addReferences(Resource resource) {
        for (var reference : ReferentialIntegrity.references(resource).entrySet()) {
            Resource.Type type = reference.getKey();
            String name = reference.getValue();
            Optional<Resource> needed = returned.named(type, name);
            if (needed.isPresent()
                    && type != Resource.Type.DOMAIN_KEY
                    && plan.resource(needed.get().id()).isEmpty()
                    && plan.state().resource(type, name).isEmpty()) {
                addReferences(needed.get());
                plan.add(
                        plan.putCommand(needed.get()),
                        "Added %s %s, which %s needs.".formatted(type.word(), name, resource.name()));
            }
        }
    }

    /** Returns this site's name for the resource. Falls back to a resource with the same name, then to any of that type. */
    private Optional<String> nameAtThisSite(Resource.Type type, String name) {
        ClusterState state = plan.state();
        return returned.named(type, name)
                .flatMap(theirs -> state.resource(theirs.id()))
                .or(() -> state.resource(type, name))
                .or(() -> state.resources(type).stream().findFirst())
                .map(found -> found.resource().name());
    }

    private void holdUnlessSamePolicy(Resource client, String group) {
        ClusterState state = plan.state();
        Optional<UUID> there = returned.named(
                        Resource.Type.GROUP, ClientResource.of(client).group())
                .flatMap(found -> returned.named(
                        Resource.Type.POLICY, GroupResource.of(found).policy()))
                .map(Resource::id);
        Optional<UUID> here = state.resource(Resource.Type.GROUP, group)
                .flatMap(found -> state.resource(
                        Resource.Type.POLICY, GroupResource.of(found.resource()).policy()))
                .map(policy -> policy.resource().id());
        if (!there.equals(here)) {
            UUID id = StateQueries.idOf("return/" + client.id());
            plan.add(
                    new StateCommand.HoldAdd(
                            id,
                            Optional.empty(),
                            Optional.of(client.id()),
                            "system",
                            "its backups were made under another policy"),
                    "Client %s has another policy here, so its backups are held. To accept that policy: holdfast hold release %s"
                            .formatted(client.name(), id));
        }
    }
}
