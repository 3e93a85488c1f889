package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Refuses writes that a node of an older release cannot follow: it stops at an unknown resource type, and ignores an unknown
 * field. Only reachable nodes count, because replacing a lost node requires writing an invitation. Thread-safe.
 */
public final class MixedVersionGuard {
    /** A guard that allows every write. */
    public static final MixedVersionGuard NONE = new MixedVersionGuard(Map::of);

    private final Supplier<Map<String, String>> versions;

    /** @param versions the reported version of each reachable node, by node id */
    public MixedVersionGuard(Supplier<Map<String, String>> versions) {
        this.versions = versions;
    }

    /**
     * Refuses a command that some node does not support.
     *
     * @throws ApiException REFUSED, naming the node
     */
    public void requireSupported(StateCommand command) {
        if (command instanceof StateCommand.PutResource(Resource resource, _)) {
            minRelease(resource)
                    .ifPresent(needed ->
                            requireRelease(
                                    needed, resource.type().word() + " '" + resource.name() + "'"));
        } else if (command instanceof StateCommand.JobOpened job
                && job.level().equals(JobRecord.IMPORT_LEVEL)) {
            // A node of 0.2 would treat an import as a current backup.
            requireRelease(new Release(0, 3, 0), "the import");
        }
    }

    private void requireRelease(Release needed, String subject) {
        new TreeMap<>(versions.get())
                .forEach((node, version) -> {
                    Optional<Release> runs =
                            Release.parse(version).filter(r -> r.compareTo(needed) < 0);
                    if (runs.isPresent()) {
                        throw ApiException.refused(
                                "Refused %s: it needs %s on every node, and node %s runs %s"
                                        .formatted(subject, needed, node, runs.get()),
                                "Finish the upgrade first: holdfast upgrade --check");
                    }
                });
    }

    /** Returns the first release that fully supports a resource; empty if {@link Release#OLDEST_PEER} does. */
    private static Optional<Release> minRelease(Resource resource) {
        if (resource.type() == Resource.Type.POLICY
                && PolicyResource.isLockUntilExpiry(resource.info())) {
            return Optional.of(new Release(0, 3, 0)); // a node of 0.2 cannot read the policy
        }
        if (DomainKeyResource.hasSignature(resource)) {
            // A node of 0.2 would refuse the entry, and keep the old passphrase.
            return Optional.of(new Release(0, 3, 0));
        }
        if (resource.type() == Resource.Type.ALERT
                && AlertTimes.FIELDS.stream().anyMatch(resource.info()::containsKey)) {
            // A leader of 0.2 would announce the key of the last report as a resolved problem.
            return Optional.of(new Release(0, 3, 0));
        }
        if (resource.type() == Resource.Type.LINK
                || resource.type() == Resource.Type.CLIENT
                        && ClientResource.SINCE_0_3.stream().anyMatch(resource.info()::containsKey)
                || resource.type() == Resource.Type.DEVICE
                        && (resource.info().containsKey(DeviceResource.REBUILD_AFTER_FIELD)
                                || resource.info()
                                        .getOrDefault("location", "")
                                        .startsWith("azure://"))) {
            return Optional.of(new Release(0, 3, 0));
        }
        if (resource.type() == Resource.Type.CLIENT
                && !ClientNames.formerNames(resource).isEmpty()) {
            return Optional.of(
                    new Release(
                            0, 3, 0)); // a leader of 0.2 would let another client take the old name
        }
        // A leader of 0.2 would not bring the move to the client's agents, and their backups would
        // fail.
        return resource.type() == Resource.Type.CLIENT
                        && resource.optional().containsKey(DedupDomainMoveFields.MOVE_KEY)
                ? Optional.of(new Release(0, 3, 0))
                : Optional.empty();
    }
}
