package io.holdfast.common.config;

import io.holdfast.standard.DurationParser;
import io.holdfast.standard.FormatException;
import java.io.StringReader;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * One mapping of a YAML document, read key by key. Errors are collected with their line numbers and parsing continues, so one pass
 * finds all problems.
 */
public final class YamlSection {
    /** The most keys, values or lines of a file. Each takes some hundred bytes of the command's heap. */
    public static final int MAX_VALUES = 500_000;

    /** Enough for several in each entry of a large fleet. An alias shares its node, and copies nothing. */
    private static final int MAX_ALIASES = 100_000;

    private final String keyPrefix;
    private final int line;
    private final Map<String, Node> values = new LinkedHashMap<>();
    private final Map<String, Integer> linesByKey = new LinkedHashMap<>();
    private final Set<String> knownKeys = new TreeSet<>();
    private final List<ConfigException.Problem> problems;

    /**
     * Reads a mapping.
     *
     * @param keyPrefix dotted prefix with its dot, or empty
     * @param line where a missing key is reported
     * @param mapping null for an absent one
     */
    public YamlSection(
            String keyPrefix, int line, @Nullable MappingNode mapping, List<ConfigException.Problem> problems) {
        this.keyPrefix = keyPrefix;
        this.line = line;
        this.problems = problems;
        if (mapping == null) {
            return;
        }
        // Depth first, so that a mapping's own keys win, and then those that it merges first.
        Deque<MappingNode> pending = new ArrayDeque<>(List.of(mapping));
        Set<MappingNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        while (!pending.isEmpty()) {
            MappingNode next = pending.pop();
            if (seen.add(next)) {
                addKeys(next).reversed().forEach(pending::push);
            }
        }
    }

