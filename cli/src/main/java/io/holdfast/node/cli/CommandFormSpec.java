package io.holdfast.node.cli;

import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A command that a server may run for a user, as the web console does. It must be listed in {@code offers.txt}; its parameters are
 * read lazily from the command itself. Thread-safe.
 */
public final class CommandFormSpec {
    private static final Map<String, CommandFormSpec> ALL = new LinkedHashMap<>();
    private static final Map<String, String> EXCLUDED = new LinkedHashMap<>();

    static {
        String section = "";
        for (String line : table().lines().toList()) {
            if (line.startsWith("[")) {
                section = line.substring(1, line.length() - 1);
            } else if (!line.isBlank() && !line.startsWith("#")) {
                List<String> cells = List.of(line.split(" \\| ", -1));
                if (cells.get(1).equals("-")) {
                    EXCLUDED.put(cells.get(0), cells.get(2));
                } else {
                    ALL.put(cells.get(0), new CommandFormSpec(section, cells));
                }
            }
        }
    }

    private record Shape(String description, List<FormField> inputs, Set<String> options) {}

    private final String section;
    private final List<String> cells;
    private @Nullable Shape shape;

    private CommandFormSpec(String section, List<String> cells) {
        this.section = section;
        this.cells = cells;
    }

    private static String table() {
        try (InputStream in =
                Objects.requireNonNull(CommandFormSpec.class.getResourceAsStream("offers.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** All of them, section by section. */
    public static List<CommandFormSpec> all() {
        return List.copyOf(ALL.values());
    }

    /** The one with these words, as in {@code client add}. The form of {@code backups} keeps its earlier address, too. */
    public static Optional<CommandFormSpec> find(String words) {
        return Optional.ofNullable(ALL.get(words.equals("pieces") ? "backups" : words));
    }

    /** The words of each command that is not offered, with the reason. */
    public static Map<String, String> excluded() {
        return Collections.unmodifiableMap(EXCLUDED);
    }

    /** The heading below which it is listed. */
    public String section() {
        return section;
    }

    /** {@code client add}. */
    public String words() {
        return cells.get(0);
    }

    /** Without which it is of no use to a person. */
    public Permission permission() {
        return Permission.valueOf(cells.get(1).replace(" all", ""));
    }

    /** Whether it is of use to who has these rights. */
    public boolean isFor(Rights rights) {
        return cells.get(1).endsWith(" all")
                ? rights.may(permission())
                : rights.maySomewhere(permission());
    }

    /** {@code Add a client}. */
    public String title() {
        return cells.get(2);
    }

    /** What its help says, but for sentences about options that are not offered. */
    public String description() {
        return shape().description();
    }

    /** What a person may give it; nothing else reaches it. */
    public List<FormField> inputs() {
        return shape().inputs();
    }

    /** The kind of resource that it is about, if it is about one. */
    public Optional<EditableResourceType> kind() {
        return Stream.of(EditableResourceType.values())
                .filter(k -> words().startsWith(k.type().word() + " "))
                .findFirst();
    }

    /** Whether it changes the fields of a resource: then an empty value takes one away. */
    public boolean edits() {
        return kind().isPresent() && words().endsWith(" set");
    }

    boolean has(String option) {
        return shape().options().contains(option);
    }

    List<String> hints() {
        return cells.subList(3, cells.size());
    }

    private synchronized Shape shape() {
        if (shape == null) {
            String[] words = words().split(" ", -1);
            CommandLine line = HoldfastCommand.line(Optional::empty, words[0]);
            for (String word : words) {
                line = Objects.requireNonNull(line.getSubcommands().get(word), word);
            }
            CommandSpec spec = line.getCommandSpec();
            shape =
                    new Shape(
                            FormFieldFactory.help(spec.usageMessage().description()),
                            new FormFieldFactory(this).of(spec),
                            Set.copyOf(spec.optionsMap().keySet()));
        }
        return shape;
    }
}
