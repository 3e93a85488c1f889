package io.holdfast.node.resourcefile;

import io.holdfast.common.config.ConfigException;
import io.holdfast.common.config.YamlSection;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.Resource;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.comments.CommentLine;
import org.yaml.snakeyaml.comments.CommentType;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * The YAML representation of the resource DB:
 *
 * <pre>{@code
 * groups:
 *   # Accounts and their servers.
 *   sales:
 *     schedule: nightly
 *     policy: gold
 *     device: storage
 * }</pre>
 *
 * <p>A comment directly above a resource is kept with it in the cluster state, and printed again.
 *
 * @param entries in the order of the file
 */
public record ResourceYamlFile(List<Entry> entries) {
    /** Top-level keys with this prefix hold anchors, as in a Compose file. */
    static final String IGNORED_PREFIX = "x-";

    /** The most resources of a file, which the command holds several times over while it plans. */
    static final int MAX_ENTRIES = 50_000;

    private static final int MAX_LINE_CHARS = 16 << 10;
    private static final int MAX_COMMENT_CHARS = 2000;
    private static final Pattern JOINED_PATHS_PATTERN = Pattern.compile("[ ,;]/");

    public ResourceYamlFile {
        entries = List.copyOf(entries);
    }

    /**
     * A resource in a file.
     *
     * @param kind its type
     * @param name unique among its type
     * @param values its fields, by their keys
     * @param comment the lines above it
     * @param line its line number, 1-based
     */
    public record Entry(EditableResourceType kind, String name, Map<String, String> values, String comment, int line) {
        public Entry {
            values = java.util.Collections.unmodifiableMap(new LinkedHashMap<>(values));
        }
    }