    /** Adds the keys that are still absent, and returns the mappings that the merge key {@code <<} names. */
    private List<MappingNode> addKeys(MappingNode mapping) {
        List<MappingNode> merged = new ArrayList<>();
        Map<String, Integer> ownLines = new HashMap<>();
        for (NodeTuple tuple : mapping.getValue()) {
            if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
                addProblem(lineOf(tuple.getKeyNode()), "a key must be a word");
                continue;
            }
            String name = key.getValue();
            Node value = tuple.getValueNode();
            Integer first = ownLines.putIfAbsent(name, lineOf(key));
            if (first != null) {
                addProblem(lineOf(key), keyPrefix + name + ": appears twice; first in line " + first);
            } else if (key.getTag().equals(Tag.MERGE)) {
                for (Node item : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
                    if (item instanceof MappingNode section) {
                        merged.add(section);
                    } else {
                        addProblem(
                                lineOf(key),
                                keyPrefix
                                        + "<<: is a "
                                        + kind(item)
                                        + "; expected the alias of a section, as in *defaults");
                    }
                }
            } else if (values.putIfAbsent(name, value) == null) {
                linesByKey.put(name, lineOf(key));
            }
        }
        return merged;
    }

    /**
     * Parses a document's root mapping. Only composes YAML nodes; never instantiates objects from them.
     *
     * @param file the name to use in errors
     * @param expected describes the expected keys, for a document that has none
     * @param problems collects all further problems, which the caller must throw
     * @throws ConfigException if the text is not YAML, or not a mapping
     */
    public static YamlSection read(String file, String text, String expected, List<ConfigException.Problem> problems)
            throws ConfigException {
        LoaderOptions options = new LoaderOptions();
        options.setCodePointLimit(Math.max(1, text.length()));
        options.setNestingDepthLimit(10);
        options.setMaxAliasesForCollections(MAX_ALIASES);
        Node root;
        try {
            checkEvents(file, new Yaml(options).parse(new StringReader(text)), problems);
            root = new Yaml(options).compose(new StringReader(text));
        } catch (MarkedYAMLException e) {
            int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
            String context = e.getContext() == null ? "" : " (" + e.getContext() + ")";
            throw new ConfigException(file, line, "is not YAML: " + e.getProblem() + context);
        } catch (YAMLException e) {
            throw new ConfigException(file, 1, "is not YAML: " + e.getMessage());
        }
        if (!(root instanceof MappingNode mapping)) {
            throw new ConfigException(file, 1, "expected " + expected);
        }
        return new YamlSection("", 1, mapping, problems);
    }

    /**
     * Refuses a document whose nodes would fill the heap, before they are made. Also refuses tags: YAML drops a leading
     * {@code !}, which would turn an exclude pattern into its opposite.
     */
    private static void checkEvents(String file, Iterable<Event> events, List<ConfigException.Problem> problems)
            throws ConfigException {
        int nodes = 0;
        for (Event event : events) {
            if (event instanceof NodeEvent && ++nodes > MAX_VALUES) {
                throw new ConfigException(
                        file,
                        event.getStartMark().getLine() + 1,
                        "the file has more than " + MAX_VALUES + " keys and values; split it");
            }
            if (event instanceof ScalarEvent scalar
                    && scalar.getTag() != null
                    && scalar.getTag().startsWith("!")) {
                problems.add(new ConfigException.Problem(
                        scalar.getStartMark().getLine() + 1,
                        "YAML would drop '%s' as a tag. Put what begins with ! in quotes, as in '!keep.log'"
                                .formatted(scalar.getTag())));
            }
        }
    }

    /** Reports unquoted values of several lines. They may be list items that lack their dashes, which YAML joins into one. */
    public void refuseJoinedLines(String key) {
        Node node = values.get(key);
        if (node == null) {
            return;
        }
        List<Node> items = node instanceof SequenceNode list ? list.getValue() : List.of(node);
        for (Node item : items) {
            if (item instanceof ScalarNode scalar
                    && scalar.isPlain()
                    && scalar.getEndMark().getLine() >= lineOf(item)) {
                addProblem(
                        lineOf(item),
                        "%s%s: YAML would join these lines into the one value '%s'. Begin each item with '- ', at the same indentation; put one long value in quotes"
                                .formatted(keyPrefix, key, scalar.getValue()));
            }
        }
    }

    /** Returns the keys in document order. */
    public List<String> keys() {
        return List.copyOf(values.keySet());
    }

    /** Whether the key is present with an empty value. */
    public boolean isBlank(String key) {
        return values.get(key) instanceof ScalarNode scalar && scalar.getValue().isBlank();
    }

    /** Ignores a key, so that it is not reported as unknown. */
    public void skip(String key) {
        knownKeys.add(key);
    }

    /** Whether the key's value is a list. */
    public boolean isList(String key) {
        return values.get(key) instanceof SequenceNode;
    }

    /** Whether the key's value is a nested mapping. */
    public boolean isSection(String key) {
        return values.get(key) instanceof MappingNode;
    }

    public static int lineOf(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    private void addProblem(int where, String message) {
        problems.add(new ConfigException.Problem(where, message));
    }

    /** Records a problem at the line of a key. */
    public void addProblem(String key, String message) {
        addProblem(lineOf(key), keyPrefix + key + ": " + message);
    }

    /** The line of a key, or of the section when it is absent. */
    public int lineOf(String key) {
        return linesByKey.getOrDefault(key, line);
    }

    public boolean has(String key) {
        knownKeys.add(key);
        return values.containsKey(key);
    }

    /** Returns a key's scalar value, or empty. Records a problem if it is blank, not a scalar, or required but missing. */
    public Optional<String> text(String key, boolean required, String expected) {
        knownKeys.add(key);
        Node node = values.get(key);
        if (node == null) {
            if (required) {
                addProblem(key, "is missing; expected " + expected);
            }
            return Optional.empty();
        }
        if (!(node instanceof ScalarNode scalar)) {
            addProblem(key, "is a " + kind(node) + "; expected " + expected);
            return Optional.empty();
        }
        if (scalar.getValue().isBlank()) {
            addProblem(key, "is empty; expected " + expected);
            return Optional.empty();
        }
        return Optional.of(scalar.getValue());
    }

    /** Parses a key's value with {@code reader}. If that returns empty, records a problem naming the expected form. */
    public <T> Optional<T> value(String key, boolean required, String expected, Function<String, Optional<T>> reader) {
        Optional<String> text = text(key, required, expected);
        if (text.isEmpty()) {
            return Optional.empty();
        }
        Optional<T> value = reader.apply(text.get());
        if (value.isEmpty()) {
            addProblem(key, "'" + text.get() + "' is not valid; expected " + expected);
        }
        return value;
    }

    /** A whole number in a range, or a default when the key is absent. A key in seconds also takes a duration. */
    public int number(String key, int min, int max, int defaultValue) {
        return value(key, false, "a whole number from " + min + " to " + max, text -> {
                    try {
                        long number = key.endsWith("Seconds")
                                ? DurationParser.parseIn(ChronoUnit.SECONDS, text)
                                : Long.parseLong(text);
                        return number < min || number > max ? Optional.empty() : Optional.of((int) number);
                    } catch (NumberFormatException | FormatException e) {
                        return Optional.empty();
                    }
                })
                .orElse(defaultValue);
    }

    /** Returns a list of strings. Each invalid item is reported at its own line. */
    public List<String> list(String key, boolean required, String expected, Function<String, Boolean> isValid) {
        knownKeys.add(key);
        Node node = values.get(key);
        List<String> list = new ArrayList<>();
        if (node == null) {
            if (required) {
                addProblem(key, "is missing; expected " + expected);
            }
            return list;
        }
        if (!(node instanceof SequenceNode sequence)) {
            addProblem(key, "is a " + kind(node) + "; expected " + expected);
            return list;
        }
        if (required && sequence.getValue().isEmpty()) {
            addProblem(key, "is empty; expected " + expected);
        }
        int index = 0;
        for (Node item : sequence.getValue()) {
            String name = keyPrefix + key + "[" + index++ + "]";
            if (!(item instanceof ScalarNode scalar)) {
                addProblem(lineOf(item), name + ": is a " + kind(item) + "; expected " + expected);
            } else if (!isValid.apply(scalar.getValue())) {
                addProblem(lineOf(item), name + ": '" + scalar.getValue() + "' is not valid; expected " + expected);
            } else if (list.contains(scalar.getValue())) {
                addProblem(lineOf(item), name + ": '" + scalar.getValue() + "' appears twice");
            } else {
                list.add(scalar.getValue());
            }
        }
        return list;
    }

    /** A section below this one; an empty one when it is absent (reported when required). */
    public YamlSection section(String key, boolean required) {
        knownKeys.add(key);
        Node node = values.get(key);
        if (node instanceof MappingNode mapping) {
            return new YamlSection(keyPrefix + key + ".", lineOf(key), mapping, problems);
        }
        if (node != null) {
            addProblem(key, "is a " + kind(node) + "; expected keys and values below it");
        } else if (required) {
            addProblem(key, "is missing; expected keys and values below it");
        }
        return new YamlSection(keyPrefix + key + ".", lineOf(key), null, problems);
    }

    /** Reports every key that has not been read. Call this last. */
    public void reportUnknownKeys() {
        for (String key : values.keySet()) {
            if (!knownKeys.contains(key)) {
                addProblem(key, "is an unknown key; expected one of " + String.join(", ", knownKeys));
            }
        }
    }

    /** Returns the sections of a required list. */
    public List<YamlSection> sections(String key) {
        knownKeys.add(key);
        List<YamlSection> sections = new ArrayList<>();
        if (!(values.get(key) instanceof SequenceNode sequence)
                || sequence.getValue().isEmpty()) {
            addProblem(key, "must be a list, each of whose items begins with '- ' and has keys and values");
            return sections;
        }
        int index = 0;
        for (Node item : sequence.getValue()) {
            String name = keyPrefix + key + "[" + index++ + "]";
            if (item instanceof MappingNode mapping) {
                sections.add(new YamlSection(name + ".", lineOf(item), mapping, problems));
            } else {
                addProblem(lineOf(item), name + ": is a " + kind(item) + "; expected keys and values");
            }
        }
        return sections;
    }

    private static String kind(Node node) {
        return switch (node) {
            case MappingNode m -> "section";
            case SequenceNode s -> "list";
            default -> "single value";
        };
    }
}
