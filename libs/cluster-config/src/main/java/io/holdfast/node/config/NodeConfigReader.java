package io.holdfast.node.config;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.ConfigException;
import io.holdfast.common.config.ConfigException.Problem;
import io.holdfast.common.config.YamlSection;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.LegacyIdentityDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Reads {@code node.yml} from its YAML node tree instead of binding objects, so that errors have line numbers. */
final class NodeConfigReader {
    /** Enough for any node; the parser's memory grows with the square of a long scalar. */
    private static final long MAX_BYTES = 64 << 10;

    private static final int MAX_GRACE_SECONDS = 366 * 86_400;
    private static final int MAX_STREAMS = 10_000;
    private static final Pattern NODE_NAME_PATTERN = Pattern.compile("[a-z0-9][a-z0-9-]{0,30}");
    private static final Pattern HOST =
            Pattern.compile("[0-9a-fA-F:.]*:[0-9a-fA-F:.]*|[a-zA-Z0-9]([a-zA-Z0-9.-]{0,250})");

    private final Path file;
    private final List<Problem> problems = new ArrayList<>();

    private final Optional<Path> mbrOverride;

    private NodeConfigReader(Path file, Optional<Path> mbrOverride) {
        this.file = file;
        this.mbrOverride = mbrOverride;
    }

    /**
     * Reads a configuration.
     *
     * @param mbr overrides the configured MBR file
     */
    static NodeConfig read(Path file, Optional<Path> mbr) throws IOException, ConfigException {
        if (Files.size(file) > MAX_BYTES) {
            throw new ConfigException(file.toString(), 1, "is larger than 64 KiB; not a node.yml");
        }
        NodeConfig config = new NodeConfigReader(file, mbr).parse(InputFiles.readText(file));
        LegacyIdentityDetector.requireNotLegacy(config.identity(), "The node of " + file);
        return config;
    }

