package io.holdfast.chaos.compat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.agent.join.AgentJoinCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * What a build offers to outside programs.
 *
 * @param commands the lines of {@link CommandSyntax}, and each command's exit codes
 * @param json {@code outputs} by command, REST {@code routes}, and the {@code types} that both name
 * @param names the lines of {@link PublicNames}
 */
record ReleaseRecord(Set<String> commands, JsonNode json, Set<String> names) {
    static final String CLASSES = "classes.jar";
    private static final String COMMANDS = "commands.txt";
    private static final String JSON = "schemas.json";
    private static final String NAMES = "names.txt";

    /** Packages that hold no command, but fill the output or choose the exit code of one. */
    private static final List<String> ALSO_TRACED =
            List.of(
                    "io.holdfast.node.cli.support",
                    "io.holdfast.node.cli.selection",
                    "io.holdfast.node.cli.spi",
                    "io.holdfast.node.recovery",
                    "io.holdfast.transport.join");

    /** Describes the build on the class path. */
    static ReleaseRecord of(Checkout checkout, Path scratch)
            throws IOException, ReflectiveOperationException {
        Map<String, CommandSpec> specs = CommandSyntax.commands();
        SortedSet<String> commands = CommandSyntax.describe(specs, scratch);
        Map<String, Class<?>> classes =
                new TreeMap<>(Map.of("holdfast-agent join", AgentJoinCommand.class));
        specs.forEach((name, spec) -> {
            if (spec.userObject() instanceof Callable<?> || spec.userObject() instanceof Runnable) {
                classes.put(name, spec.userObject().getClass());
            }
        });
        List<String> packages = new ArrayList<>(ALSO_TRACED);
        classes.values().forEach(type -> packages.add(type.getPackageName()));

        Schemas schemas = new Schemas();
        ObjectNode json = Schemas.JSON.createObjectNode();
        ObjectNode outputs = json.putObject("outputs");
        try (CommandSources sources = new CommandSources(checkout.sources(packages))) {
            Map<Class<?>, CommandTrace> traces = new HashMap<>();
            classes.forEach((name, type) -> {
                CommandTrace trace =
                        traces.computeIfAbsent(type, _ -> new CommandTrace(sources, schemas, type));
                trace.exitCodes().forEach(code -> commands.add(name + ": may exit " + code));
                // The root prints the errors of all commands.
                if (!specs.containsKey(name)
                        || name.equals("holdfast")
                        || commands.contains(name + ": --json")) {
                    outputs.putArray(name).addAll(trace.outputs());
                }
            });
        }
        json.set("routes", RestRoutes.describe(checkout, schemas));
        json.set("types", schemas.types());
        return new ReleaseRecord(commands, json, PublicNames.describe(checkout, scratch));
    }

    static ReleaseRecord read(Path folder) throws IOException {
        return new ReleaseRecord(
                new TreeSet<>(Files.readAllLines(folder.resolve(COMMANDS))),
                Schemas.JSON.readTree(folder.resolve(JSON).toFile()),
                // Names are recorded from 0.3 on.
                folder.endsWith("0.2")
                        ? Set.of()
                        : new TreeSet<>(Files.readAllLines(folder.resolve(NAMES))));
    }

    List<String> commandBreaks(ReleaseRecord current) {
        return CommandSyntax.breaks(commands, current.commands);
    }

    /** Each released form of a command's output must be kept by one of its current forms. */
    List<String> outputBreaks(ReleaseRecord current) {
        List<String> breaks = new ArrayList<>();
        for (Map.Entry<String, JsonNode> command : json.get("outputs").properties()) {
            String where = command.getKey() + " --json: ";
            JsonNode forms = current.json.get("outputs").path(command.getKey());
            for (JsonNode was : command.getValue()) {
                breaks.addAll(
                        forms.valueStream()
                                .filter(now -> was.isArray() == now.isArray())
                                .map(now -> types(current).ofAnswer(where, was, now))
                                .min(Comparator.comparingInt(List::size))
                                .orElse(
                                        List.of(
                                                where
                                                        + (was.isArray()
                                                                ? "prints no array"
                                                                : "prints no object"))));
            }
        }
        return breaks;
    }

    List<String> nameBreaks(ReleaseRecord current) {
        return names.stream()
                .filter(name -> !current.names.contains(name))
                .map(name -> name + " is gone")
                .toList();
    }

    List<String> routeBreaks(ReleaseRecord current) {
        return RestRoutes.breaks(json.get("routes"), current.json.get("routes"), types(current));
    }

    private SchemaDiff.Types types(ReleaseRecord current) {
        return new SchemaDiff.Types(json.get("types"), current.json.get("types"));
    }

    /** Writes the record of the build on the class path into a new folder. */
    void write(Checkout checkout, Path folder) throws IOException {
        Files.createDirectory(folder);
        Files.write(folder.resolve(COMMANDS), commands);
        Files.write(folder.resolve(NAMES), names);
        Files.write(folder.resolve(FilesPackageLinks.FILE), FilesPackageLinks.of(checkout));
        Files.writeString(folder.resolve(JSON), json.toPrettyString() + "\n");
        PublicClasses.write(PublicClasses.names(checkout), folder.resolve(CLASSES));
    }
}
