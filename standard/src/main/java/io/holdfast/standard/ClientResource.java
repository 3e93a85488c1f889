package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The typed view of a resource of type {@code client}: a system whose data is backed up.
 *
 * @param name unique among clients
 * @param address where its media agent listens at the local site, with a port
 * @param drAddress where its system at the DR site listens, with a port; a client without one is
 *     suspended in DR mode, unless its own agent answers DR
 * @param sources what is backed up, for example {@code /home} and {@code /etc}: absolute paths, and named
 *     {@link Source}s such as {@code postgres://orders}
 * @param critical whether the business needs it at DR; kept as the category
 * @param owner the data owner
 * @param domainKey name of its domain-key resource
 * @param group name of its group resource, which gives schedule, policy and device
 * @param catalog name of its catalog resource; empty for the MBR's default catalog
 * @param retired whether backups have stopped; existing ones can be restored until they expire
 * @param rules exclusions, hooks and limits
 * @param tag the tag that a device must have; a group restore skips devices without one
 * @param roaming whether its agent dials the nodes, from anywhere; its address is then only a name
 * @param awayLimit how long a roaming client may be without a good backup before that is reported
 * @param shipWal whether the WAL of its {@code pgbase} sources is shipped continuously
 * @param warm whether its stand-in follows its backups
 * @param continuous whether each source that can be is protected continuously
 */
public record ClientResource(
        String name,
        Endpoint address,
        Optional<Endpoint> drAddress,
        List<String> sources,
        boolean critical,
        String owner,
        String domainKey,
        String group,
        Optional<String> catalog,
        boolean retired,
        BackupRules rules,
        Optional<String> tag,
        boolean roaming,
        Duration awayLimit,
        boolean shipWal,
        boolean warm,
        boolean continuous) {
    public static final String WARM_KEY = "warm";

    public static final String CONTINUOUS_KEY = "continuous";

    /** Each has a job and a session of its own, and a storage gives a client 32 sessions or more. */
    public static final int MAX_CONTINUOUS_SOURCES = 24;

    /** How long a roaming client may be away before it is reported, unless it says otherwise. */
    public static final Duration DEFAULT_AWAY_LIMIT = Duration.ofDays(7);

    /** The only source of a device: its tag and its settings. */
    public static final String SETTINGS = "settings://TAG";

    /** The source that {@link BackupRules#system} adds beside {@code /}. */
    public static final String RESCUE_SOURCE = "rescue://system";

    /** The bootable file in the dump of {@link #RESCUE_SOURCE}. */
    public static final String RESCUE_IMAGE = "rescue.iso";

    private static final String RETIRED_KEY = "retired";
    private static final String CRITICAL_KEY = "critical";
    private static final String NON_CRITICAL = "non-critical";

    public static final int MOST_SOURCES = 100;

    private static final Pattern NON_CANONICAL_PATH = Pattern.compile("/(\\.{0,2}/|\\.{1,2}$)");
    private static final Pattern TRAILING_SLASHES = Pattern.compile("(?<=.)/+$");
    private static final int MAX_TOTAL_SOURCE_CHARS = 8_000;

    /** The maximum length of a source name such as {@code postgres://orders}, which becomes a folder name in the backup. */
    private static final int MAX_NAME_BYTES = 255;

    /** Matches {@code user:password@host} in a database URL. */
    private static final Pattern CREDENTIALS_PATTERN = Pattern.compile("^[^/:@]*:[^/@]*@");

    public ClientResource {
        ResourceInfo.requireText("client name", name);
        requirePort("client address", address);
        drAddress.ifPresent(dr -> requirePort("client DR address", dr));
        ResourceInfo.requireText("client owner", owner);
        ResourceInfo.requireText("client domain key", domainKey);
        ResourceInfo.requireText("client group", group);
        catalog.ifPresent(c -> ResourceInfo.requireText("client catalog", c));
        sources = sources.stream().map(ClientResource::canonical).distinct().toList();
        for (String source : sources) {
            if (Source.isNamed(source)) {
                requireNamed(source, sources.size() == 1 && !rules.system());
                if (source.equals(RESCUE_SOURCE)) {
                    throw new FormatException("client source", source, "--system instead");
                }
                continue;
            }
            if (!source.startsWith("/") || source.length() > 4096) {
                throw new FormatException(
                        "client source path",
                        source,
                        "an absolute path of at most 4096, or METHOD://NAME as postgres://orders");
            }
            Matcher nonCanonical = NON_CANONICAL_PATH.matcher(source);
            if (nonCanonical.find()) {
                throw new FormatException(
                        "client source path",
                        source,
                        nonCanonical.start(),
                        "a path without '.', '..' and doubled slashes");
            }
        }
        if (sources.isEmpty()
                || sources.size() > MOST_SOURCES
                || String.join("", sources).length() > MAX_TOTAL_SOURCE_CHARS) {
            throw new FormatException(
                    "client sources",
                    sources.size() + " paths",
                    "1 to %s, of %s characters together".formatted(MOST_SOURCES, MAX_TOTAL_SOURCE_CHARS));
        }
        tag.ifPresent(TagRule::requireTag);
        boolean device = sources.equals(List.of(SETTINGS));
        if (device
                ? !rules.equals(BackupRules.NONE)
                : tag.isPresent() || sources.stream().anyMatch(s -> s.startsWith("settings:"))) {
            throw new FormatException(
                    "client",
                    name,
                    "a device to have the one source %s and no rules for files, and no other client to have a tag"
                            .formatted(SETTINGS));
        }
        if (drAddress.isPresent() && drAddress.get().equals(address)) {
            throw new FormatException("client DR address", address.toString(), "another one than at local");
        }
        if (shipWal && sources.stream().noneMatch(WalSource::isBase)) {
            throw new FormatException("client", name, "a source such as pgbase://main, or no shipWal");
        }
        long followed = sources.stream().filter(Continuous::isPossible).count();
        if (continuous && (followed == 0 || followed > MAX_CONTINUOUS_SOURCES || roaming)) {
            throw new FormatException(
                    "Client '%s' cannot be continuous: %s"
                            .formatted(
                                    name,
                                    roaming
                                            ? "it is roaming"
                                            : "it has %d sources that are folders, pgbase://, mariadb://, mysql:// or libvirt://, and needs 1 to %d"
                                                    .formatted(followed, MAX_CONTINUOUS_SOURCES)),
                    "other sources, or no --continuous");
        }
        if (warm && (drAddress.isEmpty() || device)) {
            throw new FormatException(
                    "client", name, "a stand-in (--dr-address) and sources other than settings, or no --warm");
        }
    }

    private static String canonical(String source) {
        return Source.isNamed(source)
                ? Source.parse(source).toString()
                : TRAILING_SLASHES.matcher(source).replaceAll("");
    }

    /**
     * Validates a named source, such as {@code postgres://orders}.
     *
     * @param alone whether it is the only source of its backup
     */
    public static void requireNamed(String source, boolean alone) {
        Source named = Source.parse(source);
        if (CREDENTIALS_PATTERN.matcher(named.what()).find() || hasPassword(named)) {
            // Omit the source from the message: errors are logged, and it contains a password.
            throw new FormatException(
                    "client source",
                    named.method() + "://...",
                    "a name without a password: that belongs in a file on the client");
        }
        if (named.isTree() && !alone) {
            throw new FormatException("client source", source, "no other source beside files of another system");
        }
        String folder = Source.path(source).substring(named.method().length() + 3);
        if (folder.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw new FormatException("client source", source, "a name of at most " + MAX_NAME_BYTES + " bytes");
        }
    }

    private static boolean hasPassword(Source named) {
        return named.params().stream()
                .anyMatch(p -> p instanceof Identifier.Param.KeyValue(String key, String _)
                        ? key.equalsIgnoreCase("password")
                        : p.value().startsWith("password="));
    }

    private static void requirePort(String what, Endpoint endpoint) {
        if (endpoint.port().isEmpty()) {
            throw new FormatException(
                    what, endpoint.toString(), endpoint.toString().length(), "':' and a port");
        }
    }

    /** Whether the client is an appliance whose settings are backed up instead of files. */
    public boolean isDevice() {
        return sources.getFirst().equals(SETTINGS);
    }

    /** Whether both sites use the same address for this client: a device or roaming client without a stand-in. */
    public boolean isAtNeitherSite() {
        return (isDevice() || roaming) && drAddress.isEmpty();
    }

    /** Returns the {@link #separateSources} that are protected continuously. One may be a {@link SourcePattern}. */
    public List<String> continuousSources() {
        return retired || !(continuous || shipWal)
                ? List.of()
                : separateSources().stream()
                        .filter(continuous ? Continuous::isPossible : WalSource::isBase)
                        .toList();
    }

    /** Returns the PostgreSQL servers whose WAL is shipped. */
    public List<String> shippingServers() {
        return continuousSources().stream().filter(WalSource::isBase).toList();
    }

    /** Returns the names of the agent methods that the sources require. */
    public List<String> methods() {
        return allSources().stream()
                .map(source -> Source.isNamed(source) ? Source.parse(source).word() : Source.FILES)
                .distinct()
                .toList();
    }

    /** Returns the common parent folder of all sources, or the source itself if there is only one. */
    public String sourcePath() {
        if ((sources.size() > 1 && sources.stream().anyMatch(Source::isNamed))
                || SourcePattern.isPattern(sources.getFirst())) {
            return "/";
        }
        String common = sources.getFirst();
        for (String source : sources) {
            while (!isIn(source, common)) {
                int slash = common.lastIndexOf('/');
                common = slash <= 0 ? "/" : common.substring(0, slash);
            }
        }
        return common;
    }

    /** Whether {@code path} equals or is below {@code folder}. A named source contains only itself. */
    public static boolean isIn(String path, String folder) {
        return path.equals(folder)
                || path.startsWith(folder.endsWith("/") ? folder : folder + "/") && !Source.isNamed(folder);
    }

    /** Whether either path or source contains the other. */
    public static boolean overlap(String one, String other) {
        return isIn(one, other) || isIn(other, one);
    }

    /** Returns the outermost sources, or an empty list if all of {@link #sourcePath} is backed up. */
    public List<String> parts() {
        return sources.contains(sourcePath())
                        && (sources.size() == 1 || sources.stream().noneMatch(Source::isNamed))
                ? List.of()
                : outermost(sources);
    }

    private static List<String> outermost(List<String> sources) {
        return sources.stream()
                .filter(one -> sources.stream().noneMatch(s -> !s.equals(one) && isIn(one, s)))
                .toList();
    }

    /** Returns the outermost sources. For a whole system they omit {@code /}, which only a rescue image restores. */
    public List<String> separateSources() {
        if (!rules.system()) {
            return parts().isEmpty() ? List.of(sourcePath()) : parts();
        }
        return outermost(sources.stream().filter(source -> !source.equals("/")).toList());
    }

    /** Like {@link #sourcePath}, for a backup of the whole client. */
    public String backupRoot() {
        return rules.system() ? "/" : sourcePath();
    }

    /** Like {@link #parts}, for a backup of the whole client. A system's sources stay listed, since each is checked and confirmed by itself. */
    public List<String> backupParts() {
        return rules.system()
                ? Stream.of(List.of("/"), separateSources(), List.of(RESCUE_SOURCE))
                        .flatMap(List::stream)
                        .toList()
                : parts();
    }

    /** Names the sources for people, as in {@code whole system, postgres://shop}. */
    public String sourcesText() {
        return rules.system()
                ? Stream.concat(Stream.of("whole system"), separateSources().stream())
                        .collect(Collectors.joining(", "))
                : String.join(", ", sources);
    }

    /** Returns the sources, with those that {@link BackupRules#system} adds. */
    public List<String> allSources() {
        return rules.system()
                ? Stream.concat(sources.stream(), Stream.of("/", RESCUE_SOURCE))
                        .distinct()
                        .toList()
                : sources;
    }

    public static ClientResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.CLIENT);
        boolean critical = switch (resource.category()) {
            case CRITICAL_KEY -> true;
            case NON_CRITICAL -> false;
            default ->
                throw info.invalidField("category", resource.category(), 0, CRITICAL_KEY + " or " + NON_CRITICAL);
        };
        return new ClientResource(
                resource.name(),
                info.parse("address", Endpoint::parse),
                info.optional("drAddress").map(value -> info.parse("drAddress", value, Endpoint::parse)),
                info.required("sourcePath").lines().toList(),
                critical,
                info.required("owner"),
                info.required("domainKey"),
                info.required("group"),
                resource.catalog(),
                BackupRules.parseFlag(info, RETIRED_KEY),
                BackupRules.of(info),
                info.optional(TagRule.FIELD),
                BackupRules.parseFlag(info, "roaming"),
                info.optional("awayLimit")
                        .map(text -> info.parse("awayLimit", text, TimeSpan::parse))
                        .orElse(DEFAULT_AWAY_LIMIT),
                BackupRules.parseFlag(info, "shipWal"),
                BackupRules.parseFlag(info, WARM_KEY),
                BackupRules.parseFlag(info, CONTINUOUS_KEY));
    }

    public Resource toResource(UUID id) {
        return toResource(id, "", Map.of());
    }

    public Resource toResource(UUID id, String domain, Map<String, String> optional) {
        Map<String, String> info = new TreeMap<>();
        info.put("address", address.toString());
        drAddress.ifPresent(dr -> info.put("drAddress", dr.toString()));
        info.put("sourcePath", String.join("\n", sources));
        info.put("owner", owner);
        info.put("domainKey", domainKey);
        info.put("group", group);
        if (retired) {
            info.put(RETIRED_KEY, "true");
        }
        if (roaming) {
            info.put("roaming", "true");
        }
        if (!awayLimit.equals(DEFAULT_AWAY_LIMIT)) {
            info.put("awayLimit", TimeSpan.of(awayLimit));
        }
        if (shipWal) {
            info.put("shipWal", "true");
        }
        if (warm) {
            info.put(WARM_KEY, "true");
        }
        if (continuous) {
            info.put(CONTINUOUS_KEY, "true");
        }
        rules.write(info);
        tag.ifPresent(text -> info.put(TagRule.FIELD, text));
        return new Resource(
                id,
                domain,
                critical ? CRITICAL_KEY : NON_CRITICAL,
                name,
                Resource.Type.CLIENT,
                info,
                catalog,
                optional);
    }
}
