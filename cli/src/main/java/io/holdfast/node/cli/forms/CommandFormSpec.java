package io.holdfast.node.cli.forms;

import io.holdfast.node.cli.HoldfastCommand;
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
    private static final Map<String, CommandFormSpec> SPECS_BY_NAME = new LinkedHashMap<>();
    private static final Map<String, String> EXCLUSION_REASONS = new LinkedHashMap<>();

    static {
        String section = "";
        for (String line : readOffersFile().lines().toList()) {
            if (line.startsWith("[")) {
                section = line.substring(1, line.length() - 1);
            } else if (!line.isBlank() && !line.startsWith("#")) {
                List<String> columns = List.of(line.split(" \\| ", -1));
                if (columns.get(1).equals("-")) {
                    EXCLUSION_REASONS.put(columns.get(0), columns.get(2));
                } else {
                    SPECS_BY_NAME.put(columns.get(0), new CommandFormSpec(section, columns));
                }
            }
        }
    }

    private record Shape(String description, List<FormField> inputs, Set<String> options) {}

    private final String section;
    private final List<String> columns;
    private @Nullable Shape model;

    private CommandFormSpec(String section, List<String> columns) {
        this.section = section;
        this.columns = columns;
    }

    private static String readOffersFile() {
        try (InputStream in = Objects.requireNonNull(CommandFormSpec.class.getResourceAsStream("offers.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns all offered commands, ordered by section. */
    public static List<CommandFormSpec> all() {
        return List.copyOf(SPECS_BY_NAME.values());
    }

    /** Finds a command by name, such as {@code client add}. */
    public static Optional<CommandFormSpec> find(String commandName) {
        return Optional.ofNullable(SPECS_BY_NAME.get(commandName));
    }

    /** Returns why each of the other commands is not offered, by command name. */
    public static Map<String, String> exclusionReasons() {
        return Collections.unmodifiableMap(EXCLUSION_REASONS);
    }

    /** Returns the heading under which the command is listed. */
    public String section() {
        return section;
    }

    /** Returns the full command name, such as {@code client add}. */
    public String commandName() {
        return columns.get(0);
    }

    /** Returns the permission needed to use the command. */
    public Permission permission() {
        return Permission.valueOf(columns.get(1).replace(" all", ""));
    }

    public boolean isAvailableTo(Rights rights) {
        return columns.get(1).endsWith(" all") ? rights.may(permission()) : rights.maySomewhere(permission());
    }

    /** Returns the form's title, such as "Add a client". */
    public String title() {
        return columns.get(2);
    }

    /** Returns the command's help text, without the sentences about options that the form omits. */
    public String description() {
        return model().description();
    }

    /** Returns the form's fields. No other user input reaches the command. */
    public List<FormField> inputs() {
        return model().inputs();
    }

    /** Returns the type of resource that the command acts on, if any. */
    public Optional<EditableResourceType> resourceType() {
        return Stream.of(EditableResourceType.values())
                .filter(k -> commandName().startsWith(k.type().word() + " "))
                .findFirst();
    }

    /** Whether this is a resource's {@code set} command, in which an empty value clears a field. */
    public boolean editsResource() {
        return resourceType().isPresent() && commandName().endsWith(" set");
    }

    boolean hasOption(String option) {
        return model().options().contains(option);
    }

    List<String> hints() {
        return columns.subList(3, columns.size());
    }

    private synchronized Shape model() {
        if (model == null) {
            String[] words = commandName().split(" ", -1);
            CommandLine line = HoldfastCommand.buildCommandLine(Optional::empty, words[0]);
            for (String word : words) {
                line = Objects.requireNonNull(line.getSubcommands().get(word), word);
            }
            CommandSpec spec = line.getCommandSpec();
            model = new Shape(
                    FormFieldFactory.helpText(spec.usageMessage().description()),
                    new FormFieldFactory(this).fieldsOf(spec),
                    Set.copyOf(spec.optionsMap().keySet()));
        }
        return model;
    }
}
