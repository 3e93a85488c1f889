package io.holdfast.node.merge;

import io.holdfast.chunk.Keyring;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DomainKeyRules;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.ReturnedDomainKeys;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Adds the keys of a returned site's dedup domains. A domain is known by its UUID, since a rotation reuses the name. A key that this
 * site's passphrases would not open is left to {@code reconcile keys}.
 *
 * @param isSigned see {@link KeyringSlots#isSigned}
 */
record DomainKeyMerge(MergePlan plan, ReturnedResources returned, Predicate<DomainKeyResource> isSigned) {
    static UUID domain(Resource key) {
        return DomainKeyResource.of(key).domain();
    }

    static Optional<Keyring> keyring(Resource key) {
        return KeyringSlots.keyring(DomainKeyResource.of(key));
    }

    private static List<Resource> keys(ClusterState state) {
        return StateResources.all(state, Resource.Type.DOMAIN_KEY).toList();
    }

    /** Returns this site's key of the same domain, preferably one that is not retired. */
    static Optional<Resource> counterpart(ClusterState state, Resource key) {
        return keys(state).stream()
                .filter(own ->
                        Objects.equals(own.info().get("domain"), key.info().get("domain")))
                .min(Comparator.comparing(RetiredDomainKeys::isRetired));
    }

    /** Whether this site's passphrases open a key of the returned site. */
    static boolean canUnlock(ClusterState state, ReturnedResources returned, Resource key) {
        Optional<Keyring> own = state.resource(Resource.Type.DOMAIN_KEY, ClusterFolderCreator.DEFAULT_DOMAIN_KEY)
                .flatMap(r -> keyring(r.resource()));
        return KeyringSlots.isUnderMasterSecret(DomainKeyResource.of(key))
                ? own.flatMap(ring -> returned.keyring().filter(ring::hasSecretsOf))
                        .isPresent()
                : own.isEmpty();
    }

    /**
     * Adds the returned site's new keys.
     *
     * @param clients the clients whose keys are added even if this site has removed them
     */
    void merge(List<Resource> clients) {
        List<Resource> added = returned.changed(Resource.Type.DOMAIN_KEY).stream()
                .filter(returned::isNewDomain)
                .toList();
        if (added.stream().anyMatch(key -> !canUnlock(plan.state(), returned, key))) {
            plan.allOrNone(this::adoptKeyring);
        }
        Stream.concat(added.stream(), clients.stream().flatMap(client -> returned.keysOf(client).stream()))
                .distinct()
                .forEach(this::addKey);
    }

    private void addKey(Resource key) {
        if (counterpart(plan.state(), key).isPresent() || !canUnlock(plan.state(), returned, key)) {
            return;
        }
        Resource copy = ReturnedDomainKeys.copyForMerge(key, keys(plan.state()));
        boolean fitsAsItIs = copy.id().equals(key.id()) && copy.name().equals(key.name()) && isAllowed(key);
        plan.add(plan.putCommand(fitsAsItIs ? key : copy), "Added key " + copy.name() + ".");
    }

    /** Repeats the returned site's change of master secret, unless this site has changed the same keys. */
    private boolean adoptKeyring() {
        List<Resource> replacing = returned.changed(Resource.Type.DOMAIN_KEY).stream()
                .filter(key -> returned.base(key.id()).isPresent()
                        && plan.resource(key.id()).isPresent())
                // The keyring goes last: until it is written, an interrupted merge resumes
                // here.
                .sorted(Comparator.comparing(key -> keyring(key).isPresent()))
                .toList();
        if (replacing.isEmpty() || keyring(replacing.getLast()).isEmpty()) {
            return false;
        }
        plan.addNote("Took over that site's keys. Its passphrases apply now, in place of this site's.");
        return replacing.stream().allMatch(this::replace);
    }

    private boolean replace(Resource theirs) {
        Resource ours = plan.resource(theirs.id()).orElseThrow();
        return ours.equals(theirs)
                || (returned.base(theirs.id()).equals(Optional.of(ours))
                        && (domain(ours).equals(domain(theirs)) || retire(ours))
                        && put(theirs));
    }

    /**
     * Writes the copy that preserves a rotated key's former domain. Clients with no pending move stay in that domain so that
     * their backups continue. The copy then remains in use, which {@code key rotate} treats as an unfinished rotation.
     */
    private boolean retire(Resource key) {
        Optional<Resource> found =
                returned.named(Resource.Type.DOMAIN_KEY, RetiredDomainKeys.retiredName(DomainKeyResource.of(key)));
        if (found.isEmpty()) {
            return false;
        }
        Resource copy = found.get();
        List<Resource> staying = plan.state().resources(Resource.Type.CLIENT).stream()
                .filter(client -> client.asClient().domainKey().equals(key.name()))
                .map(VersionedResource::resource)
                .filter(client -> !ClientKeyMerge.isChangedOnlyByReturnedSite(returned, client))
                .toList();
        if (plan.resource(copy.id()).isEmpty()
                && !put(staying.isEmpty() ? copy : FieldMerge.with(copy, copy.info(), Map.of()))) {
            return false;
        }
        for (Resource client : staying) {
            plan.add(
                    plan.putCommand(ClientKeyMerge.withKey(client, copy.name())),
                    ClientKeyMerge.missedRotationNote(client));
        }
        return true;
    }

    private boolean put(Resource key) {
        return isAllowed(key) && plan.add(plan.putCommand(key)) instanceof CommandReply.Done;
    }

    private boolean isAllowed(Resource key) {
        return DomainKeyRules.refusalReason(
                        plan.resource(key.id()).map(DomainKeyResource::of),
                        DomainKeyResource.of(key),
                        keys(plan.state()).stream()
                                .filter(other -> !other.id().equals(key.id()))
                                .map(DomainKeyResource::of)
                                .toList(),
                        isSigned)
                .isEmpty();
    }
}
