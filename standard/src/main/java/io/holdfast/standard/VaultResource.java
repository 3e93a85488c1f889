package io.holdfast.standard;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code vault}: a further replica of the backups, outside both sites.
 *
 * @param location a {@link BucketLocation}, or the absolute path of a folder on the active site's leader
 * @param groups whose clients it takes; empty for all
 * @param removable whether disks take turns at the folder
 * @param rate bytes per second; empty for no limit
 * @param access how a bucket is reached
 */
public record VaultResource(
        String name,
        String location,
        Retention keep,
        List<String> groups,
        boolean removable,
        Optional<Long> rate,
        Access access) {
    /** The one field that the leader writes, and that no file has. */
    public static final String SEALED_KEY = "sealedKey";

    static final List<String> FIELDS =
            List.of("location", "keep", "groups", "removable", "rate", "endpoint", "region", "ca", SEALED_KEY);

    private static final String DEFAULT_KEEP = "P35D";

    /**
     * How a bucket is reached. Each part is empty for its default.
     *
     * @param ca the certificates to trust, as PEM
     * @param sealedKey the file with the access key, encrypted with the cluster's key for this location and endpoint
     */
    public record Access(String endpoint, String region, String ca, String sealedKey) {
        public static final Access NONE = new Access("", "", "", "");
    }

    public VaultResource {
        groups = List.copyOf(groups);
        if (!name.matches("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}") || name.matches("(?i)local|dr")) {
            throw new FormatException(
                    "vault name", name, "up to 63 letters, digits, '_', '.' and '-', and not a site's name");
        }
        boolean isBucket = BucketLocation.isLocation(location);
        location = isBucket ? BucketLocation.parse(location).toString() : canonicalFolder(location);
        if (isBucket && removable) {
            throw new FormatException("vault location", location, "a folder, since the vault is removable");
        }
        if (!isBucket && !access.equals(Access.NONE)) {
            throw new FormatException(
                    "vault location", location, "a bucket, since there is an endpoint, a region, a CA or a key");
        }
    }

    private static String canonicalFolder(String path) {
        String plain = path.replaceAll("/+", "/").replaceFirst("/$", "");
        if (!plain.matches("(/(?!\\.\\.?(/|$))[^/\\p{Cntrl}]+)++")) {
            throw new FormatException(
                    "vault location",
                    path,
                    "s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX, or the absolute path of a folder");
        }
        return plain;
    }

    /** Empty for a folder. */
    public Optional<BucketLocation> bucket() {
        return Optional.of(location).filter(BucketLocation::isLocation).map(BucketLocation::parse);
    }

    /** Whether it takes the backups of a group's clients. */
    public boolean takes(String group) {
        return groups.isEmpty() || groups.contains(group);
    }

    /** Whether both are at one place, or one is inside the other. */
    public boolean overlaps(VaultResource other) {
        return access.endpoint().equals(other.access.endpoint())
                && ((location + "/").startsWith(other.location + "/") || other.location.startsWith(location + "/"));
    }

    public static VaultResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.VAULT);
        return new VaultResource(
                resource.name(),
                info.required("location"),
                info.parse("keep", info.optional("keep").orElse(DEFAULT_KEEP), Retention::parse),
                Arrays.stream(info.optional("groups").orElse("").split(","))
                        .map(String::strip)
                        .filter(group -> !group.isEmpty())
                        .distinct()
                        .toList(),
                info.parse("removable", info.optional("removable").orElse("false"), BooleanParser::parse),
                info.optional("rate").map(text -> info.parse("rate", text, LinkResource::parseRate)),
                new Access(
                        info.optional("endpoint").orElse(""),
                        info.optional("region").orElse(""),
                        info.optional("ca").orElse(""),
                        info.optional(SEALED_KEY).orElse("")));
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>(Map.of(
                "location", location,
                "keep", keep.toString(),
                "groups", String.join(",", groups),
                "removable", removable ? "true" : "",
                "rate", rate.map(ByteSize::of).orElse(""),
                "endpoint", access.endpoint(),
                "region", access.region(),
                "ca", access.ca()));
        info.put(SEALED_KEY, access.sealedKey());
        info.values().removeIf(String::isEmpty);
        return ResourceInfo.newResource(id, Resource.Type.VAULT, name, info);
    }
}
