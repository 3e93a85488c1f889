package io.holdfast.agent.packages;

import io.holdfast.agent.method.Parameters;
import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Release;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The manifest of a package, stored in {@link #FILE_NAME}. Pure.
 *
 * @param name the method's name in sources and identifiers; {@value #AGENT_PACKAGE} for the agent itself
 * @param vendor the vendor whose key signs the package
 * @param platforms such as {@code linux-x64}
 * @param backup the parameters that a backup accepts
 * @param restore the parameters that a restore accepts
 */
public record PackageManifest(
        String name,
        Release version,
        String vendor,
        String description,
        List<String> platforms,
        Parameters backup,
        Parameters restore,
        Code code) {
    public static final String FILE_NAME = "method.json";

    /** The name of the package that is a whole agent. */
    public static final String AGENT_PACKAGE = "agent";

    /** The name of the only package that runs inside the agent's process. */
    private static final String FILES_PACKAGE = "files";

    /** As the first word of a command, selects the agent's own Java runtime. */
    public static final String JAVA_COMMAND = "java";

    static final int MAX_BYTES = 32 << 10;
    private static final Pattern NAME_PATTERN = Pattern.compile("[a-z][a-z0-9-]{0,31}");
    private static final Set<String> COMMON_KEYS = Set.of("name", "version", "vendor", "description", "platforms");

    /** The kind of code that a package contains, and how to run it. */
    public sealed interface Code {}

    /**
     * Sandboxed code: a program that implements the stream contract, or a {@code Streaming} class.
     *
     * @param command a file of the package or {@code java}, followed by its first arguments
     * @param className a class in the package's jars; empty for a program
     * @param stream the stream's file name in the backup
     * @param tree whether the program lists and reads individual files instead of writing one stream
     */
    public record Confined(
            List<String> command, String className, String stream, Access touches, Limits limits, boolean tree)
            implements Code {}

    /**
     * The class of the package {@code files}. It reads and writes any file as root, so no sandbox could keep the agent's
     * keys from it: it runs inside the agent.
     *
     * @param agent the release whose classes it was compiled against
     */
    public record PartOfAgent(String className, Release agent) implements Code {}

    /** A complete agent, which replaces the running one. */
    public record WholeAgent(List<String> command) implements Code {}

    /**
     * What a program may touch, beyond its own files and the system's programs.
     *
     * @param location whether the job's location is a path, which a backup may read and a restore may write
     * @param owners whether a restore may set modes and owners
     * @param network whether it may open sockets
     * @param read absolute paths
     * @param write absolute paths
     */
    public record Access(boolean location, boolean owners, boolean network, List<String> read, List<String> write) {}

    /**
     * A program's resource limits.
     *
     * @param memoryBytes per process
     * @param files open files per process
     * @param time per job
     */
    public record Limits(long memoryBytes, int files, Duration time) {}

    /** The platform of this process, as manifests name it. */
    public static String platform() {
        String processor = System.getProperty("os.arch", "");
        return System.getProperty("os.name", "").transform(Letters::lower).replace(" ", "")
                + "-"
                + Map.of("amd64", "x64", "aarch64", "arm64").getOrDefault(processor, processor);
    }

    /**
     * Parses a manifest.
     *
     * @throws FormatException naming the invalid key
     */
    public static PackageManifest parse(String text) {
        JsonView json = Json.parse(text, MAX_BYTES).view();
        String name = parseName(json.get("name"));
        List<String> platforms =
                json.list("platforms").stream().map(PackageManifest::parseName).toList();
        if (platforms.isEmpty() || platforms.size() > 10) {
            throw json.get("platforms").refuse("1 to 10 platforms, as in linux-x64");
        }
        JsonView parameters = optionalObject(json, "parameters", "backup", "restore");
        return new PackageManifest(
                name,
                parseVersion(json.get("version")),
                parseName(json.get("vendor")),
                LogSanitizer.of(
                        json.optional("description").map(JsonView::string).orElse(""), 200),
                platforms,
                parameters(parameters, "backup"),
                parameters(parameters, "restore"),
                parseCode(name, json));
    }

    private static Code parseCode(String name, JsonView json) {
        if (name.equals(AGENT_PACKAGE)) {
            requireOnly(json, "program");
            return new WholeAgent(command(json.get("program")));
        }
        boolean isClass = json.has("class");
        String className = isClass ? requireMatch(json.get("class"), "[\\w.$]{1,200}", "the name of a class") : "";
        if (isClass && name.equals(FILES_PACKAGE)) {
            requireOnly(json, "class", "agent");
            return new PartOfAgent(className, parseVersion(json.get("agent")));
        }
        requireOnly(
                json,
                isClass ? "class" : "program",
                isClass || !booleanOrFalse(json, "tree") ? "stream" : "tree",
                "parameters",
                "touches",
                "limits");
        JsonView touches = optionalObject(json, "touches", "location", "owners", "network", "read", "write");
        return new Confined(
                isClass ? List.of(JAVA_COMMAND) : command(json.get("program")),
                className,
                json.optional("stream")
                        .map(s -> requireMatch(s, "\\w[\\w.-]{0,63}", "a file's name"))
                        .orElse("stream"),
                new Access(
                        booleanOrFalse(touches, "location"),
                        booleanOrFalse(touches, "owners"),
                        booleanOrFalse(touches, "network"),
                        paths(touches, "read"),
                        paths(touches, "write")),
                parseLimits(optionalObject(json, "limits", "memoryMiB", "files", "time")),
                booleanOrFalse(json, "tree"));
    }

    private static Limits parseLimits(JsonView limits) {
        String limit = limits.optional("time").map(JsonView::string).orElse("24h");
        Duration time = TimeSpan.parse(limit);
        if (!TimeSpan.isStoredForm(limit)) {
            // A manifest is signed, so it cannot be rewritten for older agents.
            throw limits.get("time").refuse(TimeSpan.of(time) + ", which older agents can read too");
        }
        if (!time.isPositive() || time.compareTo(Duration.ofDays(30)) > 0) {
            throw limits.get("time").refuse("a time of at most 30d");
        }
        return new Limits(
                (long) intOrDefault(limits, "memoryMiB", 128, 1024) << 20,
                intOrDefault(limits, "files", 64, 1024),
                time);
    }

    private static int intOrDefault(JsonView json, String key, int min, int defaultValue) {
        int number = json.optional(key).map(JsonView::intValue).orElse(defaultValue);
        if (number < min) {
            throw json.get(key).refuse("at least " + min);
        }
        return number;
    }

    private static void requireOnly(JsonView json, String... more) {
        json.requireOnly(Stream.concat(COMMON_KEYS.stream(), Stream.of(more)).toList());
    }

    /** Returns a nested object, or an empty one if it is absent. Rejects unknown keys. */
    private static JsonView optionalObject(JsonView json, String key, String... keys) {
        JsonView object = json.optional(key).orElse(new JsonView(Json.object().build(), key));
        object.requireOnly(List.of(keys));
        return object;
    }

    private static boolean booleanOrFalse(JsonView json, String key) {
        return json.optional(key).map(JsonView::bool).orElse(false);
    }

    private static Stream<JsonView> optionalList(JsonView json, String key) {
        return json.optional(key).stream().flatMap(list -> list.list().stream());
    }

    private static List<String> paths(JsonView json, String key) {
        return optionalList(json, key)
                .map(path -> requireMatch(path, "/[ -~]{0,1000}", "an absolute path in ASCII"))
                .toList();
    }

    private static Parameters parameters(JsonView json, String key) {
        List<String> all = optionalList(json, key)
                .map(p -> requireMatch(p, NAME_PATTERN + ":?", "a word, or one that ends in ':'"))
                .toList();
        return new Parameters(
                all.stream().filter(p -> !p.endsWith(":")).toList(),
                all.stream()
                        .filter(p -> p.endsWith(":"))
                        .map(p -> p.replace(":", ""))
                        .toList());
    }

    private static List<String> command(JsonView words) {
        List<String> command = words.list().stream()
                .map(w -> requireMatch(w, "[ -~]{1,1000}", "ASCII"))
                .toList();
        if (command.isEmpty() || !PackageFile.isValidPath(command.getFirst())) {
            throw words.refuse("a file of the package, or java; then its arguments");
        }
        return command;
    }

    static String requireMatch(JsonView json, String pattern, String expected) {
        if (!json.string().matches(pattern)) {
            throw json.refuse(expected);
        }
        return json.string();
    }

    /**
     * Parses the name of a method, vendor or platform.
     *
     * @throws FormatException if it is invalid
     */
    public static String parseName(JsonView json) {
        return requireMatch(json, NAME_PATTERN.pattern(), "a name: up to 32 lower-case letters, digits and '-'");
    }

    /** @throws FormatException if the value is not a version */
    public static Release parseVersion(JsonView json) {
        return Release.parse(json.string()).orElseThrow(() -> json.refuse("a version, as in 1.0 or 1.0.2"));
    }

    /** Describes what the package may access, for display. */
    public String describeAccess() {
        return switch (code) {
            case WholeAgent _ -> "everything: it is the agent";
            case PartOfAgent _ -> "everything: it is a part of the agent";
            case Confined(var _, var _, var _, Access touches, var _, var _) -> {
                StringJoiner all = new StringJoiner("; ").setEmptyValue("nothing but its stream");
                if (touches.location()) {
                    all.add("the job's location");
                }
                touches.read().forEach(path -> all.add("reads " + path));
                touches.write().forEach(path -> all.add("writes " + path));
                if (touches.owners()) {
                    all.add("modes and owners, in a restore");
                }
                if (touches.network()) {
                    all.add("the network and local sockets");
                }
                yield all.toString();
            }
        };
    }

    /** Returns the name and version, such as {@code tar 1.0}. */
    public String title() {
        return name + " " + version;
    }
}
