package io.holdfast.replication.state;

import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.VaultResource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The rules for which resources refer to which others, and what each may remove. The state machine enforces them on every write: no
 * dangling references, and no removal of a resource in use. Pure.
 *
 * <table>
 * <caption>References, by name</caption>
 * <tr><td>client</td><td>a domain key, a group, a catalog</td></tr>
 * <tr><td>group</td><td>a schedule, a policy, a device</td></tr>
 * <tr><td>alert</td><td>a group</td></tr>
 * <tr><td>vault</td><td>its groups</td></tr>
 * <tr><td>plan</td><td>a schedule, its clients</td></tr>
 * </table>
 *
 * <p>Besides, the pieces of a backup need their client, the device that they were sent to and their catalog, until
 * they have expired, and the MBR its default catalog. An open job needs its client: the keys of what it writes are there.
 */
public final class ReferentialIntegrity {
    /** Denotes a client's catalog column, which is not a key of its info map. */
    private static final String CATALOG_COLUMN = "catalog";

    private record ForeignKey(Resource.Type from, String key, Resource.Type to) {}

    private static final List<ForeignKey> REFERENCES = List.of(
            new ForeignKey(Resource.Type.CLIENT, "domainKey", Resource.Type.DOMAIN_KEY),
            new ForeignKey(Resource.Type.CLIENT, "group", Resource.Type.GROUP),
            new ForeignKey(Resource.Type.CLIENT, CATALOG_COLUMN, Resource.Type.CATALOG),
            new ForeignKey(Resource.Type.ALERT, "group", Resource.Type.GROUP),
            new ForeignKey(Resource.Type.PLAN, PlanResource.TEST_SCHEDULE_KEY, Resource.Type.SCHEDULE),
            new ForeignKey(Resource.Type.GROUP, "schedule", Resource.Type.SCHEDULE),
            new ForeignKey(Resource.Type.GROUP, "policy", Resource.Type.POLICY),
            new ForeignKey(Resource.Type.GROUP, "device", Resource.Type.DEVICE));

    private record NameList(Resource.Type from, Function<Resource, List<String>> names, Resource.Type to) {}

    private static final List<NameList> LISTS = List.of(
            new NameList(Resource.Type.PLAN, plan -> PlanResource.of(plan).clients(), Resource.Type.CLIENT),
            new NameList(Resource.Type.VAULT, vault -> VaultResource.of(vault).groups(), Resource.Type.GROUP));

    /** The info keys that determine retention, directly or by reference. */
    private static final Set<String> RETENTION_KEYS = Set.of(
            "group",
            "policy",
            PolicyResource.RETENTION,
            PolicyResource.RETENTION_DR,
            PolicyResource.DR_MAY_EXPIRE_FIRST);

    private ReferentialIntegrity() {}

    /** Describes the lock that a policy change would weaken; empty if the change is allowed. */
    public static Optional<String> weakenedLock(Resource old, Resource next) {
        if (old.type() != Resource.Type.POLICY) {
            return Optional.empty();
        }
        boolean untilExpiry = PolicyResource.isLockUntilExpiry(next.info());
        if (PolicyResource.isLockUntilExpiry(old.info())) {
            // Its retention may change: each piece has its own lock, and keeps it.
            return untilExpiry ? Optional.empty() : Optional.of("it is locked until expiry");
        }
        Duration lock = PolicyResource.lock(old.info());
        Duration newLock = untilExpiry ? PolicyResource.of(next).lock() : PolicyResource.lock(next.info());
        return newLock.compareTo(lock) >= 0 ? Optional.empty() : Optional.of("it is locked for " + Retention.of(lock));
    }

    /**
     * Whether a change would remove or alter a domain key's slots, the only access to the backups of a lost client. A signed
     * key is exempt: it comes from a passphrase change, which the leader has verified.
     */
    static boolean dropsKeySlots(Resource old, Resource next) {
        return old.type() == Resource.Type.DOMAIN_KEY
                && !DomainKeyResource.hasSignature(next)
                && !next.info().entrySet().containsAll(old.info().entrySet());
    }

    static boolean differsInRetention(Resource one, Resource other) {
        return RETENTION_KEYS.stream()
                .anyMatch(
                        key -> !Objects.equals(one.info().get(key), other.info().get(key)));
    }

    /** Sorts resources so that each follows those that it refers to. */
    public static List<Resource> inDependencyOrder(List<Resource> resources) {
        List<Resource> sorted = new ArrayList<>(resources);
        sorted.sort(Comparator.comparingInt(r -> switch (r.type()) {
            case PLAN -> 3;
            case CLIENT, ALERT, VAULT -> 2;
            case GROUP -> 1;
            default -> 0;
        }));
        return sorted;
    }

