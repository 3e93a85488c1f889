package io.holdfast.agent.config;

import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The agent's configuration file, {@code agent.json}:
 *
 * <pre>
 * {"listen": "127.0.0.1:3456", "dataDir": "data", "identityDir": "identity",
 *  "clusterId": "01980f2c-...", "workers": 2}
 * </pre>
 *
 * @param listen the one address to listen at
 * @param dataDir the agent's own folder: epoch, job outcomes, file caches; created if missing
 * @param identityDir folder with {@code ca.pem}, {@code cert.pem}, {@code key.pem} and {@code
 *     agent-key.pem}
 * @param clusterId the cluster that the certificate must belong to; empty to accept any
 * @param workers threads per job, 1 to 16; see {@link #defaultWorkers}
 * @param servers the nodes that a roaming agent dials. With any, it opens no port, and {@code listen} is only its name
 */
public record AgentConfig(
        Endpoint listen,
        Path dataDir,
        Path identityDir,
        Optional<UUID> clusterId,
        int workers,
        List<Endpoint> servers) {
    /** Where a roaming agent listens for its own tunnels. */
    public static final String LOOPBACK = "127.0.0.1";

    private static final int MAX_BYTES = 1 << 16;
    private static final int MAX_WORKERS = 16;

    /** A worker holds about 20 MB in each of two jobs. The launcher gives 64 MiB, of which the collector keeps some for itself. */
    private static final long HEAP_BYTES_PER_WORKER = 60 << 20;

    private static final Set<String> KEYS =
            Set.of("listen", "dataDir", "identityDir", "clusterId", "workers", "servers");

    public static InetSocketAddress loopback(int port) {
        return new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), port);
    }

    /** Returns the file to which a roaming agent writes its loopback port. */
    public Path portFile() {
        return dataDir.resolve("port");
    }

    /** Returns the configuration text with its {@link #servers} replaced. An empty list removes the key. */
    public static String withServers(String text, List<Endpoint> servers) {
        SortedMap<String, Json> fields = new TreeMap<>();
        Json.parse(text).view().entries().forEach((key, value) -> fields.put(key, value.value()));
        fields.remove("servers");
        if (!servers.isEmpty()) {
            fields.put(
                    "servers",
                    Json.strings(servers.stream().map(Endpoint::toString).toList()));
        }
        return new Json.Obj(fields).pretty() + "\n";
    }

    /** Reports all problems of a configuration, one per line. There is always at least one. */
    public static final class Invalid extends Exception {
        private static final long serialVersionUID = 1;
        private final List<String> problems;

        Invalid(List<String> problems) {
            super(String.join("\n", problems));
            this.problems = List.copyOf(problems);
        }

        public List<String> problems() {
            return problems;
        }
    }

    /** Returns the configuration text of a new agent, with its folders next to the file. */
    public static String initialJson(UUID cluster, Endpoint listen) {
        return Json.object()
                        .put("clusterId", cluster)
                        .put("dataDir", "data")
                        .put("identityDir", "identity")
                        .put("listen", listen.toString())
                        .build()
                        .pretty()
                + "\n";
    }

    /** Returns the default number of threads per job: one for each processor, as far as the heap allows, and at least two. */
    public static int defaultWorkers() {
        return defaultWorkers(
                Runtime.getRuntime().availableProcessors(), Runtime.getRuntime().maxMemory());
    }

    static int defaultWorkers(int processors, long heapBytes) {
        return Math.clamp(Math.min(processors, heapBytes / HEAP_BYTES_PER_WORKER), 2, MAX_WORKERS);
    }

    /**
     * Reads a configuration file. Relative paths are resolved against its folder.
     *
     * @throws Invalid listing all problems
     */
    public static AgentConfig load(Path file) throws Invalid {
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new Invalid(List.of(file + ": longer than " + MAX_BYTES + " bytes"));
            }
            String text = InputFiles.readText(file);
            Path baseDir = file.toAbsolutePath().getParent();
            return parse(text, baseDir == null ? Path.of("/") : baseDir, file.toString());
        } catch (NoSuchFileException e) {
            throw new Invalid(List.of(file + ": no such file; write one, or name another with --config"));
        } catch (AccessDeniedException e) {
            throw new Invalid(List.of(UnreadableFileExplainer.explain(e)));

        } catch (IOException e) {
            throw new Invalid(List.of(file + ": cannot be read (" + ErrorText.of(e) + ")"));
        }
    }

    /**
     * Parses a configuration.
     *
     * @param baseDir the base of relative paths
     * @param name the file name to use in messages
     * @throws Invalid listing all problems
     */
    public static AgentConfig parse(String text, Path baseDir, String name) throws Invalid {
        return new Reader(text, name).read(baseDir);
    }

    /** Parses one configuration, prefixing each problem with its position: {@code agent.json:LINE:COLUMN: ...}. */
    private static final class Reader {
        private final String text;
        private final String name;
        private final Map<String, Integer> keyOffsets = new HashMap<>();
        private final List<String> problems = new ArrayList<>();

        Reader(String text, String name) {
            this.text = text;
            this.name = name;
        }

        AgentConfig read(Path baseDir) throws Invalid {
            JsonView root;
            try {
                root = new JsonView(Json.parse(text, keyOffsets), "");
                root.entries();
            } catch (FormatException e) {
                addProblem(e.position(), "expected " + e.expected());
                throw new Invalid(problems);
            }
            Endpoint listen = required(root, "listen", v -> endpoint(v));
            Path dataDir = required(root, "dataDir", v -> path(v, baseDir));
            Path identityDir = required(root, "identityDir", v -> path(v, baseDir));
            Optional<UUID> clusterId = optional(root, "clusterId", JsonView::uuid);
            Optional<Integer> workers = optional(root, "workers", AgentConfig::threadCount);
            List<Endpoint> servers =
                    optional(root, "servers", AgentConfig::endpoints).orElse(List.of());
            for (String key : root.entries().keySet()) {
                if (!KEYS.contains(key)) {
                    addProblem(offsetOf(key), "unknown key '" + key + "'; known are " + sortedKeys());
                }
            }
            if (!problems.isEmpty() || listen == null || dataDir == null || identityDir == null) {
                throw new Invalid(problems);
            }
            return new AgentConfig(listen, dataDir, identityDir, clusterId, workers.orElse(defaultWorkers()), servers);
        }

        private <T> @Nullable T required(JsonView root, String key, Function<JsonView, T> read) {
            try {
                return read.apply(root.get(key));
            } catch (FormatException e) {
                addInvalidValue(key, e);
                return null;
            }
        }

        private <T> Optional<T> optional(JsonView root, String key, Function<JsonView, T> read) {
            try {
                return root.optional(key).map(read);
            } catch (FormatException e) {
                addInvalidValue(key, e);
                return Optional.empty();
            }
        }

        private void addInvalidValue(String key, FormatException e) {
            // An error from a JsonView names only the key; one from parsing the value has more
            // detail.
            boolean inside = !e.text().equals(key);
            addProblem(offsetOf(key), key + ": " + (inside ? e.getMessage() : "expected " + e.expected()));
        }

        /** Returns the offset of a key or, if it is missing, of the enclosing object. */
        private int offsetOf(String key) {
            return keyOffsets.getOrDefault(key, text.indexOf('{'));
        }

        private void addProblem(int position, String message) {
            String before = text.substring(0, Math.min(position, text.length()));
            long line = 1 + before.chars().filter(c -> c == '\n').count();
            int column = before.length() - before.lastIndexOf('\n');
            problems.add(name + ":" + line + ":" + column + ": " + message);
        }
    }

    private static List<String> sortedKeys() {
        return KEYS.stream().sorted().toList();
    }

    private static int threadCount(JsonView value) {
        int count = value.intValue();
        if (count < 1 || count > MAX_WORKERS) {
            throw value.refuse("1 to " + MAX_WORKERS + " threads");
        }
        return count;
    }

    private static List<Endpoint> endpoints(JsonView value) {
        return value.list().stream().map(AgentConfig::endpoint).toList();
    }

    private static Endpoint endpoint(JsonView value) {
        Endpoint endpoint = Endpoint.parse(value.string());
        if (endpoint.port().isEmpty()) {
            throw value.refuse("HOST:PORT, for example 127.0.0.1:3456");
        }
        return endpoint;
    }

    private static Path path(JsonView value, Path baseDir) {
        String text = value.string();
        if (text.isEmpty()) {
            throw value.refuse("a folder");
        }
        try {
            return baseDir.resolve(text).normalize();
        } catch (InvalidPathException e) {
            throw value.refuse("a folder (" + e.getReason() + ")");
        }
    }
}
