package io.holdfast.node.merge;

import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Merges the keys in a client's resource: its secrets, its agents' keys and its dedup domain. If only the returned site has changed
 * them, they are taken together. Otherwise this site's stay in use, and the others are kept to open their backups. Pure.
 */
final class ClientKeyMerge {
    private ClientKeyMerge() {}

    static boolean isChangedOnlyByReturnedSite(ReturnedResources returned, Resource ours) {
        Optional<Resource> base = returned.base(ours.id());
        return hasSameKeys(base, ours)
                && returned.get(ours.id())
                        .filter(theirs -> !hasSameKeys(base, theirs))
                        .isPresent();
    }

    private static boolean hasSameKeys(Optional<Resource> one, Resource other) {
        return one.filter(client -> withKeysOf(client, other).equals(client)).isPresent();
    }

    /** Returns {@code ours} with the keys of both sites. */
    static Resource mergeKeys(ClusterState state, ReturnedResources returned, Resource ours) {
        Resource theirs = returned.get(ours.id()).orElseThrow();
        Optional<Resource> base = returned.base(ours.id());
        // A secret that none of this site's keys can decrypt would make every enrolment fail.
        if (hasSameKeys(base, theirs) || lacksKey(state, returned, theirs)) {
            return ours;
        }
        Optional<Resource> key = usableKey(state, returned, theirs);
        if (hasSameKeys(base, ours) && key.isPresent()) {
            return withKey(withKeysOf(ours, theirs), key.get().name());
        }
        Map<String, String> optional = new TreeMap<>(ours.optional());
        optional.putAll(FieldMerge.mergeFields(
                base.map(ClientKeyMerge::agentKeys).orElse(Map.of()), agentKeys(ours), agentKeys(theirs)));
        return withFormerDomains(
                state,
                returned.keysOf(theirs),
                EscrowedClientSecrets.union(FieldMerge.with(ours, ours.info(), optional), theirs));
    }

    static boolean lacksKey(ClusterState state, ReturnedResources returned, Resource theirs) {
        return returned.keysOf(theirs).stream()
                .anyMatch(key -> DomainKeyMerge.counterpart(state, key).isEmpty());
    }

    /** Returns this site's key for the domain that a client has at the returned site, unless it is retired. */
    static Optional<Resource> usableKey(ClusterState state, ReturnedResources returned, Resource theirs) {
        return returned.keyOf(theirs)
                .flatMap(key -> DomainKeyMerge.counterpart(state, key))
                .filter(key -> !RetiredDomainKeys.isRetired(key));
    }

    /** Records that a client has used these keys. An enrolment tries them on its secrets, and nobody can remove them. */
    static Resource withFormerDomains(ClusterState state, List<Resource> keys, Resource client) {
        Optional<UUID> present = state.resource(
                        Resource.Type.DOMAIN_KEY, ClientResource.of(client).domainKey())
                .map(key -> DomainKeyMerge.domain(key.resource()));
        List<UUID> former = keys.stream()
                .map(DomainKeyMerge::domain)
                .filter(domain -> !present.equals(Optional.of(domain)))
                .toList();
        return former.isEmpty() ? client : DedupDomainMoveFields.withFormerDomains(client, former);
    }

    /** Returns a client with the keys of another version of it. */
    static Resource withKeysOf(Resource client, Resource source) {
        Map<String, String> optional = FieldMerge.mergeFields(keyFields(client), keyFields(source), client.optional());
        return withKey(
                FieldMerge.with(client, client.info(), optional),
                ClientResource.of(source).domainKey());
    }

    static Resource withKey(Resource client, String name) {
        return FieldMerge.withInfo(client, "domainKey", name);
    }

    static String missedRotationNote(Resource client) {
        return "Client %s has missed a rotation of keys. Finish it: holdfast key rotate".formatted(client.name());
    }

    private static Map<String, String> keyFields(Resource client) {
        Map<String, String> fields =
                selectFields(client, DedupDomainMoveFields.MOVE_KEY, DedupDomainMoveFields.FORMER_DOMAINS_KEY);
        fields.putAll(agentKeys(client));
        fields.putAll(EscrowedClientSecrets.secretFields(client));
        return fields;
    }

    private static Map<String, String> agentKeys(Resource client) {
        return selectFields(client, AgentPublicKey.fieldName(Site.LOCAL), AgentPublicKey.fieldName(Site.DR));
    }

    private static Map<String, String> selectFields(Resource client, String... names) {
        Map<String, String> fields = new TreeMap<>(client.optional());
        fields.keySet().retainAll(List.of(names));
        return fields;
    }
}
