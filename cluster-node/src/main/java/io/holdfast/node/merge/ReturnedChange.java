package io.holdfast.node.merge;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.DivergentResource;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** One item of a returned site's report, and what {@code reconcile apply} makes of it. Immutable. */
public final class ReturnedChange {
    static final String ADD_KEYS_COMMAND = "holdfast reconcile keys";

    final ClusterState state;
    final DivergentResource item;
    private final ReturnedResources returned;
    private final Optional<Resource> ours;

    ReturnedChange(ClusterState state, ReturnedResources returned, DivergentResource item) {
        this.state = state;
        this.returned = returned;
        this.item = item;
        this.ours = state.resource(item.id()).map(VersionedResource::resource);
    }

    /** Finds a resource in the newest report that names it. @throws ApiException NOT_FOUND */
    public static ReturnedChange of(ClusterState state, UUID id) {
        for (DivergenceReport report : state.divergenceReports().reversed()) {
            for (DivergentResource item : report.resources()) {
                if (item.id().equals(id)) {
                    return new ReturnedChange(state, new ReturnedResources(report, state), item);
                }
            }
        }
        throw ApiException.notFound("No report of a return names resource " + id, "See: holdfast reconcile");
    }

    /** Classifies the item. It is IDENTICAL once applying it would change nothing. */
    DivergenceDetector.Kind kind() {
        DivergenceDetector.Kind kind = DivergenceDetector.classify(item, state);
        if (needsPassphrase()
                || (kind != DivergenceDetector.Kind.OBSOLETE
                        && disputedMachine().isPresent())) {
            return DivergenceDetector.Kind.CONFLICT;
        }
        return kind != DivergenceDetector.Kind.OBSOLETE && result().equals(ours)
                ? DivergenceDetector.Kind.IDENTICAL
                : kind;
    }

    /** The change by which applying the item would take a machine out of service that was in service here. */
    Optional<MachinesInService.Change> disputedMachine() {
        return item.theirs()
                .filter(theirs -> theirs.type() == Resource.Type.MACHINES_IN_SERVICE)
                .flatMap(theirs -> MachineMerge.firstDisputed(state, theirs));
    }

    /** Whether the item is or uses a key that this site lacks and that this site's passphrases cannot unlock. */
    boolean needsPassphrase() {
        return item.theirs().stream()
                .flatMap(theirs ->
                        theirs.type() == Resource.Type.CLIENT ? returned.keysOf(theirs).stream() : Stream.of(theirs))
                .anyMatch(key -> key.type() == Resource.Type.DOMAIN_KEY
                        && DomainKeyMerge.counterpart(state, key).isEmpty()
                        && !DomainKeyMerge.canUnlock(state, returned, key));
    }

    /** Returns the resource after the change, or empty if it would not exist. */
    public Optional<Resource> result() {
        return item.theirs().flatMap(theirs -> {
            if (theirs.type() == Resource.Type.DOMAIN_KEY) {
                boolean addsDomain = item.base().isEmpty() || returned.isNewDomain(theirs);
                return addsDomain && DomainKeyMerge.counterpart(state, theirs).isPresent() ? ours : Optional.of(theirs);
            }
            return Optional.of(ours.filter(own -> !ClientMerge.isOnlyForRestores(own))
                    .map(own -> mergeResource(theirs, own))
                    .orElseGet(() -> resourceToAdd(theirs)));
        });
    }

    private Resource resourceToAdd(Resource theirs) {
        if (theirs.type() != Resource.Type.CLIENT) {
            return theirs;
        }
        Resource client = ClientKeyMerge.withFormerDomains(
                state,
                returned.keysOf(theirs),
                ClientKeyMerge.usableKey(state, returned, theirs)
                        .map(key -> ClientKeyMerge.withKey(theirs, key.name()))
                        .orElse(theirs));
        // A rotation since the merge has given the retired client a secret, too.
        return ours.filter(own ->
                        !EscrowedClientSecrets.secretFields(own).equals(EscrowedClientSecrets.secretFields(theirs)))
                .map(own -> ClientKeyMerge.withKeysOf(client, own))
                .orElse(client);
    }

    private Resource mergeResource(Resource theirs, Resource own) {
        Resource merged = FieldMerge.of(item.base(), theirs, own);
        if (theirs.type() == Resource.Type.CLIENT) {
            merged = ClientKeyMerge.withKeysOf(merged, ClientKeyMerge.mergeKeys(state, returned, own));
            merged = DedupDomainMoveFields.withPending(merged, DedupDomainMoveFields.isPending(own));
            Set<String> former = new LinkedHashSet<>(ClientMerge.names(own));
            former.addAll(ClientNames.formerNames(theirs));
            former.remove(merged.name());
            return former.isEmpty()
                    ? merged
                    : merged.withOptional(ClientNames.FORMER_NAMES_KEY, String.join("\n", former));
        }
        if (own.type() == Resource.Type.MACHINES_IN_SERVICE) {
            return MachineMerge.withOurChanges(merged, own);
        }
        String lock = own.info().get(PolicyResource.LOCK);
        return lock != null && ReferentialIntegrity.weakenedLock(own, theirs).isPresent()
                ? FieldMerge.withInfo(merged, PolicyResource.LOCK, lock)
                : merged;
    }

    /**
     * Returns the command that applies the change, or empty if it is already applied.
     *
     * @throws ApiException REFUSED if the result would be unusable
     */
    public Optional<StateCommand> toCommand(long oursVersion) {
        if (needsPassphrase()) {
            throw refusal("this site's passphrases do not open its key", "Add it with: " + ADD_KEYS_COMMAND);
        }
        Optional<Resource> result = result();
        if (result.equals(ours)) {
            return Optional.empty();
        }
        try {
            var _ = result.filter(_ -> !result.equals(item.theirs())).map(ResourceFields::canonical);
        } catch (FormatException e) {
            throw refusal("the two sites' changes do not fit together: " + e.getMessage(), "Make the change by hand");
        }
        return Optional.of(
                result.isPresent()
                        ? new StateCommand.PutResource(result.get(), oursVersion)
                        : new StateCommand.DeleteResource(item.id(), oursVersion));
    }

    private ApiException refusal(String reason, String hint) {
        Resource named = item.lastKnown().orElseThrow();
        return ApiException.refused("Refused %s '%s': %s".formatted(named.type().word(), named.name(), reason), hint);
    }
}