    private NodeConfig parse(String text) throws ConfigException {
        YamlSection top = YamlSection.read(
                String.valueOf(file.getFileName()), text, "keys and values: node, site, roles, listen, ...", problems);

        Optional<String> node = top.value(
                "node",
                true,
                "the name of this node in the MBR: lower-case letters, digits and '-', at most 31",
                t -> NODE_NAME_PATTERN.matcher(t).matches() ? Optional.of(t) : Optional.empty());
        Optional<Site> site = top.value("site", true, "local, dr or witness", NodeConfigReader::siteOf);
        Set<String> roles = new TreeSet<>(top.list(
                "roles", true, "a list of " + String.join(", ", NodeConfig.ROLES), NodeConfig.ROLES::contains));
        boolean witness = roles.contains(NodeConfig.WITNESS_ROLE);
        if (witness && roles.size() > 1) {
            top.addProblem("roles", "a witness has no other role; expected [witness]");
        }
        if (site.isPresent() && !roles.isEmpty() && witness != (site.get() == Site.WITNESS)) {
            top.addProblem(
                    "roles",
                    witness
                            ? "the role witness belongs to site witness, not "
                                    + site.get().word()
                            : "site witness has only the role witness");
        }
        boolean storage = roles.contains(NodeConfig.STORAGE_ROLE);
        boolean catalogServer = roles.contains(NodeConfig.CATALOG_SERVER_ROLE);

        Optional<Path> named = readPath(top, "mbr", mbrOverride.isEmpty(), "the MBR file that init wrote");
        Optional<Path> mbr = mbrOverride.or(() -> named);
        mbr.ifPresent(p -> checkFileExists(top, "mbr", p));
        Optional<Path> identity = readIdentityFolder(top, "identity", true);
        identity.ifPresent(dir -> {
            checkFileExists(top, "identity", dir.resolve("cluster-key.pem"));
            checkFileExists(top, "identity", dir.resolve("cluster-pub.pem"));
        });
        Optional<Path> storageIdentity = readIdentityFolder(top, "storageIdentity", storage);
        Optional<Path> rehearsalIdentity = readIdentityFolder(top, "rehearsalIdentity", false);
        Optional<Path> issuer = readIdentityFolder(top, "issuer", false);
        Optional<Path> data = readPath(top, "data", true, "a folder for what this node writes");
        data.filter(p -> Files.exists(p) && !Files.isDirectory(p))
                .ifPresent(p -> top.addProblem("data", "is not a folder: " + p));
        Optional<Path> seed = readPath(top, "seed", false, "a resources file that init wrote");
        seed.ifPresent(p -> checkFileExists(top, "seed", p));

        Optional<NodeConfig.Listen> listen = readListen(top.section("listen", true), catalogServer, storage);
        Set<String> devices = new TreeSet<>(top.list(
                "devices",
                storage,
                "a list of the IP addresses or host names that this storage owns",
                NodeConfigReader::isHost));
        int streams = top.number("streams", 1, MAX_STREAMS, 0);
        for (String key : List.of("devices", "streams")) {
            if (!storage && top.has(key)) {
                top.addProblem(key, "needs the role storage");
            }
        }
        Optional<NodeConfig.Catalog> catalog = readCatalog(top, catalogServer);
        NodeConfig.Raft raft = readRaft(top.section("raft", false));
        YamlSection replication = top.section("replication", false);
        Duration degrade = Duration.ofSeconds(replication.number("degradeSeconds", 1, 3600, 10));
        Duration stable = Duration.ofSeconds(replication.number("stableSeconds", 0, 3600, 2));
        replication.reportUnknownKeys();
        YamlSection collection = top.section("collection", false);
        Duration grace = Duration.ofSeconds(collection.number("graceSeconds", 0, MAX_GRACE_SECONDS, 86_400));
        Duration every = Duration.ofSeconds(collection.number("everySeconds", 1, 7 * 86_400, 21_600));
        Duration undelete = Duration.ofSeconds(collection.number("undeleteSeconds", 0, MAX_GRACE_SECONDS, 7 * 86_400));
        Duration sessionIdle = Duration.ofSeconds(collection.number("sessionSeconds", 5, 86_400, 1_800));
        collection.reportUnknownKeys();
        YamlSection certificates = top.section("certificates", false);
        Duration life = Duration.ofSeconds(certificates.number("agentSeconds", 3, 400 * 86_400, 90 * 86_400));
        Duration checkInterval = Duration.ofSeconds(certificates.number("everySeconds", 1, 86_400, 3_600));
        certificates.reportUnknownKeys();
        top.reportUnknownKeys();

        if (!problems.isEmpty()
                || node.isEmpty()
                || site.isEmpty()
                || mbr.isEmpty()
                || identity.isEmpty()
                || data.isEmpty()
                || listen.isEmpty()) {
            throw toException();
        }
        return new NodeConfig(
                file,
                node.get(),
                site.get(),
                roles,
                mbr.get(),
                identity.get(),
                storageIdentity,
                rehearsalIdentity,
                issuer,
                data.get(),
                seed,
                listen.get(),
                devices,
                streams == 0 ? OptionalInt.empty() : OptionalInt.of(streams),
                catalog,
                raft,
                new NodeConfig.Replication(degrade, stable),
                new NodeConfig.Collection(grace, every, undelete, sessionIdle),
                new NodeConfig.Certificates(life, checkInterval));
    }

    private ConfigException toException() {
        List<Problem> all = new ArrayList<>(problems);
        all.sort(Comparator.comparingInt(Problem::line));
        return new ConfigException(String.valueOf(file.getFileName()), all);
    }

    private static Optional<Site> siteOf(String word) {
        try {
            return Optional.of(Site.ofWord(Letters.lower(word)));
        } catch (FormatException e) {
            return Optional.empty();
        }
    }

    private static boolean isHost(String text) {
        try {
            var _ = Endpoint.ofHost(text);
        } catch (FormatException e) {
            return false;
        }
        return HOST.matcher(text).matches() && !text.equals("0.0.0.0") && !text.equals("::");
    }

    private Optional<Path> readPath(YamlSection section, String key, boolean required, String expected) {
        return section.value(key, required, expected, text -> {
            try {
                return Optional.of(file.resolveSibling(text).normalize());
            } catch (InvalidPathException e) {
                return Optional.empty();
            }
        });
    }

