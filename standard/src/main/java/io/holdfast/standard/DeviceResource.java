package io.holdfast.standard;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code device}: a backup storage of the local site (its place
 * at DR follows from the Replication rows).
 *
 * @param name unique among devices
 * @param ip address of the backup media, as in {@code IP:10.10.11.45}; a canonical IP address or a host name
 * @param storage where the media agent that owns it listens, with a port
 * @param location folder under which every client has its own, for example {@code /mtree/backup}; or the
 *     bucket that its storage is to keep its backups in, as {@code s3://bucket/prefix}
 * @param storages the nodes, at either site, that form its pool (see {@link PoolResource}); a site with none listed is unchanged
 * @param moveRate bytes per second that each pool member may fetch from the others
 * @param rebuildAfter how long a pool member may be absent before the others rebuild its share; empty for never
 */
public record DeviceResource(
        String name,
        String ip,
        Endpoint storage,
        String location,
        List<String> storages,
        long moveRate,
        Optional<Duration> rebuildAfter) {
    /** The default {@link #moveRate}, in bytes per second. */
    public static final long MOVE_RATE = 50_000_000;

    /** The default {@link #rebuildAfter}: long enough to repair a machine. */
    public static final Duration REBUILD_AFTER = Duration.ofDays(1);

    public static final String REBUILD_AFTER_FIELD = "rebuildAfter";

    private static final String NEVER = "never";
    private static final Duration MIN_REBUILD_DELAY = Duration.ofSeconds(10);

    /** A device without a pool. */
    public DeviceResource(String name, String ip, Endpoint storage, String location) {
        this(name, ip, storage, location, List.of(), MOVE_RATE, Optional.of(REBUILD_AFTER));
    }

    public DeviceResource {
        ResourceInfo.requireText("device name", name);
        storages = List.copyOf(storages);
        if (Set.copyOf(storages).size() != storages.size() || storages.contains("")) {
            throw new FormatException(
                    "device storages", String.join(",", storages), "nodes with commas between, each once");
        }
        if (!storages.isEmpty() && BucketLocation.isLocation(location)) {
            throw new FormatException("device location", location, "a path: a pool keeps nothing in a bucket");
        }
        var _ = Endpoint.ofHost(ip);
        if (storage.port().isEmpty()) {
            throw new FormatException(
                    "device storage", storage.toString(), storage.toString().length(), "a port");
        }
        if (BucketLocation.isLocation(location)) {
            var _ = BucketLocation.parse(location);
        } else if (!location.startsWith("/") || location.length() > 1000) {
            throw new FormatException(
                    "device location",
                    location,
                    "an absolute path, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX");
        }
    }

    /** The bucket that the location names; empty for a path. */
    public Optional<BucketLocation> bucket() {
        return location.startsWith("/") ? Optional.empty() : Optional.of(BucketLocation.parse(location));
    }

    /** The location as it appears in identifiers: a path, for a bucket {@code /bucket/prefix}. */
    public String folder() {
        return bucket().map(at -> at.toString().replaceFirst("^\\w+:/", "")).orElse(location);
    }

    public static DeviceResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.DEVICE);
        return new DeviceResource(
                resource.name(),
                info.required("ip"),
                info.parse("storage", Endpoint::parse),
                info.required("location"),
                info.optional("storages")
                        .map(text -> List.of(text.strip().split("\\s*,\\s*", -1)))
                        .orElse(List.of()),
                info.optional("moveRate")
                        .map(text -> info.parse("moveRate", text, ByteSize::parseRate))
                        .orElse(MOVE_RATE),
                info.optional(REBUILD_AFTER_FIELD)
                        .map(text -> info.parse(REBUILD_AFTER_FIELD, text, DeviceResource::parseRebuildDelay))
                        .orElse(Optional.of(REBUILD_AFTER)));
    }

    private static Optional<Duration> parseRebuildDelay(String text) {
        if (text.strip().equalsIgnoreCase(NEVER)) {
            return Optional.empty();
        }
        var refusal = new FormatException("time", text, "a time of at least 10s, as in 12h or 3d; or never");
        Duration time;
        try {
            time = TimeSpan.parse(text);
        } catch (FormatException _) {
            throw refusal;
        }
        if (time.compareTo(MIN_REBUILD_DELAY) < 0) {
            throw refusal;
        }
        return Optional.of(time);
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>(Map.of("ip", ip, "storage", storage.toString(), "location", location));
        if (!storages.isEmpty()) {
            info.put("storages", String.join(",", storages));
        }
        if (moveRate != MOVE_RATE) {
            info.put("moveRate", ByteSize.of(moveRate));
        }
        if (!rebuildAfter.equals(Optional.of(REBUILD_AFTER))) {
            info.put(REBUILD_AFTER_FIELD, rebuildAfter.map(TimeSpan::of).orElse(NEVER));
        }
        return ResourceInfo.newResource(id, Resource.Type.DEVICE, name, info);
    }
}
