package io.holdfast.chaos.compat;

import io.holdfast.agent.AgentMain;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.HoldfastCommand;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Describes what the command lines accept, as lines of {@code COMMAND: FACT}. A later build must have every line of a
 * release. Lines with {@code requires} are the reverse: a released command must not get a new one.
 */
final class CommandSyntax {
    private static final String REQUIRES = ": requires ";

    private CommandSyntax() {}

    /** Every command of {@code holdfast}, under each of its names. */
    static Map<String, CommandSpec> commands() throws ReflectiveOperationException {
        Method tree = HoldfastCommand.class.getDeclaredMethod("line");
        tree.setAccessible(true);
        Map<String, CommandSpec> commands = new TreeMap<>();
        collect("holdfast", (CommandLine) tree.invoke(null), commands);
        return commands;
    }

    private static void collect(String name, CommandLine line, Map<String, CommandSpec> commands) {
        commands.put(name, line.getCommandSpec());
        line.getSubcommands().forEach((word, sub) -> collect(name + " " + word, sub, commands));
    }

    /** @param scratch an empty folder */
    static SortedSet<String> describe(Map<String, CommandSpec> commands, Path scratch)
            throws ReflectiveOperationException {
        SortedSet<String> lines = new TreeSet<>();
        commands.forEach(
                (name, spec) -> facts(spec).forEach(fact -> lines.add(name + ": " + fact)));
        for (ApiException.Kind kind : ApiException.Kind.values()) {
            lines.add("holdfast: error " + kind.word() + " exits " + exitCode(kind));
        }
        lines.addAll(agent(scratch));
        return lines;
    }

    private static List<String> facts(CommandSpec command) {
        List<String> facts = new ArrayList<>(List.of("exists"));
        for (OptionSpec option : command.options()) {
            for (String name : option.names()) {
                int most = Math.min(option.arity().max(), option.arity().min() + 2);
                for (int count = option.arity().min(); count <= most; count++) {
                    facts.add(name + (count == 0 ? "" : " with " + count + " " + type(option)));
                }
                if (option.negatable()) {
                    facts.add(command.negatableOptionTransformer().makeNegative(name, command));
                }
            }
            facts.addAll(details(option.longestName(), option));
        }
        for (PositionalParamSpec parameter : command.positionalParameters()) {
            String name = "parameter " + (parameter.index().min() + 1);
            facts.add(name + " is " + type(parameter));
            facts.addAll(details(name, parameter));
        }
        for (ArgGroupSpec group : command.argGroups()) {
            if (group.multiplicity().min() > 0 && !group.requiredArgs().isEmpty()) {
                facts.add("requires one of a group");
            }
        }
        return facts;
    }

    private static String type(ArgSpec argument) {
        Class<?> type = argument.auxiliaryTypes()[0];
        if (Set.of(int.class, long.class, Integer.class, Long.class).contains(type)) {
            return "integer";
        }
        return type == boolean.class || type == Boolean.class ? "boolean" : "text";
    }

    private static List<String> details(String name, ArgSpec argument) {
        List<String> facts = new ArrayList<>();
        if (argument.required() && argument.group() == null) {
            facts.add("requires " + name);
        }
        if (argument.isMultiValue()) {
            facts.add(name + " may be repeated");
        }
        if (!argument.splitRegex().isEmpty()) {
            facts.add(name + " is split at " + argument.splitRegex());
        }
        if (argument.defaultValue() != null) {
            facts.add(name + " defaults to '" + argument.defaultValue() + "'");
        }
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(value -> facts.add(name + " accepts " + value));
        }
        return facts;
    }

    /** Runs a command that meets an error of this kind. */
    private static int exitCode(ApiException.Kind kind) throws ReflectiveOperationException {
        Callable<Integer> failing =
                () -> {
                    throw new ApiException(kind, "", "");
                };
        Method run =
                HoldfastCommand.class.getDeclaredMethod(
                        "run",
                        CommandLine.class,
                        PrintWriter.class,
                        PrintWriter.class,
                        String[].class);
        run.setAccessible(true);
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        CommandLine line = new CommandLine(CommandSpec.wrapWithoutInspection(failing));
        return (int) run.invoke(null, line, nowhere, nowhere, new String[0]);
    }

    /** The agent parses its arguments by hand, so it is run: without a configuration or token it ends at once. */
    private static List<String> agent(Path scratch) {
        List<String> lines = new ArrayList<>();
        for (String words :
                List.of(
                        "--help",
                        "-h",
                        "--version",
                        "--config MISSING",
                        "--unknown",
                        "join",
                        "join --help",
                        "join -h",
                        "join --json",
                        "join --no-start",
                        "join --dir MISSING",
                        "join --unknown")) {
            String[] args =
                    Stream.of(words.split(" "))
                            .map(word -> word.equals("MISSING") ? scratch + "/missing" : word)
                            .toArray(String[]::new);
            ByteArrayOutputStream errors = new ByteArrayOutputStream();
            InputStream stdin = System.in;
            System.setIn(new ByteArrayInputStream(new byte[0]));
            try {
                int code =
                        AgentMain.run(
                                args,
                                new PrintStream(new ByteArrayOutputStream()),
                                new PrintStream(errors, true, StandardCharsets.UTF_8));
                boolean usage = errors.toString(StandardCharsets.UTF_8).contains("Usage:");
                lines.add(
                        "holdfast-agent: %s is %s, exits %d"
                                .formatted(words, usage ? "rejected" : "accepted", code));
            } finally {
                System.setIn(stdin);
            }
        }
        return lines;
    }

    static List<String> breaks(Set<String> released, Set<String> current) {
        List<String> breaks = new ArrayList<>();
        for (String line : released) {
            if (!line.contains(REQUIRES) && !current.contains(line)) {
                breaks.add("no longer true: " + line);
            }
        }
        for (String line : current) {
            if (line.contains(REQUIRES)
                    && !released.contains(line)
                    && released.contains(line.split(":")[0] + ": exists")) {
                breaks.add("new: " + line);
            }
        }
        return breaks;
    }
}