    private Optional<Path> readIdentityFolder(YamlSection section, String key, boolean required) {
        Optional<Path> dir = readPath(section, key, required, "a folder with ca.pem, cert.pem and key.pem");
        dir.ifPresent(d -> {
            for (String name : List.of("ca.pem", "cert.pem", "key.pem")) {
                checkFileExists(section, key, d.resolve(name));
            }
        });
        return dir;
    }

    private static void checkFileExists(YamlSection section, String key, Path file) {
        if (!Files.isRegularFile(file)) {
            section.addProblem(
                    key, UnreadableFileExplainer.explainUnreadable(file).orElse("no such file: " + file));
        }
    }

    private static Optional<NodeConfig.Listen> readListen(YamlSection section, boolean catalogServer, boolean storage) {
        Optional<String> host = section.value(
                "host",
                true,
                "one IP address or host name that this node binds and is reached at",
                t -> isHost(t) ? Optional.of(t) : Optional.empty());
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("rest", section.number("rest", 1, 65535, 8443));
        ports.put("raft", section.number("raft", 1, 65535, 9871));
        ports.put("site", section.number("site", 1, 65535, 9872));
        int catalog = section.number("catalog", 1, 65535, 9873);
        int store = section.number("storage", 1, 65535, NodeConfig.DEFAULT_STORAGE_PORT);
        if (catalogServer) {
            ports.put("catalog", catalog);
        }
        if (storage) {
            ports.put("storage", store);
        }
        Map<Integer, String> taken = new LinkedHashMap<>();
        ports.forEach((key, port) -> {
            String other = taken.putIfAbsent(port, key);
            if (other != null) {
                section.addProblem(key, port + " is already the port of " + other + "; expected another");
            }
        });
        section.reportUnknownKeys();
        return host.map(h -> new NodeConfig.Listen(
                h,
                ports.getOrDefault("rest", 0),
                ports.getOrDefault("raft", 0),
                ports.getOrDefault("site", 0),
                catalogServer ? OptionalInt.of(catalog) : OptionalInt.empty(),
                storage ? OptionalInt.of(store) : OptionalInt.empty()));
    }

    private Optional<NodeConfig.Catalog> readCatalog(YamlSection top, boolean catalogServer) {
        if (!catalogServer && top.has("catalog")) {
            top.addProblem("catalog", "needs the role catalog-server");
        }
        YamlSection section = top.section("catalog", catalogServer);
        if (!catalogServer || !top.has("catalog")) {
            return Optional.empty();
        }
        Optional<String> name = section.text("name", true, "the name of a catalog resource");
        String database = section.value(
                        "database",
                        false,
                        "sqlite or mariadb",
                        t -> Optional.of(t).filter(Set.of("sqlite", "mariadb")::contains))
                .orElse("sqlite");
        boolean maria = database.equals("mariadb");
        Optional<String> url = section.value(
                "url",
                maria,
                "jdbc:mariadb://HOST:PORT/DATABASE",
                t -> t.startsWith("jdbc:mariadb://") ? Optional.of(t) : Optional.empty());
        Optional<String> user = section.text("user", maria, "the database's user");
        Optional<Path> password = readPath(section, "passwordFile", maria, "a file whose first line is the password");
        password.ifPresent(p -> checkFileExists(section, "passwordFile", p));
        if (!maria) {
            for (String key : List.of("url", "user", "passwordFile")) {
                if (section.has(key)) {
                    section.addProblem(key, "needs database: mariadb");
                }
            }
        }
        section.reportUnknownKeys();
        Optional<NodeConfig.MariaDb> mariaDb =
                url.flatMap(u -> user.flatMap(w -> password.map(p -> new NodeConfig.MariaDb(u, w, p))));
        return name.map(n -> new NodeConfig.Catalog(n, maria ? mariaDb : Optional.empty()));
    }

    private static NodeConfig.Raft readRaft(YamlSection section) {
        int min = section.number("electionMinMillis", 50, 60_000, 500);
        int max = section.number("electionMaxMillis", 100, 120_000, Math.max(1000, 2 * min));
        if (max <= min) {
            section.addProblem(
                    "electionMaxMillis",
                    "%s is not larger than electionMinMillis %s; expected about twice".formatted(max, min));
        }
        section.reportUnknownKeys();
        return new NodeConfig.Raft(Duration.ofMillis(min), Duration.ofMillis(max));
    }
}
