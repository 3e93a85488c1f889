package io.holdfast.standard;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The allowed info fields of user-editable resources. Unknown fields are rejected by name, since a misspelt one would silently do
 * nothing. Free-form notes belong in {@link Resource#optional}.
 */
public final class ResourceFields {
    /** A known field that ends with this matches every field with the same prefix. */
    private static final String WILDCARD = "*";

    private static final Map<Resource.Type, List<String>> FIELDS_BY_TYPE = Map.ofEntries(
            Map.entry(
                    Resource.Type.CLIENT,
                    Stream.concat(
                                    Stream.of(
                                            "address",
                                            "drAddress",
                                            "sourcePath",
                                            "owner",
                                            "domainKey",
                                            "group",
                                            TagRule.FIELD,
                                            ClientResource.WARM_KEY,
                                            ClientResource.CONTINUOUS_KEY,
                                            "retired",
                                            "roaming",
                                            "awayLimit",
                                            "shipWal"),
                                    BackupRules.FIELDS.stream())
                            .toList()),
            Map.entry(Resource.Type.ALERT, AlertResource.FIELDS),
            Map.entry(Resource.Type.CONTACT, List.of("phone", "site")),
            Map.entry(Resource.Type.LINK, LinkResource.FIELDS),
            Map.entry(Resource.Type.VAULT, VaultResource.FIELDS),
            Map.entry(Resource.Type.PLAN, PlanResource.FIELDS),
            Map.entry(
                    Resource.Type.GROUP,
                    List.of("schedule", "policy", "device", "standInsOnly", GroupResource.EXCLUDE_KEY)),
            Map.entry(
                    Resource.Type.DEVICE,
                    List.of("ip", "storage", "location", "storages", "moveRate", DeviceResource.REBUILD_AFTER_FIELD)),
            Map.entry(Resource.Type.SCHEDULE, ScheduleResource.FIELDS),
            Map.entry(
                    Resource.Type.POLICY,
                    List.of(
                            "retention",
                            "retentionDr",
                            "drMayExpireFirst",
                            "greenAt",
                            "lock",
                            "rpo",
                            PolicyResource.CRITICAL_RPO,
                            "rto",
                            "maxShrink",
                            PolicyResource.COPIES,
                            PolicyResource.QUOTA)),
            Map.entry(Resource.Type.CATALOG, List.of("address", "combined")),
            Map.entry(Resource.Type.REPLICATION, List.of("localIp", "localPort", "remoteIp", "remotePort")),
            Map.entry(Resource.Type.DOMAIN_KEY, List.of("domain", "keyEpoch", "slot." + WILDCARD)),
            Map.entry(Resource.Type.OWNER, List.of("person", "testFolder", "testProgram")));

    private ResourceFields() {}

    /** Throws a {@link FormatException} that lists the valid fields if the resource has an unknown one. */
    public static void requireKnown(Resource resource) {
        Optional<List<String>> known = Optional.ofNullable(FIELDS_BY_TYPE.get(resource.type()));
        if (known.isEmpty()) {
            return; // not a user-editable type
        }
        for (String field : resource.info().keySet()) {
            if (known.get().stream().noneMatch(k -> matches(k, field))) {
                throw new FormatException(
                        resource.type().word() + " '" + resource.name() + "', info",
                        field,
                        "one of " + String.join(", ", new TreeSet<>(known.get())));
            }
        }
    }

    /**
     * Validates the resource and returns its stored form, with defaults filled in. Optional fields and internal resource types
     * are unchanged.
     *
     * @throws FormatException naming the resource and the field
     */
    public static Resource canonical(Resource resource) {
        requireKnown(resource);
        UUID id = resource.id();
        Resource typed = switch (resource.type()) {
            case CLIENT -> ClientResource.of(resource).toResource(id);
            case ALERT -> AlertResource.normalize(resource);
            case CONTACT -> ContactResource.of(resource).toResource(id);
            case LINK -> LinkResource.of(resource).toResource(id);
            case VAULT -> VaultResource.of(resource).toResource(id);
            case GROUP -> GroupResource.of(resource).toResource(id);
            case DEVICE -> DeviceResource.of(resource).toResource(id);
            case SCHEDULE -> ScheduleResource.of(resource).toResource(id);
            case POLICY -> PolicyResource.of(resource).toResource(id);
            case CATALOG -> CatalogResource.of(resource).toResource(id);
            case REPLICATION -> ReplicationResource.of(resource).toResource(id);
            case DOMAIN_KEY -> DomainKeyResource.of(resource).toResource(id);
            case APPROVAL, FOUR_EYES -> resource;
            case REHEARSAL -> RehearsalResource.of(resource).toResource(id);
            case ACCOUNT, SIGN_ON, PORTAL, VERDICT, OWNER_NOTE -> resource;
            case BACKUP_MARKS, MACHINES_IN_SERVICE, FOUND_GUESTS, LATE_BACKUP -> resource;
            case OWNER -> OwnerResource.of(resource).toResource(id);
            case OPERATOR -> OperatorResource.of(resource).toResource(id);
            case PLAN -> PlanResource.of(resource).toResource(id);
            case GROUP_RESTORE, PLAN_RUN -> resource;
            case POOL -> PoolResource.of(resource).toResource(id);
            case INVITATION, REVOCATION, METHOD, VENDOR, HOOK -> resource;
        };
        return new Resource(
                id,
                resource.domain(),
                resource.category(),
                resource.name(),
                resource.type(),
                typed.info(),
                resource.catalog(),
                resource.optional());
    }

    private static boolean matches(String known, String field) {
        return known.endsWith(WILDCARD)
                ? field.startsWith(known.substring(0, known.length() - WILDCARD.length()))
                : field.equals(known);
    }
}
