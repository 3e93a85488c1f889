package io.holdfast.node.console.actions;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.CommandFormSpec;
import io.holdfast.node.cli.FilledCommandForm;
import io.holdfast.node.cli.FormField;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.resourcefile.EditableResourceType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The form of a command, filled in.
 *
 * @param choosing whether it only asks which resource is to be changed
 * @param unknown why choices or present values are missing; empty when they are not
 */
public record CommandForm(
        CommandFormSpec offer, List<Field> fields, String line, boolean choosing, String unknown) {
    /** Begins the name of a hidden field with what a resource had when the form was made. */
    public static final String WAS = "was.";

    /** Begins the name of the field in which a new passphrase is repeated. */
    public static final String AGAIN = "again.";

    private static final int MOST_TO_CHOOSE = 50;
    private static final int MOST_TO_SUGGEST = 500;

    /**
     * One field.
     *
     * @param was what the resource has now
     * @param options the values that there are
     */
    public record Field(FormField input, String value, String was, List<String> options) {
        /** Whether one is chosen from a list; else they are suggested. */
        public boolean isChosen() {
            return input.form() == FormField.Form.TEXT
                    && !options.isEmpty()
                    && options.size() <= MOST_TO_CHOOSE;
        }

        /** What a link has filled in is never out of sight. */
        public boolean isFolded() {
            return input.lesser() && value.equals(was);
        }
    }

    /**
     * Makes it. Pure, but for the two look-ups, which may throw an {@link ApiException}.
     *
     * @param values by key; they stand above what a resource has
     * @param names of all things of a type
     * @param resources of a type
     */
    static CommandForm of(
            CommandFormSpec offer,
            Map<String, String> values,
            Function<String, List<String>> names,
            Function<String, List<ResourceView>> resources) {
        Map<String, List<String>> known = new HashMap<>();
        Map<String, String> was = new HashMap<>();
        String unknown = "";
        String name = values.getOrDefault("0", "");
        try {
            offer.inputs().stream()
                    .map(FormField::names)
                    .filter(type -> !type.isEmpty())
                    .distinct()
                    .forEach(type -> known.put(type, names.apply(type)));
            if (offer.edits()) {
                EditableResourceType kind = offer.kind().orElseThrow();
                resources.apply(kind.type().word()).stream()
                        .filter(r -> r.name().equals(name) || r.id().toString().equals(name))
                        .forEach(r -> was.putAll(present(kind, r)));
            }
        } catch (ApiException e) {
            unknown = String.valueOf(e.getMessage());
        }
        List<Field> fields = new ArrayList<>();
        for (FormField input : offer.inputs()) {
            String before = was.getOrDefault(input.key(), "");
            String value =
                    input.form() == FormField.Form.SECRET
                            ? ""
                            : values.getOrDefault(input.key(), before);
            List<String> options =
                    new ArrayList<>(
                            known.getOrDefault(input.names(), input.choices()).stream()
                                    .limit(MOST_TO_SUGGEST)
                                    .toList());
            if (!options.isEmpty() && !value.isEmpty() && !options.contains(value)) {
                options.add(value);
            }
            fields.add(new Field(input, value, before, options));
        }
        return new CommandForm(
                offer, fields, line(offer, values), offer.edits() && name.isEmpty(), unknown);
    }

    /** The same with what the cluster has, as far as the visitor may see it. */
    public static CommandForm of(
            ConsoleRequest visit, CommandFormSpec offer, Map<String, String> values) {
        return of(
                offer,
                values,
                type ->
                        type.equals("node")
                                ? visit.status().members().stream()
                                        .map(StatusView.Member::node)
                                        .toList()
                                : resources(visit, type).stream().map(ResourceView::name).toList(),
                type -> visit.api().resources(type));
    }

    /** The resources of a type, by name; none where the visitor may not see them. */
    public static List<ResourceView> resources(ConsoleRequest visit, String type) {
        return visit.recent(
                        "sorted resources " + type,
                        Duration.ofSeconds(1),
                        api ->
                                api.resources(type).stream()
                                        .sorted(Comparator.comparing(ResourceView::name))
                                        .toList())
                .value();
    }

    /** What a resource has, by the keys of a form. */
    public static Map<String, String> present(EditableResourceType kind, ResourceView resource) {
        Map<String, String> words = kind.words(resource.toResource());
        Map<String, String> present = new HashMap<>();
        kind.fields()
                .forEach(f -> {
                    String value = words.getOrDefault(f.key(), "");
                    present.put(
                            f.option().substring(2),
                            f.isTruth() && !value.equals("true") ? "" : value);
                });
        return present;
    }

    /** What a person has changed in a form that was sent: what somebody else has changed meanwhile is not set back. */
    public static Map<String, String> changed(CommandFormSpec offer, UnaryOperator<String> sent) {
        Map<String, String> values = new HashMap<>();
        for (FormField input : offer.inputs()) {
            String value = sent.apply(input.key()).replace("\r\n", "\n");
            if (!value.strip()
                    .equals(sent.apply(WAS + input.key()).replace("\r\n", "\n").strip())) {
                values.put(
                        input.key(), input.form() == FormField.Form.TEXT ? value.strip() : value);
            }
        }
        return values;
    }

    /** The command so far, with a word in capitals for what it still lacks. */
    public static String line(CommandFormSpec offer, Map<String, String> values) {
        Map<String, String> whole = new HashMap<>(values);
        new FilledCommandForm(offer, values)
                .missing()
                .forEach(i ->
                        whole.put(i.key(), i.label().toUpperCase(Locale.ROOT).replace(' ', '_')));
        return new FilledCommandForm(offer, whole).line();
    }

    /** The fields that are sent while somebody types, with commas between: no secret and no file. */
    public String previewed() {
        return offer.inputs().stream()
                .filter(i -> i.form() != FormField.Form.SECRET && i.form() != FormField.Form.FILE)
                .map(i -> i.key() + "," + WAS + i.key())
                .collect(Collectors.joining(","));
    }

    /** Those in sight, or those folded away; without the name of the resource that is changed. */
    public List<Field> shown(boolean folded) {
        return fields.stream()
                .skip(offer.edits() ? 1 : 0)
                .filter(f -> f.isFolded() == folded)
                .toList();
    }

    /** {@code Add a client}, {@code Change client db1}. */
    public String title() {
        return offer.edits() && !choosing
                ? offer.title().replaceFirst(" an? ", " ") + " " + fields.getFirst().value()
                : offer.title();
    }

    /** Whether a field takes a new passphrase, in which a typing error would lock everybody out. */
    public static boolean isTypedTwice(FormField input) {
        return input.key().equals("new-passphrase-file");
    }
}
