package io.holdfast.node.cli.support;

import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.node.resourcefile.ApplyPlan;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.resourcefile.ResourceField;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.standard.BooleanParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Stack;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** The fields of a resource as options of a command: {@code --dr-address} for {@code drAddress}. */
public final class ResourceFieldOptions {
    private ResourceFieldOptions() {}

    /** Consumes the next argument only if it is a boolean, since it may instead be the resource's name. */
    private static final class BooleanArgument implements IParameterPreprocessor {
        @Override
        public boolean preprocess(Stack<String> args, CommandSpec command, ArgSpec option, Map<String, Object> info) {
            boolean attached = "=".equals(info.get("separator"));
            if (!attached && (args.isEmpty() || !isValue(args.peek(), command))) {
                args.push("true");
            }
            return false;
        }

        /** Until the NAME parameter has been read, a word such as {@code x} or {@code no} is taken as that name. */
        private static boolean isValue(String word, CommandSpec command) {
            boolean named = command.positionalParameters().stream()
                    .noneMatch(p -> p.originalStringValues().isEmpty());
            return word.matches("true|false|")
                    || (named && BooleanParser.tryParse(word).isPresent());
        }
    }

    /**
     * Adds an option for each field to a command.
     *
     * @param isNew whether the command creates the resource, so that its mandatory fields are required
     * @param optionalKeys mandatory fields that the command can do without or has a default for
     */
    public static void add(CommandSpec command, EditableResourceType kind, boolean isNew, Set<String> optionalKeys) {
        for (ResourceField field : kind.fields()) {

            OptionSpec.Builder option = OptionSpec.builder(field.optionName())
                    .type(field.isList() ? String[].class : field.isFile() ? Path.class : String.class)
                    .paramLabel(field.label().replace("...", ""))
                    .required(isNew && field.required() && !optionalKeys.contains(field.key()))
                    .description(field.description());
            command.addOption(
                    field.isBoolean()
                            ? option.arity("0..1")
                                    .preprocessor(new BooleanArgument())
                                    .build()
                            : option.build());
        }
    }

    /** Returns the fields given on the command line, by key. An empty value clears a field. */
    public static Map<String, String> givenFields(CommandSpec command, EditableResourceType kind) {
        ParseResult parsed = command.commandLine().getParseResult();
        Map<String, String> given = new LinkedHashMap<>();
        for (ResourceField field : kind.fields()) {
            if (parsed.hasMatchedOption(field.optionName())) {
                given.put(
                        field.key(),
                        field.isList()
                                ? joinListValues(field, parsed)
                                : field.isFile()
                                        ? readFile(parsed.matchedOption(field.optionName()))
                                        : parsed.matchedOptionValue(field.optionName(), ""));
            }
        }
        return given;
    }

    private static String readFile(OptionSpec option) {
        try {
            return option.originalStringValues().getLast().isEmpty()
                    ? ""
                    : InputFiles.readText(option.<Path>getValue()).strip();
        } catch (IOException e) {
            throw CliException.usage(
                    "The file given with %s cannot be read: %s".formatted(option.longestName(), ErrorText.of(e)),
                    "Nothing was changed.");
        }
    }

    private static String joinListValues(ResourceField field, ParseResult parsed) {
        String[] values = parsed.matchedOptionValue(field.optionName(), new String[0]);
        if (values.length > 1 && Arrays.stream(values).anyMatch(String::isBlank)) {
            throw CliException.usage(
                    "One " + field.optionName() + " is empty, and others are not.",
                    "An empty value clears the list and cannot be combined with others. Is a variable in your script unset?");
        }
        return String.join("\n", values);
    }

    /** Returns the change that adds a resource with these fields. */
    public static ApplyPlan.Change addition(EditableResourceType kind, String name, Map<String, String> fields) {
        var entry = new ResourceYamlFile.Entry(kind, name, fields, "", 1);
        return ApplyPlan.diff(entry, Optional.empty(), JobCommandSupport::newId).orElseThrow();
    }
}