    /**
     * Reads a file.
     *
     * @param name of the file, for errors
     * @throws ConfigException with every problem that it has, each with its line
     */
    public static ResourceYamlFile parse(String name, String text) throws ConfigException {
        List<String> lines = text.lines().limit(YamlSection.MAX_VALUES + 1).toList();
        if (lines.size() > YamlSection.MAX_VALUES) {
            throw new ConfigException(
                    name, lines.size(), "the file has more than " + YamlSection.MAX_VALUES + " lines; split it");
        }
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).length() > MAX_LINE_CHARS) {
                throw new ConfigException(name, i + 1, "is longer than " + MAX_LINE_CHARS + " characters");
            }
        }
        List<ConfigException.Problem> problems = new ArrayList<>();
        YamlSection top = YamlSection.read(
                name,
                text,
                "sections: "
                        + Arrays.stream(EditableResourceType.values())
                                .map(EditableResourceType::section)
                                .collect(Collectors.joining(", ")),
                problems);
        List<Entry> entries = new ArrayList<>();
        for (EditableResourceType kind : EditableResourceType.values()) {
            if (!top.keys().contains(kind.section()) || skipIfEmpty(top, kind.section())) {
                continue;
            }
            YamlSection section = top.section(kind.section(), false);
            if (entries.size() + section.keys().size() > MAX_ENTRIES) {
                throw new ConfigException(
                        name,
                        top.lineOf(kind.section()),
                        "the file has more than " + MAX_ENTRIES + " resources; split it");
            }
            for (String key : section.keys()) {
                entries.add(parseEntry(kind, section, key, commentAbove(lines, section.lineOf(key))));
            }
        }
        top.keys().stream().filter(key -> key.startsWith(IGNORED_PREFIX)).forEach(top::skip);
        top.reportUnknownKeys();
        if (!problems.isEmpty()) {
            throw new ConfigException(name, sortedByLine(problems));
        }
        return new ResourceYamlFile(entries);
    }

    /**
     * Returns the file with the {@link ClientDefaults}. An existing client keeps its owner, so that the result does not depend on
     * who applies the file, and the dedup domain that it got for that owner.
     *
     * @param operator the owner of new clients
     */
    public ResourceYamlFile withClientDefaults(List<ResourceView> current, String operator) {
        Map<String, ClientResource> known = new HashMap<>();
        current.stream()
                .filter(view -> view.type().equals(Resource.Type.CLIENT.word()))
                .forEach(client -> known.put(client.name(), ClientResource.of(client.toResource())));
        List<Entry> filled = new ArrayList<>();
        for (Entry entry : entries) {
            Map<String, String> values = entry.values();
            if (entry.kind() == EditableResourceType.CLIENT) {
                ClientResource old = known.get(entry.name());
                values = ClientDefaults.addTo(values, entry.name(), old == null ? operator : old.owner());
                if (old != null
                        && old.domainKey().equals(ClientDefaults.keyOfOwner(values.getOrDefault("owner", "")))) {
                    values.putIfAbsent("domainKey", old.domainKey());
                }
            }
            filled.add(new Entry(entry.kind(), entry.name(), values, entry.comment(), entry.line()));
        }
        return new ResourceYamlFile(filled);
    }

    /** Warnings about values that are valid but probably not meant: several sources written as one. */
    public List<String> warnings(String file) {
        List<String> warnings = new ArrayList<>();
        for (Entry entry : entries) {
            for (String source :
                    entry.values().getOrDefault("source", "").lines().toList()) {
                if (JOINED_PATHS_PATTERN.matcher(source).find()) {
                    warnings.add(
                            "%s:%s: source '%s' is read as one path. For several, use a list in YAML, or ';' between them in CSV."
                                    .formatted(file, entry.line(), source));
                }
            }
        }
        return warnings;
    }

    /** Returns the comment lines directly above a line, without their {@code #}. */
    private static String commentAbove(List<String> lines, int line) {
        int end = Math.min(line - 1, lines.size()); // YAML recognizes more line breaks than String.lines()
        int first = end;
        while (first > 0 && lines.get(first - 1).strip().startsWith("#")) {
            first--;
        }
        return lines.subList(first, end).stream()
                .map(l -> l.strip().replaceFirst("^# ?", ""))
                .collect(Collectors.joining("\n"));
    }

    static List<ConfigException.Problem> sortedByLine(List<ConfigException.Problem> problems) {
        return problems.stream()
                .sorted(Comparator.comparingInt(ConfigException.Problem::line))
                .toList();
    }

    /** Skips a key that has nothing below it, such as a bare {@code clients:}, and returns whether it did. */
    private static boolean skipIfEmpty(YamlSection top, String key) {
        if (!top.isSection(key) && top.isBlank(key)) {
            top.skip(key);
            return true;
        }
        return false;
    }

    private static Entry parseEntry(EditableResourceType kind, YamlSection section, String key, String comment) {
        YamlSection body = section.section(key, false);
        Map<String, String> values = new LinkedHashMap<>();
        for (ResourceField field : kind.fields()) {
            if (field.key().equals(PlanResource.STEPS_KEY)) {
                values.put(field.key(), PlanStepsYaml.parse(body));
                continue;
            }
            if (field.isList()) {
                body.refuseJoinedLines(field.key());
            }
            if (field.isList() && body.isList(field.key())) {
                values.put(
                        field.key(),
                        String.join("\n", body.list(field.key(), false, "a list of texts", v -> !v.isBlank())));
            } else if (!body.isBlank(field.key())) {
                body.text(field.key(), ClientDefaults.isRequired(kind, field), field.label())
                        .ifPresent(value -> values.put(field.key(), value));
            } else {
                body.skip(field.key());
            }
        }
        if (kind == EditableResourceType.CLIENT
                && !ClientDefaults.addTo(values, key, "").containsKey("source")) {
            body.addProblem("source", "is missing; expected PATH..., or 'system: true'");
        }
        if (body.keys().contains("region")) {
            body.text("region", false, "a region or department").ifPresent(value -> values.put("region", value));
        }
        if (body.keys().contains("notes")) {
            YamlSection notes = body.section("notes", false);
            for (String note : notes.keys()) {
                notes.text(note, false, "a text")
                        .ifPresent(value -> values.put(EditableResourceType.NOTE_PREFIX + note, value));
            }
        }
        body.reportUnknownKeys();
        if (comment.length() > MAX_COMMENT_CHARS) {
            section.addProblem(key, "has a comment of more than " + MAX_COMMENT_CHARS + " characters");
        }
        return new Entry(kind, key, values, comment, section.lineOf(key));
    }

    /**
     * Formats the user-editable resources as YAML.
     *
     * @param header comment lines for the top of the file
     */
    public static String print(List<Resource> resources, List<String> header) {
        List<NodeTuple> sections = new ArrayList<>();
        for (EditableResourceType kind : EditableResourceType.values()) {
            List<NodeTuple> body = resources.stream()
                    .filter(r -> r.type() == kind.type())
                    .sorted(Comparator.comparing(Resource::name))
                    .map(r -> resourceNode(kind, r))
                    .toList();
            if (!body.isEmpty()) {
                ScalarNode key = scalar(kind.section(), false);
                List<CommentLine> above = new ArrayList<>();
                if (sections.isEmpty()) {
                    header.forEach(line -> above.add(comment(line)));
                }
                above.add(new CommentLine(null, null, "", CommentType.BLANK_LINE));
                key.setBlockComments(above);
                sections.add(new NodeTuple(key, mapping(body)));
            }
        }
        DumperOptions options = new DumperOptions();
        options.setProcessComments(true);
        options.setDefaultFlowStyle(FlowStyle.BLOCK);
        options.setSplitLines(false);
        options.setAllowUnicode(true);
        StringWriter text = new StringWriter();
        new Yaml(options).serialize(mapping(sections), text);
        return text.toString();
    }

    private static NodeTuple resourceNode(EditableResourceType kind, Resource resource) {
        ScalarNode key = scalar(resource.name(), false);
        String comment = resource.optional().getOrDefault(EditableResourceType.COMMENT_KEY, "");
        if (!comment.isEmpty()) {
            key.setBlockComments(comment.lines().map(ResourceYamlFile::comment).toList());
        }
        List<NodeTuple> fields = new ArrayList<>();
        List<NodeTuple> notes = new ArrayList<>();
        kind.fieldValues(resource).forEach((fieldKey, value) -> {
            if (fieldKey.startsWith(EditableResourceType.NOTE_PREFIX)) {
                String note = fieldKey.substring(EditableResourceType.NOTE_PREFIX.length());
                notes.add(new NodeTuple(scalar(note, false), scalar(value, false)));
            } else {
                fields.add(new NodeTuple(scalar(fieldKey, false), valueNode(kind, fieldKey, value)));
            }
        });
        if (!notes.isEmpty()) {
            fields.add(new NodeTuple(scalar("notes", false), mapping(notes)));
        }
        return new NodeTuple(key, mapping(fields));
    }

    private static Node valueNode(EditableResourceType kind, String fieldKey, String value) {
        if (fieldKey.equals(PlanResource.STEPS_KEY)) {
            return PlanStepsYaml.print(value);
        }
        Optional<ResourceField> field =
                kind.fields().stream().filter(f -> f.key().equals(fieldKey)).findFirst();
        boolean alone = field.filter(ResourceField::required).isPresent() && !value.contains("\n");
        return field.filter(ResourceField::isList).isPresent() && !alone
                ? new SequenceNode(
                        Tag.SEQ, value.lines().map(v -> (Node) scalar(v, false)).toList(), FlowStyle.BLOCK)
                : scalar(value, field.filter(ResourceField::isBoolean).isPresent());
    }

    /** Returns the YAML comment stored with a resource; empty if it has none. */
    public static String comment(ResourceView resource) {
        return resource.optional().getOrDefault(EditableResourceType.COMMENT_KEY, "");
    }

    private static CommentLine comment(String line) {
        return new CommentLine(null, null, line.isEmpty() ? "" : " " + line, CommentType.BLOCK);
    }

    private static ScalarNode scalar(String text, boolean isBoolean) {
        return new ScalarNode(isBoolean ? Tag.BOOL : Tag.STR, text, null, null, ScalarStyle.PLAIN);
    }

    private static Node mapping(List<NodeTuple> tuples) {
        return new MappingNode(Tag.MAP, tuples, FlowStyle.BLOCK);
    }
}