    /** Describes the first resource that is referred to but does not exist, if any. */
    static Optional<String> danglingReference(ClusterState state, Resource resource) {
        return REFERENCES.stream()
                .filter(n -> n.from() == resource.type())
                .flatMap(n -> referencedName(resource, n).stream()
                        .filter(name -> state.resource(n.to(), name).isEmpty())
                        .map(name -> n.to().word() + " '" + name + "'"))
                .findFirst()
                .or(() -> LISTS.stream()
                        .filter(list -> list.from() == resource.type())
                        .flatMap(list -> list.names().apply(resource).stream()
                                .filter(name -> state.resource(list.to(), name).isEmpty())
                                .map(name -> list.to().word() + " '" + name + "'"))
                        .findFirst());
    }

    /** Names another vault whose place overlaps this one's, where each would free what the other keeps. */
    static Optional<String> overlappingVault(ClusterState state, Resource resource) {
        return resource.type() != Resource.Type.VAULT
                ? Optional.empty()
                : state.resources(Resource.Type.VAULT).stream()
                        .map(VersionedResource::resource)
                        .filter(other -> !other.id().equals(resource.id())
                                && VaultResource.of(other).overlaps(VaultResource.of(resource)))
                        .map(Resource::name)
                        .findFirst();
    }

    /** The names that a resource refers to, by their type. */
    public static Map<Resource.Type, String> references(Resource resource) {
        Map<Resource.Type, String> names = new EnumMap<>(Resource.Type.class);
        REFERENCES.stream()
                .filter(n -> n.from() == resource.type())
                .forEach(n -> referencedName(resource, n).ifPresent(name -> names.put(n.to(), name)));
        return names;
    }

    /** Whether a returned site has made a retention change that this state lacks. */
    public static boolean lacksRetentionChange(ClusterState state, DivergentResource item) {
        Optional<Resource> ours =
                state.resource(item.id()).map(VersionedResource::resource).filter(r -> r.type() != Resource.Type.ALERT);
        return ours.isPresent()
                && item.base().isPresent()
                && item.theirs().isPresent()
                && RETENTION_KEYS.stream()
                        .anyMatch(key -> Stream.of(item.base().get(), ours.get())
                                .noneMatch(other -> Objects.equals(
                                        other.info().get(key),
                                        item.theirs().get().info().get(key))));
    }

    private static Optional<String> referencedName(Resource resource, ForeignKey naming) {
        return (naming.key().equals(CATALOG_COLUMN)
                        ? resource.catalog()
                        : Optional.ofNullable(resource.info().get(naming.key())))
                .filter(name -> !name.isEmpty());
    }

    /**
     * Returns why a resource cannot be renamed or deleted; empty if it is unused.
     *
     * @param deleting whether it is deleted, not only renamed
     */
    static Optional<String> findUsage(ClusterState state, Resource resource, boolean deleting) {
        Optional<String> byName = REFERENCES.stream()
                .filter(n -> n.to() == resource.type())
                .flatMap(n -> state.resources(n.from()).stream()
                        .map(VersionedResource::resource)
                        .filter(r -> referencedName(r, n).equals(Optional.of(resource.name())))
                        .map(r -> r.type().word() + " '" + r.name() + "' names it"))
                .findFirst()
                .or(() -> LISTS.stream()
                        .filter(list -> list.to() == resource.type())
                        .flatMap(list -> state.resources(list.from()).stream()
                                .map(VersionedResource::resource)
                                .filter(r -> list.names().apply(r).contains(resource.name())))
                        .map(r -> r.type().word() + " '" + r.name() + "' names it")
                        .findFirst());
        if (byName.isPresent()) {
            return byName;
        }
        if (resource.type() == Resource.Type.CATALOG
                && state.mbr()
                        .filter(m -> m.defaultCatalog().equals(resource.name()))
                        .isPresent()) {
            return Optional.of("it is the cluster's default catalog");
        }
        if (!deleting && resource.type() != Resource.Type.CATALOG) {
            return Optional.empty(); // pieces do not refer to their client or device by name
        }
        Optional<String> open = resource.type() == Resource.Type.CLIENT
                ? state.jobsOf(resource.id()).stream()
                        .filter(j -> j.state() == JobState.OPEN || j.awaitsSuccessor())
                        .map(j -> "job " + j.id() + " of it has not ended")
                        .findFirst()
                : Optional.empty();
        if (open.isPresent()) {
            return open;
        }
        long pieces = state.jobs().stream()
                .filter(j -> j.expiredMicros() == 0)
                .flatMap(j -> j.row().stream())
                .filter(row -> refersTo(row, resource))
                .count();
        return pieces == 0
                ? Optional.empty()
                : Optional.of(
                        pieces + (pieces == 1 ? " piece needs it" : " pieces need it") + " until they have expired");
    }

    private static boolean refersTo(CatalogRecord row, Resource resource) {
        return switch (resource.type()) {
            case CLIENT -> row.client().equals(resource.id());
            case CATALOG -> row.originCatalog().equals(resource.name());
            case DEVICE -> isOnDevice(row, resource);
            default -> false;
        };
    }

    private static boolean isOnDevice(CatalogRecord row, Resource device) {
        try {
            return Identifier.parse(row.location())
                    .endpoint()
                    .equals(DeviceResource.of(device).storage());
        } catch (FormatException e) {
            return false; // not written by Holdfast, so the device never held a piece
        }
    }
}
