package io.holdfast.agent.packages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Sha256;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * The rollout of a method: its packages in the repository, and the version that each client is to have. Node and agent decide by
 * the same rules:
 *
 * <table>
 * <caption>Action for each client</caption>
 * <tr><th>it has</th><th>then</th></tr>
 * <tr><td>nothing, or a lower version than assigned</td><td>that version is pushed</td></tr>
 * <tr><td>that version</td><td>nothing</td></tr>
 * <tr><td>a higher one</td><td>nothing, unless that is withdrawn: then the lower one is pushed</td></tr>
 * <tr><td>a withdrawn one, and none is assigned; or a withdrawn agent</td><td>the agent removes it</td></tr>
 * </table>
 *
 * @param packages none when the method is removed
 * @param current the version for all who are not in the stage; empty: what their agent has built in, if anything
 * @param next a higher version that some get first
 * @param withdrawn versions that were rolled back or removed, the highest first
 */
public record MethodRollout(
        String name,
        long millis,
        List<Item> packages,
        Optional<Release> current,
        Optional<Stage> next,
        List<Release> withdrawn)
        implements AdminStatement {
    public static final int MAX_PACKAGES = 20;

    private static final int MAX_WITHDRAWN = 100;
    private static final int RANK_BITS = 53;

    /** A package. Packages of the same version never share a platform. */
    public record Item(Release version, String vendor, List<String> platforms, String sha256, long bytes)
            implements PackageFileStore.Content {}

    /**
     * A staged rollout of a version to some clients.
     *
     * @param percent their share, for display only
     * @param rankLimit clients with a lower {@link #rank} get the version
     */
    public record Stage(Release version, int percent, long rankLimit) {}

    /** Sorts the lists, and keeps only the highest withdrawn versions. */
    public MethodRollout {
        packages = packages.stream().sorted(Comparator.comparing(Item::version)).toList();
        withdrawn = withdrawn.stream()
                .distinct()
                .sorted(Comparator.reverseOrder())
                .limit(MAX_WITHDRAWN)
                .toList();
    }

    /** Returns the rollout of a method without any statement. */
    public static MethodRollout none(String name) {
        return new MethodRollout(name, 0, List.of(), Optional.empty(), Optional.empty(), List.of());
    }

    /** Returns a client's position in staged rollouts, which is the same for every version of the method. */
    private long rank(String client) {
        byte[] digest = Sha256.of((name + " " + client).getBytes(UTF_8));
        return ByteBuffer.wrap(digest).getLong() >>> (Long.SIZE - RANK_BITS);
    }

    /** Returns the version assigned to the client with this id. */
    public Optional<Release> versionFor(String client) {
        return next.filter(stage -> rank(client) < stage.rankLimit())
                .map(Stage::version)
                .or(() -> current);
    }

    /** The package of a version that runs on a platform. */
    public Optional<Item> findPackage(Release version, String platform) {
        return packages.stream()
                .filter(item -> item.version().equals(version))
                .filter(item -> item.platforms().contains(platform))
                .findFirst();
    }

    /** Whether {@code to} is older than {@code from}, and {@code from} has not been withdrawn. */
    public boolean isDowngrade(Release from, Release to) {
        return from.compareTo(to) > 0 && !withdrawn.contains(from);
    }

    /**
     * Returns the version to push to a client, if any.
     *
     * @param sha256 the digest of its installed package; empty for a built-in method
     */
    public Optional<Release> versionToPush(String client, Optional<Release> installed, String sha256) {
        boolean listed =
                sha256.isEmpty() || packages.stream().anyMatch(p -> p.sha256().equals(sha256));
        return versionFor(client)
                .filter(wanted -> installed.isEmpty()
                        || (installed.get().equals(wanted) ? !listed : !isDowngrade(installed.get(), wanted)));
    }

    /** Whether a client must uninstall a version. A withdrawn agent is removed at once, since there is always a fallback. */
    public boolean mustUninstall(String client, Release installed) {
        return packages.isEmpty()
                || (withdrawn.contains(installed)
                        && (name.equals(PackageManifest.AGENT_PACKAGE)
                                || versionFor(client).isEmpty()));
    }

    /** The versions of its packages, the lowest first. */
    public List<Release> versions() {
        return packages.stream().map(Item::version).distinct().toList();
    }

    /** Returns a copy dated {@code now}, but always later than this statement, even if the clock is behind. */
    public MethodRollout withTimestamp(Instant now) {
        long later = Math.max(millis + 1, now.toEpochMilli());
        return new MethodRollout(name, later, packages, current, next, withdrawn);
    }

    /** Returns a copy with one more package, not yet assigned to any client. */
    public MethodRollout withPackage(Item item) {
        List<Item> all =
                Stream.concat(packages.stream(), Stream.of(item)).distinct().toList();
        return new MethodRollout(name, millis, all, current, next, withdrawn);
    }

    /**
     * Returns a copy that assigns a version to a percentage of the clients, rounded up. 100 also covers future clients.
     *
     * @param clients the ids of the clients that use the method
     */
    public MethodRollout withStagedVersion(Release version, int percent, Collection<String> clients) {
        List<Release> rest = withdrawn.stream().filter(v -> !v.equals(version)).toList();
        if (percent == 100) {
            return new MethodRollout(name, millis, packages, Optional.of(version), Optional.empty(), rest);
        }
        long rankLimit = clients.stream()
                .mapToLong(client -> rank(client) + 1)
                .sorted()
                .limit(Math.ceilDiv((long) clients.size() * percent, 100))
                .max()
                .orElse((1L << RANK_BITS) / 100 * percent);
        Stage stage = new Stage(version, percent, rankLimit);
        return new MethodRollout(name, millis, packages, current, Optional.of(stage), rest);
    }

    /** Returns the version before the newest rolled-out one, if any. */
    public Optional<Release> previousVersion() {
        return next.isPresent() || current.isEmpty()
                ? current
                : versions().stream()
                        .filter(v -> v.compareTo(current.get()) < 0 && !withdrawn.contains(v))
                        .max(Comparator.naturalOrder());
    }

    /** Returns a copy that assigns a version to all clients and withdraws every higher one. Empty withdraws all versions. */
    public MethodRollout rolledBack(Optional<Release> to) {
        Stream<Release> higher = versions().stream().filter(v -> to.isEmpty() || v.compareTo(to.get()) > 0);
        List<Release> nowWithdrawn = Stream.concat(withdrawn.stream(), higher)
                .filter(v -> !to.equals(Optional.of(v)))
                .toList();
        return new MethodRollout(name, millis, packages, to, Optional.empty(), nowWithdrawn);
    }

    /** Returns a copy with these versions withdrawn and their packages removed. */
    public MethodRollout withoutVersions(List<Release> removed) {
        return new MethodRollout(
                name,
                millis,
                packages.stream()
                        .filter(item -> !removed.contains(item.version()))
                        .toList(),
                current.filter(version -> !removed.contains(version)),
                next.filter(stage -> !removed.contains(stage.version())),
                Stream.concat(withdrawn.stream(), removed.stream()).toList());
    }

    @Override
    public Resource.Type type() {
        return Resource.Type.METHOD;
    }

    /** Who gets which version, for display. */
    public String plan() {
        return next.map(stage -> "%s for %s %% of its clients%s"
                        .formatted(
                                stage.version(),
                                stage.percent(),
                                current.map(v -> ", " + v + " for the others").orElse("")))
                .or(() -> current.map(v -> v + " for all"))
                .orElse(packages.isEmpty() ? "removed" : "no version is rolled out");
    }

    @Override
    public String summary() {
        StringJoiner all = new StringJoiner("; ").add(plan());
        if (!withdrawn.isEmpty()) {
            all.add("withdrawn: " + withdrawn);
        }
        packages.reversed().forEach(p -> all.add(p.version() + " of " + p.vendor() + " is " + p.sha256()));
        return all.toString();
    }

    static MethodRollout of(JsonView json) {
        json.requireOnly(List.of("method", "millis", "packages", "current", "next", "withdrawn"));
        return new MethodRollout(
                PackageManifest.parseName(json.get("method")),
                json.longValue("millis"),
                json.list("packages").stream().map(MethodRollout::parseItem).toList(),
                json.optional("current").map(PackageManifest::parseVersion),
                json.optional("next").map(MethodRollout::parseStage),
                json.list("withdrawn").stream()
                        .map(PackageManifest::parseVersion)
                        .toList());
    }

    private static Item parseItem(JsonView json) {
        json.requireOnly(List.of("version", "vendor", "platforms", "sha256", "bytes"));
        return new Item(
                PackageManifest.parseVersion(json.get("version")),
                PackageManifest.parseName(json.get("vendor")),
                json.list("platforms").stream().map(PackageManifest::parseName).toList(),
                PackageManifest.requireMatch(json.get("sha256"), PackageFileStore.DIGEST_PATTERN, "64 hex digits"),
                json.longValue("bytes"));
    }

    private static Stage parseStage(JsonView json) {
        json.requireOnly(List.of("version", "percent", "below"));
        return new Stage(
                PackageManifest.parseVersion(json.get("version")), json.intValue("percent"), json.longValue("below"));
    }

    @Override
    public Json json() {
        Json.Builder json = Json.object()
                .put("method", name)
                .put("millis", millis)
                .put(
                        "packages",
                        Json.array(packages.stream().map(MethodRollout::json).toList()))
                .put("current", current.map(Release::toString))
                .put(
                        "withdrawn",
                        Json.strings(withdrawn.stream().map(Release::toString).toList()));
        next.ifPresent(stage -> json.put(
                "next",
                Json.object()
                        .put("version", stage.version().toString())
                        .put("percent", stage.percent())
                        .put("below", stage.rankLimit())
                        .build()));
        return json.build();
    }

    private static Json json(Item item) {
        return Json.object()
                .put("version", item.version().toString())
                .put("vendor", item.vendor())
                .put("platforms", Json.strings(item.platforms()))
                .put("sha256", item.sha256())
                .put("bytes", item.bytes())
                .build();
    }
}
