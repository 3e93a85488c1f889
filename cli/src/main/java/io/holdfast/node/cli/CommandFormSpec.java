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

    /** Returns all offered commands, ordered by section. */
    public static List<CommandFormSpec> all() {
        return List.copyOf(ALL.values());
    }

    /** Finds a command by name, such as {@code client add}. {@code pieces} is an alias of {@code backups}. */
    public static Optional<CommandFormSpec> find(String words) {
        return Optional.ofNullable(ALL.get(words.equals("pieces") ? "backups" : words));
    }

    /** Returns why each of the other commands is not offered, by command name. */
    public static Map<String, String> excluded() {
        return Collections.unmodifiableMap(EXCLUDED);
    }

    /** Returns the heading under which the command is listed. */
    public String section() {
        return section;
    }

    /** Returns the full command name, such as {@code client add}. */
    public String words() {
        return cells.get(0);
    }

    /** Returns the permission needed to use the command. */
    public Permission permission() {
        return Permission.valueOf(cells.get(1).replace(" all", ""));
    }

    public boolean isFor(Rights rights) {
        return cells.get(1).endsWith(" all")
                ? rights.may(permission())
                : rights.maySomewhere(permission());
    }

    /** Returns the form's title, such as "Add a client". */
    public String title() {
        return cells.get(2);
    }

    /** Returns the command's help text, without the sentences about options that the form omits. */
    public String description() {
        return shape().description();
    }

    /** Returns the form's fields. No other user input reaches the command. */
    public List<FormField> inputs() {
        return shape().inputs();
    }

    /** Returns the type of resource that the command acts on, if any. */
    public Optional<EditableResourceType> kind() {
        return Stream.of(EditableResourceType.values())
                .filter(k -> words().startsWith(k.type().word() + " "))
                .findFirst();
    }

    /** Whether this is a resource's {@code set} command, in which an empty value clears a field. */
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
