package io.holdfast.node.cli.forms;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.support.CliFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A {@link CommandFormSpec} with the values that a user has entered. Values cannot inject arguments: only the options of its form
 * fields are passed, and files are passed by content, never by name. Immutable.
 */
public final class FilledCommandForm {

    // Parsed or listed data takes about a hundred times its size on the server's heap.
    private static final int MAX_FILE_CHARS = 256_000;
    private static final int MAX_FIELD_CHARS = 64_000;
    private static final int MAX_VALUES = 1_000;
    private static final int MAX_LIST_LIMIT = 5_000;

    /**
     * Passed to every command that has them: users could not fetch folders written on the server, and an upgrade may only be
     * planned.
     */
    private static final List<String> FORCED_OPTIONS = List.of("--invite", "--check");

    /** One option or parameter; a flag has no value. */
    private record FieldValue(FormField input, String value) {}

    private final CommandFormSpec command;
    private final List<FieldValue> fieldValues = new ArrayList<>();
    private final Map<String, String> files = new HashMap<>();
    private final Map<String, String> nonSecretValues = new HashMap<>();

    /**
     * Keeps only the values for which the form has a field.
     *
     * @param values by {@link FormField#key}. Blank values are ignored unless they clear a field; see {@link
     *     CommandFormSpec#editsResource}.
     */
    public FilledCommandForm(CommandFormSpec command, Map<String, String> values) {
        this.command = command;
        for (FormField input : command.inputs()) {
            String value = values.get(input.key());
            if (value != null) {
                toArgumentValues(input, value).forEach(word -> fieldValues.add(new FieldValue(input, word)));
                if (input.form() != FormField.Form.SECRET) {
                    nonSecretValues.put(input.key(), value);
                }
            }
        }
    }

    /**
     * Fills the form of a command given by name, such as {@code client add}.
     *
     * @throws IllegalArgumentException if the command is not offered, or has no field for one of the values
     */
    public static FilledCommandForm of(String commandName, Map<String, String> values) {
        CommandFormSpec command = CommandFormSpec.find(commandName)
                .orElseThrow(() -> new IllegalArgumentException("Not offered: " + commandName));
        if (!command.inputs().stream().map(FormField::key).toList().containsAll(values.keySet())) {
            throw new IllegalArgumentException(commandName + " does not take all of " + values.keySet());
        }
        return new FilledCommandForm(command, values);
    }

    private List<String> toArgumentValues(FormField input, String value) {
        if (value.isBlank()) {
            boolean clearsField = command.editsResource()
                    && command.resourceType().orElseThrow().fields().stream()
                            .anyMatch(f -> f.optionName().equals(input.option()));
            return clearsField ? List.of("") : List.of();
        }
        return switch (input.form()) {
            case TEXT, TRUTH -> List.of(value);
            case LINES -> value.lines().filter(line -> !line.isBlank()).toList();
            case FLAG -> value.equals("true") ? List.of("") : List.of();
            case SECRET, FILE -> {
                String name =
                        (input.option().isEmpty() ? "file" : "") + input.key().replace("-file", "") + ".txt";
                files.put(name, value);
                yield List.of(name);
            }
        };
    }

    public CommandFormSpec spec() {
        return command;
    }

    /** Returns the entered values, without secrets. */
    public Map<String, String> values() {
        return Map.copyOf(nonSecretValues);
    }

    /** Returns the required fields that have no value. */
    public List<FormField> missingFields() {
        return command.inputs().stream()
                .filter(i -> i.required()
                        && fieldValues.stream().noneMatch(g -> g.input().equals(i)))
                .toList();
    }

    /**
     * Checks that the form is complete, and small enough to run inside a server.
     *
     * @throws ApiException USAGE otherwise
     */
    public void validate() {
        if (!missingFields().isEmpty()) {
            String missingLabels =
                    missingFields().stream().map(FormField::label).collect(Collectors.joining(", "));
            throw ApiException.usage("Required: " + missingLabels + ".", "Fill it in.");
        }
        requireAtMost(fieldValues.size(), MAX_VALUES, "values");
        requireAtMost(
                fieldValues.stream().mapToInt(g -> g.value().length()).sum(),
                MAX_FIELD_CHARS,
                "characters in the fields");
        requireAtMost(files.values().stream().mapToInt(String::length).sum(), MAX_FILE_CHARS, "characters in a file");
        String limit = nonSecretValues.getOrDefault("limit", "");
        requireAtMost(
                limit.matches("[0-9]{0,8}") ? Integer.parseInt("0" + limit) : Integer.MAX_VALUE,
                MAX_LIST_LIMIT,
                "as a limit, in digits");
    }

    private static void requireAtMost(int found, int max, String what) {
        if (found > max) {
            throw ApiException.usage(
                    "The console takes at most " + CliFormat.count(max) + " " + what + ".",
                    "For more, run the command in a shell.");
        }
    }

    /** Returns the equivalent shell command. Secrets appear only as file names. */
    public String shellCommand() {
        return "holdfast "
                + arguments(List.of(), true).stream()
                        .map(TerminalEscaper::shellQuote)
                        .collect(Collectors.joining(" "));
    }

    /** Returns the contents of the files that the arguments refer to, by file name. */
    Map<String, String> files() {
        return Map.copyOf(files);
    }

    /** Returns the keys of the fields that have a value. */
    Set<String> filledKeys() {
        return fieldValues.stream().map(g -> g.input().key()).collect(Collectors.toSet());
    }

    /**
     * Returns the arguments after {@code holdfast}.
     *
     * @param extraOptions options added by the runner
     * @param forShell whether to format them as a user would type them, escaping {@code @FILE} expansion
     */
    List<String> arguments(List<String> extraOptions, boolean forShell) {
        List<String> parameters = new ArrayList<>();
        List<String> options = new ArrayList<>(extraOptions);
        for (FieldValue one : fieldValues) {
            String option = one.input().option();
            String value = one.value();
            if (option.isEmpty()) {
                parameters.add(forShell && value.startsWith("@") ? "@" + value : value);
            } else if (one.input().form() == FormField.Form.FLAG) {
                options.add(option);
            } else if (forShell && !value.startsWith("-") && !value.startsWith("@")) {
                options.addAll(List.of(option, value));
            } else {
                options.add(option + "=" + value);
            }
        }
        FORCED_OPTIONS.stream().filter(command::hasOption).forEach(options::add);
        List<String> all = new ArrayList<>(List.of(command.commandName().split(" ", -1)));
        if (parameters.isEmpty() || (forShell && parameters.stream().noneMatch(p -> p.startsWith("-")))) {
            all.addAll(parameters);
            all.addAll(options);
        } else {
            all.addAll(options);
            all.add("--");
            all.addAll(parameters);
        }
        return all;
    }
}
