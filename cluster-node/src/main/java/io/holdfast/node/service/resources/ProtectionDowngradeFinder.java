package io.holdfast.node.service.resources;

import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.methods.MethodPushService;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.VaultResource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the changes to the resource DB that reduce protection without losing anything at once. Pure. */
public final class ProtectionDowngradeFinder {
    private static final Set<String> MATCH_ALL_PATTERNS = Set.of("*", "**", "/*", "/**", "**/*");

    private ProtectionDowngradeFinder() {}

    /** Returns one sentence per kind of downgrade, regardless of how many clients it affects. */
    public static List<String> of(StateQueries before, StateQueries after) {
        Map<String, List<String>> clients = new LinkedHashMap<>();
        Set<String> had = MethodPushService.availableMethods(before.state());
        Set<String> has = MethodPushService.availableMethods(after.state());
        for (Client now : after.clients()) {
            Optional<Client> old = before.client(now.id());
            List<String> lacked = old.map(was -> missingMethods(was, had)).orElse(List.of());
            Stream.concat(
                            old.stream().flatMap(was -> of(before, was, after, now).stream()),
                            missingMethods(now, has).stream()
                                    .filter(method -> !lacked.contains(method))
                                    .map(ProtectionDowngradeFinder::missingMethodWarning))
                    .forEach(what -> clients.computeIfAbsent(what, _ -> new ArrayList<>())
                            .add(now.name()));
        }
        List<String> lines = new ArrayList<>();
        clients.forEach((what, names) -> {
            String moreNote = names.size() > 1 ? " and " + (names.size() - 1) + " more" : "";
            lines.add("Client %s%s: %s.".formatted(names.getFirst(), moreNote, what));
        });
        Set<String> unserved = unservedAddresses(after);
        unserved.removeAll(unservedAddresses(before));
        lines.addAll(unserved);
        Set<String> unowned = unknownOwnerWarnings(after, after);
        unowned.removeAll(unknownOwnerWarnings(before, after));
        lines.addAll(unowned);
        StateResources.all(before.state(), Resource.Type.VAULT)
                .forEach(old -> lines.addAll(vaultDowngrades(
                        VaultResource.of(old),
                        StateResources.find(after.state(), Resource.Type.VAULT, old.id())
                                .map(VaultResource::of))));
        return lines;
    }

    private static List<String> vaultDowngrades(VaultResource was, Optional<VaultResource> next) {
        if (next.isEmpty()) {
            return List.of(
                    "Vault %s: it gets no new backups. Those at %s stay there.".formatted(was.name(), was.location()));
        }
        VaultResource now = next.get();
        List<String> found = new ArrayList<>();
        if (!now.location().equals(was.location())) {
            found.add("it begins anew, and the backups at %s stay there".formatted(was.location()));
        }
        if (!now.keep().keepsAllOf(was.keep())) {
            found.add("new copies may go sooner under %s than under %s".formatted(now.keep(), was.keep()));
        }
        if (!now.groups().isEmpty() && (was.groups().isEmpty() || !now.groups().containsAll(was.groups()))) {
            found.add("it takes only the backups of group " + String.join(", ", now.groups()));
        }
        return found.stream()
                .map(what -> "Vault %s: %s.".formatted(was.name(), what))
                .toList();
    }

    /** Returns the methods of a client's sources that are neither built in nor available as packages. */
    private static List<String> missingMethods(Client client, Set<String> available) {
        return client.view().isDevice() || client.view().retired()
                ? List.of()
                : client.view().methods().stream()
                        .filter(m -> !available.contains(m))
                        .toList();
    }

    private static String missingMethodWarning(String method) {
        return "method '%s' is neither built in (%s) nor in the repository, so its source will fail. Correct the name, or add the method's package"
                .formatted(method, String.join(", ", Source.BUILT_IN));
    }

