package io.holdfast.standard;

import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.Identifier.Param.KeyValue;
import io.holdfast.standard.Identifier.Param.Positional;
import io.holdfast.standard.RestoreSpec.Flag;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A <em>named source</em>: something that a client backs up by a method, and that is no path of its own file system. It is
 * an identifier without the agent and the direction, so it also names where a restore writes.
 *
 * <table>
 * <caption>One source in its three forms</caption>
 * <tr><th>as people write it</th><th>in an identifier</th><th>as a folder of a piece</th></tr>
 * <tr><td>{@code postgres://orders}</td><td>{@code READ:postgres?orders}</td><td>{@code /postgres:/orders}</td></tr>
 * <tr><td>{@code sqlite:///a.db}</td><td>{@code READ:sqlite?/a.db}</td><td>{@code /sqlite:/%2Fa.db}</td></tr>
 * <tr><td>{@code files:///xyz?device:fc0}</td><td>{@code READ:device:fc0?/xyz}</td><td>{@code /files:/%2Fxyz?device:fc0}</td></tr>
 * <tr><td>{@code settings://TAG}</td><td>{@code READ:SETTINGS?TAG}</td><td>{@code /settings:/TAG}</td></tr>
 * </table>
 *
 * @param method lower case
 * @param what the identifier's location, unescaped
 * @param params those of the identifier after the method's name
 */
public record Source(String method, String what, List<Param> params) {
    /** The default method, used when an identifier names none. */
    public static final String FILES = "files";

    /** The method that reads files from a snapshot. */
    public static final String SNAP = "snap";

    /** A parameter of the files method: it reads all of {@code /} that is on local disks, besides the listed sources. */
    public static final String LOCAL_FILE_SYSTEMS = "local-file-systems";

    /** The methods that an agent has without a package. */
    public static final List<String> BUILT_IN =
            Stream.of(SourceKind.values()).map(SourceKind::method).toList();

    /** A restore target parameter that, together with {@code trusted}, accepts a dump from a client revoked since. */
    public static final String THOUGH_REVOKED = "though-revoked";

    /** The key of the parameter that lists each source of a multi-source input. */
    public static final String PARAM = "source";

    private static final String METHOD_REGEX = "[a-z][a-z0-9_.-]{0,63}";
    private static final Pattern METHOD = Pattern.compile(METHOD_REGEX);
    private static final Pattern NAMED_SOURCE_PATTERN = Pattern.compile("(" + METHOD_REGEX + ")://([^?]*)(?:\\?(.+))?");
    private static final Pattern SOURCE_FOLDER_PATTERN = Pattern.compile("/(" + METHOD_REGEX + "):/([^/]+)");
    private static final Pattern METHOD_FOLDER_PATTERN = Pattern.compile("/" + METHOD_REGEX + ":(/|$)");
    private static final String SETTINGS_METHOD = "SETTINGS";

    /** Positional parameters of the files method, which must not be mistaken for a method name. */
    private static final Set<String> FILE_FLAGS = Set.of(
            "one-file-system",
            LOCAL_FILE_SYSTEMS,
            "overwrite",
            "dry-run",
            "numeric-owners",
            "unprivileged",
            Flag.NO_UNDO.word(),
            Flag.IN_PLACE.word());

    /** The parameters that a node adds to the output of any restore. A trailing colon marks a key. */
    private static final Set<String> RESTORE_OPTIONS = Set.of(
            "from:",
            "include:",
            "without:",
            "grant:",
            Flag.IN_PLACE.word(),
            Flag.DELETE.word(),
            Flag.WARM.word(),
            Flag.GUARDED.word(),
            Flag.NO_UNDO.word(),
            "overwrite",
            "overwrite:",
            "dry-run",
            "numeric-owners");

    public Source {
        params = List.copyOf(params);
        if (!METHOD.matcher(method).matches()) {
            throw new FormatException("method", method, "a name of lower-case letters, digits, '_', '.' and '-'");
        }
        if (isLocalFiles(method, params)) {
            throw new FormatException("source", method + "://" + what, "the path alone, for the client's own files");
        }
    }

    private static boolean isLocalFiles(String method, List<Param> params) {
        return (method.equals(FILES) || method.equals(SNAP)) && params.stream().noneMatch(Source::namesOtherSystem);
    }

    private static boolean namesOtherSystem(Param param) {
        return switch (param) {
            case KeyValue(String key, String _) -> key.equals("device") || key.equals("IP");
            case Positional(String word) -> Endpoint.ofAddress(word).isPresent();
        };
    }

    /** Whether the text has the form {@code METHOD://NAME} rather than being a path. */
    public static boolean isNamed(String text) {
        return !text.startsWith("/") && text.contains("://");
    }

    /** Reads {@code METHOD://what} or {@code METHOD://what?param,param}. @throws FormatException when it is neither */
    public static Source parse(String text) {
        Matcher parts = NAMED_SOURCE_PATTERN.matcher(text);
        if (!parts.matches() || text.length() > Identifier.MAX_CHARS) {
            throw new FormatException("source", text, "an absolute path, or METHOD://NAME as postgres://orders");
        }
        Identifier.requirePrintable(text);
        return new Source(
                parts.group(1),
                Identifier.decode(text, parts.start(2), parts.end(2)),
                parts.group(3) == null ? List.of() : Identifier.parseParams(text, parts.start(3), parts.end(3)));
    }

    /**
     * Returns the named source that an identifier reads or writes; empty for the client's own files or several sources. The
     * first parameter is split at spaces, as in {@code READ:rman params}.
     *
     * @throws FormatException if the first parameter is not a valid method name
     */
    public static Optional<Source> of(Identifier identifier) {
        List<Param> params = new ArrayList<>(identifier.params());
        String method = FILES;
        if (!params.isEmpty()
                && params.getFirst() instanceof Positional(String first)
                && !first.isBlank()
                && !FILE_FLAGS.contains(first)
                && !namesOtherSystem(params.getFirst())) {
            List<String> words = Arrays.asList(first.strip().split(" +", -1));
            method = first.equals(SETTINGS_METHOD) ? "settings" : words.getFirst();
            params.removeFirst();
            params.addAll(0, words.stream().skip(1).map(Identifier::positional).toList());
        }
        if (method.equals(FILES)) {
            params.replaceAll(p -> p instanceof Positional && namesOtherSystem(p) ? new KeyValue("IP", p.value()) : p);
        }
        return isLocalFiles(method, params)
                ? Optional.empty()
                : Optional.of(new Source(method, identifier.location(), params));
    }

    /** Returns all named sources of a backup's input, omitting plain paths. */
    public static List<Source> allOf(Identifier input) {
        return of(input)
                .map(List::of)
                .orElseGet(() -> several(input).stream()
                        .filter(Source::isNamed)
                        .map(Source::parse)
                        .toList());
    }

    /** Returns the paths and named sources of a multi-source input; empty for a single source. */
    public static List<String> several(Identifier input) {
        return of(input).isPresent()
                ? List.of()
                : input.params().stream()
                        .filter(param -> param instanceof KeyValue(String key, String _) && key.equals(PARAM))
                        .map(Param::value)
                        .toList();
    }

    /** Returns the names of the agent methods that a backup's input requires. */
    public static List<String> methodsOf(Identifier input) {
        List<String> methods = new ArrayList<>();
        List<String> several = several(input);
        if (of(input).isEmpty() && (several.isEmpty() || !several.stream().allMatch(Source::isNamed))) {
            methods.add(input.has(SNAP) ? SNAP : FILES);
        }
        allOf(input).forEach(source -> methods.add(source.word()));
        return methods.stream().distinct().toList();
    }

    /** Returns the named source or path of an identifier, for display. */
    public static String place(Identifier identifier) {
        return of(identifier.method().equals("WRITE") ? where(identifier) : identifier)
                .map(Source::toString)
                .orElse(identifier.location());
    }

    /** Returns a restore's output identifier without restore options, leaving only the destination. */
    public static Identifier where(Identifier output) {
        return output.withParams(output.params().stream()
                .filter(p ->
                        !RESTORE_OPTIONS.contains(p instanceof KeyValue(String key, String _) ? key + ":" : p.value()))
                .toList());
    }

    /** The method as it appears in an identifier. */
    public String word() {
        return method.equals("settings") ? SETTINGS_METHOD : method;
    }

    /** Whether the source is a file tree on another system's disk. It must be the only source of its backup. */
    public boolean isTree() {
        return method.equals(FILES) || method.equals(SNAP);
    }

    /** The identifier by which an agent reads it ({@code READ}) or writes it ({@code WRITE}). */
    public Identifier identifier(Endpoint agent, String direction) {
        List<Param> all = new ArrayList<>(params);
        if (!method.equals(FILES) || !namesOtherSystem(params.getFirst())) {
            all.addFirst(new Positional(word()));
        }
        return new Identifier(agent, direction, all, what);
    }

    /**
     * Returns the input identifier that reads a source.
     *
     * @param fileParams the parameters for a path; ignored for a named source
     */
    public static Identifier input(Endpoint agent, String source, List<Param> fileParams) {
        return isNamed(source)
                ? parse(source).identifier(agent, "READ")
                : new Identifier(agent, "READ", fileParams, source);
    }

    /** Returns a source's path within a backup. Paths are unchanged; named sources become {@code /METHOD:/NAME}. */
    public static String path(String source) {
        if (!isNamed(source)) {
            return source;
        }
        int colon = source.indexOf("://");
        String name = source.substring(colon + 3).replace("/", "%2F");
        return "/" + source.substring(0, colon) + ":/" + (name.matches("\\.{0,2}") ? "%" + name : name);
    }

    /** Whether a path in a backup is under a {@code /METHOD:} folder rather than from the client's file system. */
    public static boolean isInFolder(String path) {
        return METHOD_FOLDER_PATTERN.matcher(path).lookingAt();
    }

    /** The inverse of {@link #path}: returns the named source stored at this path, if any. */
    public static Optional<String> at(String path) {
        Matcher folder = SOURCE_FOLDER_PATTERN.matcher(path);
        return folder.matches()
                ? Optional.of(folder.group(1)
                        + "://"
                        + folder.group(2).replaceFirst("^%(\\.{0,2})$", "$1").replace("%2F", "/"))
                : Optional.empty();
    }

    /** The canonical form; {@link #parse} reads it back to an equal value. */
    @Override
    public String toString() {
        return method
                + "://"
                + Identifier.escape(what, Identifier.LOCATION_RESERVED)
                + (params.isEmpty()
                        ? ""
                        : "?"
                                + String.join(
                                        ",",
                                        params.stream().map(Identifier::print).toList()));
    }
}
