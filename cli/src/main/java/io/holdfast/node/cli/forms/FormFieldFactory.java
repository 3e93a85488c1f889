package io.holdfast.node.cli.forms;

import io.holdfast.node.resourcefile.ResourceField;
import io.holdfast.standard.Letters;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Builds form fields from picocli's model of a command and the hints in {@code offers.txt}. Pure. */
final class FormFieldFactory {
    /** Options that a web user must not control: the caller's identity, paths on the server, and prompts and output. */
    private static final Set<String> EXCLUDED_OPTIONS =
            Set.of("context", "config", "cluster-dir", "folder", "invite", "check", "yes", "json", "help");

    private static final Pattern TERMINAL_ONLY_PATTERN = Pattern.compile("--("
            + String.join("|", EXCLUDED_OPTIONS)
            + ")\\b|Default: ask|is asked for|standard input|''|^Its name or id|^See: |^May be repeated");
    private static final Pattern SECRET_OPTION_PATTERN =
            Pattern.compile(".*(passphrase|password|secret|key)-file|credentials");
    private static final Pattern ACRONYM_PATTERN = Pattern.compile("\\b(dr|rpo|rto|ip|tls|url|id)\\b");
    private static final Set<String> REFERENCE_TYPES =
            Set.of("client", "group", "policy", "schedule", "device", "catalog", "domain-key", "invitation", "node");

    /** A form with at most this many fields shows none as advanced. */
    private static final int MAX_SHORT_FORM_FIELDS = 3;

    private record Hint(String label, String values) {}

    private final CommandFormSpec formSpec;
    private final Map<String, Hint> hints = new LinkedHashMap<>();

    FormFieldFactory(CommandFormSpec formSpec) {
        this.formSpec = formSpec;
        for (String hint : formSpec.hints()) {
            String[] parts = (hint + "::").split("[=:]", -1);
            hints.put(parts[0], new Hint(parts[1], parts[2]));
        }
    }

    /** Returns the fields: parameters first, then options with hints, then the other options. */
    List<FormField> fieldsOf(CommandSpec command) {
        List<String> first = List.copyOf(hints.keySet());
        List<ArgSpec> offered = Stream.<ArgSpec>concat(
                        command.positionalParameters().stream(),
                        command.options().stream()
                                .sorted(Comparator.comparingInt(
                                        o -> first.contains(key(o)) ? first.indexOf(key(o)) : first.size())))
                .filter(a -> !a.hidden() && !EXCLUDED_OPTIONS.contains(key(a)) && !hints.containsKey("-" + key(a)))
                .toList();
        return offered.stream()
                .map(a -> toField(a, offered.size() <= MAX_SHORT_FORM_FIELDS))
                .toList();
    }

    private FormField toField(ArgSpec arg, boolean isShortForm) {
        String key = key(arg);
        Hint hint = hints.getOrDefault(key, new Hint("", ""));
        boolean required = arg.required() && arg.group() == null;
        FormField.Form form = inputKind(arg);
        String help = helpText(arg.description())
                .replaceFirst("(First line:|^Has) the", "The")
                .replace("; may be /dev/stdin", "");
        return new FormField(
                key,
                optionName(arg),
                form,
                hint.label().isEmpty() ? label(arg) : hint.label(),
                key.equals("no-wait") ? "" : form == FormField.Form.LINES ? (help + " One per line.").strip() : help,
                arg.paramLabel().contains(":") ? arg.paramLabel() : "",
                required,
                !(isShortForm || required || arg.isPositional() || hints.containsKey(key)),
                choices(arg, hint),
                hint.values().startsWith("@") ? hint.values().substring(1) : referencedType(arg));
    }

    /** Returns the option's name, or its {@code --no-} form if it is on by default. */
    private static String optionName(ArgSpec arg) {
        if (!(arg instanceof OptionSpec option)) {
            return "";
        }
        return option.negatable() && "true".equals(option.defaultValue())
                ? "--no-" + option.longestName().substring(2)
                : option.longestName();
    }

    static String key(ArgSpec arg) {
        return arg instanceof PositionalParamSpec parameter
                ? Integer.toString(parameter.index().min())
                : optionName(arg).replaceFirst("^-+", "");
    }

    private static FormField.Form inputKind(ArgSpec arg) {
        if (arg.auxiliaryTypes()[0] == Path.class) {
            return SECRET_OPTION_PATTERN.matcher(key(arg)).matches() ? FormField.Form.SECRET : FormField.Form.FILE;
        }
        if (arg.arity().max() == 0) {
            return FormField.Form.FLAG;
        }
        if (arg.paramLabel().equals(ResourceField.BOOLEAN_LABEL)) {
            return FormField.Form.TRUTH;
        }
        return arg.isMultiValue() ? FormField.Form.LINES : FormField.Form.TEXT;
    }

    private static List<String> choices(ArgSpec arg, Hint hint) {
        if (!hint.values().isEmpty() && !hint.values().startsWith("@")) {
            return List.of(hint.values().split(",", -1));
        }
        return arg.type().isEnum()
                ? Stream.of(arg.type().getEnumConstants())
                        .map(c -> Letters.lower(c.toString()))
                        .toList()
                : List.of();
    }

    private String referencedType(ArgSpec arg) {
        String word = Letters.lower(arg.paramLabel()).replace('_', '-');
        if (arg.isPositional() && word.equals("name") && !formSpec.commandName().endsWith(" add")) {
            return formSpec.resourceType().map(k -> k.type().word()).orElse("");
        }
        return REFERENCE_TYPES.contains(word) ? word : "";
    }

    private static String label(ArgSpec arg) {
        String words = (arg.isPositional() ? arg.paramLabel() : key(arg))
                .transform(Letters::lower)
                .replaceFirst("-file$", "")
                .replaceFirst("^no-wait$", "do not wait for the end")
                .replaceAll("[-_]", " ");
        words = ACRONYM_PATTERN.matcher(words).replaceAll(m -> m.group().toUpperCase(Locale.ROOT));
        return Character.toUpperCase(words.charAt(0)) + words.substring(1);
    }

    /** Returns a help text without the sentences that only apply in a terminal. */
    static String helpText(String[] lines) {
        return Stream.of(String.join(" ", lines)
                        .replace("%n", " ")
                        .replace("%%", "%")
                        .split("(?<=\\.) +(?=[A-Z])", -1))
                .filter(sentence -> !TERMINAL_ONLY_PATTERN.matcher(sentence).find())
                .collect(Collectors.joining(" "));
    }
}
