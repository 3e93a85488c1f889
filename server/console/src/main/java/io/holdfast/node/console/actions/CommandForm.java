package io.holdfast.node.console.actions;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.cli.forms.FormField;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceField;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The form of a command, filled in.
 *
 * @param choosesResource whether it only asks which resource to change
 * @param lookupError why choices or current values are missing; otherwise empty
 */
public record CommandForm(
        CommandFormSpec spec, List<Field> fields, String commandLine, boolean choosesResource, String lookupError) {
    /** Prefix of the hidden fields that hold a resource's values from when the form was rendered. */
    public static final String ORIGINAL_PREFIX = "was.";

    /** Prefix of the field in which a new passphrase is repeated. */
    public static final String REPEAT_PREFIX = "again.";

    /** A command line, or an option with the placeholder of its value. */
    private static final Pattern OPTION_PATTERN =
            Pattern.compile("holdfast [^\\n;)]*|(?<![^\\s(])(--[a-z][a-z-]*)(?: [A-Z_]{2,}\\b)?");

    private static final int MAX_DROPDOWN_OPTIONS = 50;
    private static final int MAX_SUGGESTIONS = 500;

    /**
     * A form field with its value.
     *
     * @param originalValue the value that the resource has now
     * @param options the values to choose from
     */
    public record Field(FormField input, String value, String originalValue, List<String> options) {
        /** Whether the options are shown as a dropdown, rather than as suggestions. */
        public boolean isDropdown() {
            return input.form() == FormField.Form.TEXT && !options.isEmpty() && options.size() <= MAX_DROPDOWN_OPTIONS;
        }

        /** Whether the field is collapsed. A value that a link has prefilled is always visible. */
        public boolean isCollapsed() {
            return input.advanced() && value.equals(originalValue);
        }
    }

    /**
     * Builds the form. Pure, except for the two lookups, which may throw an {@link ApiException}.
     *
     * @param values by field key; they override the resource's values
     * @param names looks up all names of a type
     * @param resources looks up the resources of a type
     */
    static CommandForm of(
            CommandFormSpec spec,
            Map<String, String> values,
            Function<String, List<String>> names,
            Function<String, List<ResourceView>> resources) {
        Map<String, List<String>> known = new HashMap<>();
        Map<String, String> originalValues = new HashMap<>();
        String lookupError = "";
        String name = values.getOrDefault("0", "");
        try {
            spec.inputs().stream()
                    .map(FormField::referencedType)
                    .filter(type -> !type.isEmpty())
                    .distinct()
                    .forEach(type -> known.put(type, names.apply(type)));
            if (spec.editsResource()) {
                EditableResourceType kind = spec.resourceType().orElseThrow();
                resources.apply(kind.type().word()).stream()
                        .filter(r -> r.name().equals(name) || r.id().toString().equals(name))
                        .forEach(r -> originalValues.putAll(currentValues(kind, r)));
            }
        } catch (ApiException e) {
            lookupError = String.valueOf(e.getMessage());
        }
        List<Field> fields = new ArrayList<>();
        for (FormField input : spec.inputs()) {
            String before = originalValues.getOrDefault(input.key(), "");
            String value = input.form() == FormField.Form.SECRET ? "" : values.getOrDefault(input.key(), before);
            List<String> options = new ArrayList<>(known.getOrDefault(input.referencedType(), input.choices()).stream()
                    .limit(MAX_SUGGESTIONS)
                    .toList());
            if (!options.isEmpty() && !value.isEmpty() && !options.contains(value)) {
                options.add(value);
            }
            fields.add(new Field(input, value, before, options));
        }
        return new CommandForm(
                spec, fields, commandLine(spec, values), spec.editsResource() && name.isEmpty(), lookupError);
    }

    /** Builds the form from the cluster's resources that the user may see. */
    public static CommandForm of(ConsoleRequest request, CommandFormSpec spec, Map<String, String> values) {
        return of(
                spec,
                values,
                type -> type.equals("node")
                        ? request.status().members().stream()
                                .map(StatusView.Member::node)
                                .toList()
                        : resources(request, type).stream()
                                .map(ResourceView::name)
                                .toList(),
                type -> request.api().resources(type));
    }

    /** Returns the resources of a type that the user may see, sorted by name. */
    public static List<ResourceView> resources(ConsoleRequest request, String type) {
        return request.cached(
                "sorted resources " + type,
                Duration.ofSeconds(1),
                api -> api.resources(type).stream()
                        .sorted(Comparator.comparing(ResourceView::name))
                        .toList());
    }

    /** Returns a resource's values by form field key. */
    public static Map<String, String> currentValues(EditableResourceType kind, ResourceView resource) {
        Map<String, String> words = kind.fieldValues(resource.toResource());
        Map<String, String> present = new HashMap<>();
        for (ResourceField f : kind.fields()) {
            String value = words.getOrDefault(f.key(), "");
            present.put(f.optionName().substring(2), f.isBoolean() && !value.equals("true") ? "" : value);
        }
        return present;
    }

    /** Returns only the values that the user changed in a submitted form, so that concurrent changes by others are not reverted. */
    public static Map<String, String> changedValues(CommandFormSpec spec, UnaryOperator<String> submitted) {
        Map<String, String> values = new HashMap<>();
        for (FormField input : spec.inputs()) {
            String value = submitted.apply(input.key()).replace("\r\n", "\n");
            if (!value.strip()
                    .equals(submitted
                            .apply(ORIGINAL_PREFIX + input.key())
                            .replace("\r\n", "\n")
                            .strip())) {
                values.put(input.key(), input.form() == FormField.Form.TEXT ? value.strip() : value);
            }
        }
        return values;
    }

    /** Returns the command line so far, with an upper-case placeholder for each missing value. */
    public static String commandLine(CommandFormSpec spec, Map<String, String> values) {
        Map<String, String> whole = new HashMap<>(values);
        new FilledCommandForm(spec, values)
                .missingFields()
                .forEach(i ->
                        whole.put(i.key(), i.label().toUpperCase(Locale.ROOT).replace(' ', '_')));
        return new FilledCommandForm(spec, whole).shellCommand();
    }

    /** Returns the comma-separated fields that are sent for the live preview: all except secrets and files. */
    public String previewFieldKeys() {
        return spec.inputs().stream()
                .filter(i -> i.form() != FormField.Form.SECRET && i.form() != FormField.Form.FILE)
                .map(i -> i.key() + "," + ORIGINAL_PREFIX + i.key())
                .collect(Collectors.joining(","));
    }

    /** Returns the collapsed or the visible fields, without the name of the edited resource. */
    public List<Field> sectionFields(boolean collapsed) {
        return fields.stream()
                .skip(spec.editsResource() ? 1 : 0)
                .filter(f -> f.isCollapsed() == collapsed)
                .toList();
    }

    /** Returns a title such as {@code Add a client} or {@code Change client db1}. */
    public String title() {
        return spec.editsResource() && !choosesResource
                ? spec.title().replaceFirst(" an? ", " ") + " "
                        + fields.getFirst().value()
                : spec.title();
    }

    /** Whether a field takes a new passphrase, in which a typing error would lock everybody out. */
    public static boolean isTypedTwice(FormField input) {
        return input.key().equals("new-passphrase-file");
    }

    /** Rewords a command's message: an option that this form has is called by its field's label, except within a command line. */
    public String withLabels(String message) {
        return OPTION_PATTERN
                .matcher(message)
                .replaceAll(found -> Matcher.quoteReplacement(fields.stream()
                        .map(Field::input)
                        .filter(input -> input.option().equals(found.group(1)))
                        .findFirst()
                        .map(input -> "“" + input.label() + "”")
                        .orElse(found.group())));
    }

    public @Nullable ApiException withLabels(@Nullable ApiException error) {
        return error == null || error.isWaiting()
                ? error
                : new ApiException(
                        error.kind(), withLabels(String.valueOf(error.getMessage())), withLabels(error.next()));
    }

    /** Whether a message names the option of a collapsed field. */
    public boolean namesCollapsedField(String message) {
        return OPTION_PATTERN
                .matcher(message)
                .results()
                .anyMatch(found -> sectionFields(true).stream()
                        .anyMatch(field -> field.input().option().equals(found.group(1))));
    }
}
