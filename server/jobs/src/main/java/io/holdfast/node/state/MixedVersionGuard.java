package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.SourcePattern;
import io.holdfast.standard.UndoCopy;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Refuses writes that a node of an older release cannot follow: it stops at an unknown resource type, and ignores an unknown
 * field. Only reachable nodes count, because replacing a lost node requires writing an invitation. Thread-safe.
 */
public final class MixedVersionGuard {
    /** A guard that allows every write. */
    public static final MixedVersionGuard NONE = new MixedVersionGuard(Map::of);

    private static final Release V0_3 = new Release(0, 3, 0);
    private static final Release V0_4 = new Release(0, 4, 0);
    private static final Release V0_5 = new Release(0, 5, 0);

    /** A resource type, field or value, and the first release that supports it. */
    private record Feature(Release since, Resource.Type type, Predicate<Resource> isUsed) {}

    private static final List<Feature> FEATURES =
            List.of(
                    new Feature(V0_4, Resource.Type.PLAN, _ -> true),
                    new Feature(V0_4, Resource.Type.PLAN_RUN, _ -> true),
                    new Feature(
                            V0_4,
                            Resource.Type.CLIENT,
                            anyField(List.of(ClientResource.WARM_KEY, BackupRules.SYSTEM_KEY))),
                    new Feature(
                            V0_4,
                            Resource.Type.CLIENT,
                            r ->
                                    r.info()
                                            .getOrDefault("sourcePath", "")
                                            .lines()
                                            .anyMatch(SourcePattern::isPattern)),
                    // A leader of 0.3 would back up what the group excludes.
                    new Feature(
                            V0_4,
                            Resource.Type.GROUP,
                            anyField(List.of(GroupResource.EXCLUDE_KEY))),
                    new Feature(V0_3, Resource.Type.LINK, _ -> true),
                    // A node of 0.2 cannot read the policy.
                    new Feature(
                            V0_3,
                            Resource.Type.POLICY,
                            r -> PolicyResource.isLockUntilExpiry(r.info())),
                    // A node of 0.2 would refuse the entry, and keep the old passphrase.
                    new Feature(V0_3, Resource.Type.DOMAIN_KEY, DomainKeyResource::hasSignature),
                    // A leader of 0.2 would announce the last report's key as a resolved problem.
                    new Feature(V0_3, Resource.Type.ALERT, anyField(AlertTimes.FIELDS)),
                    new Feature(
                            V0_3,
                            Resource.Type.DEVICE,
                            anyField(List.of(DeviceResource.REBUILD_AFTER_FIELD))),
                    new Feature(
                            V0_3,
                            Resource.Type.DEVICE,
                            r -> r.info().getOrDefault("location", "").startsWith("azure://")),
                    new Feature(V0_3, Resource.Type.CLIENT, anyField(ClientResource.SINCE_0_3)),
                    // A leader of 0.2 would let another client take the old name.
                    new Feature(
                            V0_3, Resource.Type.CLIENT, r -> !ClientNames.formerNames(r).isEmpty()),
                    // A leader of 0.2 would not bring the move to the client's agents, and their
                    // backups would fail.
                    new Feature(
                            V0_3,
                            Resource.Type.CLIENT,
                            r -> r.optional().containsKey(DedupDomainMoveFields.MOVE_KEY)));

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
            requireRelease(V0_3, "the import");
        } else if (command instanceof StateCommand.JobOpened job
                && job.level().equals(UndoCopy.LEVEL)) {
            // A leader of 0.4 would restore an undo copy as the client's newest backup.
            requireRelease(V0_5, "the undo copy");
        } else if (command instanceof StateCommand.JobAmended) {
            requireRelease(V0_4, "the backup of libvirt://*");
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
        return FEATURES.stream()
                .filter(feature ->
                        feature.type() == resource.type() && feature.isUsed().test(resource))
                .map(Feature::since)
                .max(Comparator.naturalOrder());
    }

    private static Predicate<Resource> anyField(Collection<String> fields) {
        return resource -> fields.stream().anyMatch(resource.info()::containsKey);
    }
}