    /**
     * Warns about owner and user names that match nobody, usually typos. If no owners are defined, a client's owner is only a
     * label.
     */
    private static Set<String> unknownOwnerWarnings(StateQueries queries, StateQueries after) {
        ClusterState state = queries.state();
        Set<String> lines = new TreeSet<>();
        if (after.state().resources(Resource.Type.OWNER).isEmpty()) {
            return lines;
        }
        for (VersionedResource one : state.resources(Resource.Type.OWNER)) {
            OwnerResource owner = ClientOwnership.read(one);
            owner.people().stream()
                    .filter(person ->
                            ClientOwnership.ownerAccount(state, person).isEmpty())
                    .forEach(person ->
                            lines.add("Owner %s: %s is not a user of the role data-owner, and cannot sign in for it."
                                    .formatted(owner.name(), person)));
        }
        for (Client client : queries.clients()) {
            if (state.resource(Resource.Type.OWNER, client.view().owner()).isEmpty()) {
                lines.add("Client %s: there is no owner %s, so nobody sees it in the portal."
                        .formatted(client.name(), client.view().owner()));
            }
        }
        return lines;
    }

    private static List<String> of(StateQueries before, Client was, StateQueries after, Client now) {
        List<String> found = new ArrayList<>();
        PolicyResource old = before.policy(was);
        PolicyResource next = after.policy(now);
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            if (next.retentionAt(site).isSurelyShorterThan(old.retentionAt(site))) {
                found.add("site %s keeps backups for %s instead of %s, also those that it has"
                        .formatted(site.word(), next.retentionAt(site), old.retentionAt(site)));
            } else if (site == Site.LOCAL && !next.retention().keepsAllOf(old.retention())) {
                found.add("backups may go sooner under %s than under %s, also those that it has"
                        .formatted(next.retention(), old.retention()));
            }
        }
        if (next.greenAt().compareTo(old.greenAt()) < 0) {
            found.add("a backup is green at %s, before the other site has its data"
                    .formatted(next.greenAt().word()));
        }
        StateResources.all(after.state(), Resource.Type.VAULT)
                .map(VaultResource::of)
                .filter(vault -> vault.takes(was.view().group())
                        && !vault.takes(now.view().group()))
                .forEach(vault -> found.add("its new group is not copied to vault " + vault.name()));
        if (next.copies().orElse(0) < old.copies().orElse(0)) {
            found.add("fewer than %d copies would go unreported"
                    .formatted(old.copies().orElse(0)));
        }
        if (!next.locksAllOf(old)) {
            found.add("new backups are no longer locked " + old.lockText());
        }
        if (now.view().critical()
                && old.rpoOf(true).isPresent()
                && next.rpoOf(true).isEmpty()) {
            found.add("critical, and no longer with an RPO");
        }
        if (was.view().critical() && !now.view().critical()) {
            found.add("no longer critical");
        }
        if (excludesAll(after.excludes(now)) && !excludesAll(before.excludes(was))) {
            found.add("its excludes match everything");
        }
        return found;
    }

    private static boolean excludesAll(List<String> patterns) {
        return patterns.stream().anyMatch(MATCH_ALL_PATTERNS::contains)
                && patterns.stream().noneMatch(p -> p.startsWith("!"));
    }

    /** Warns about storages and catalogs at whose address no node has the required role. */
    private static Set<String> unservedAddresses(StateQueries queries) {
        Set<String> lines = new TreeSet<>();
        queries.devices()
                .forEach(
                        d -> addIfUnserved(queries, d.storage(), NodeConfig.STORAGE_ROLE, "Device " + d.name(), lines));
        queries.catalogs()
                .forEach(c -> addIfUnserved(
                        queries, c.address(), NodeConfig.CATALOG_SERVER_ROLE, "Catalog " + c.name(), lines));
        return lines;
    }

    /** Any node can serve a catalog that the cluster state assigns to it. */
    private static boolean canServe(NodeAddress node, String role) {
        return role.equals(NodeConfig.CATALOG_SERVER_ROLE) || node.roles().contains(role);
    }

    private static void addIfUnserved(
            StateQueries queries, Endpoint logical, String role, String what, Set<String> lines) {
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            queries.addressAt(logical, site)
                    .filter(at -> queries.mbr().nodes(site).stream()
                            .noneMatch(n -> n.host().equals(at.host()) && canServe(n, role)))
                    .ifPresent(at -> lines.add("%s: site %s has no %s at %s, so no backup gets there."
                            .formatted(what, site.word(), role, at)));
        }
    }
}
