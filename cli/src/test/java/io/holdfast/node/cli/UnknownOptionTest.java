package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ShortId;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** No command runs with an option that it does not know, whatever else it is given. */
@Tag("slow")
class UnknownOptionTest {
    private static Stream<CommandLine> withSubcommands(CommandLine line) {
        return Stream.concat(
                Stream.of(line),
                line.getSubcommands().values().stream().distinct().flatMap(UnknownOptionTest::withSubcommands));
    }

    /** The words that give an option or a parameter a value of its type. */
    private static Stream<String> words(ArgSpec argument) {
        Class<?> type = argument.auxiliaryTypes()[0];
        String value = type.isEnum()
                ? type.getEnumConstants()[0].toString()
                : type == UUID.class || type == ShortId.class ? new UUID(1, 1).toString() : "1";
        Stream<String> values = Collections.nCopies(argument.arity().min(), value).stream();
        return argument instanceof OptionSpec option ? Stream.concat(Stream.of(option.longestName()), values) : values;
    }

    private static List<List<String>> commandLines(CommandSpec command) {
        List<String> least = Stream.concat(
                        Stream.of(command.qualifiedName().split(" ")).skip(1),
                        command.args().stream()
                                .filter(argument -> argument.required() && argument.group() == null)
                                .flatMap(UnknownOptionTest::words))
                .toList();
        return Stream.concat(
                        Stream.of(least),
                        command.options().stream()
                                .filter(option -> !option.usageHelp())
                                .map(option -> Stream.concat(least.stream(), words(option))
                                        .toList()))
                .toList();
    }

    /** Whether the words pass the parser. No command is executed. */
    private static boolean isAccepted(CommandLine root, List<String> words, String... more) {
        PrintWriter discard = new PrintWriter(Writer.nullWriter());
        root.setExecutionStrategy(_ -> ExitCode.DONE);
        return HoldfastCommand.run(
                        root,
                        discard,
                        discard,
                        Stream.concat(words.stream(), Stream.of(more)).toArray(String[]::new))
                != ExitCode.USAGE;
    }

    @Test
    void anUnknownOptionIsRefusedAfterEachOptionOfEachCommand() {
        CommandLine root = HoldfastCommand.line();
        List<List<String>> ignoring = new ArrayList<>();
        List<String> untried = new ArrayList<>();
        for (CommandLine command : withSubcommands(root).toList()) {
            List<List<String>> valid = commandLines(command.getCommandSpec()).stream()
                    .filter(words -> isAccepted(root, words))
                    .toList();
            if (valid.isEmpty() && command.getSubcommands().isEmpty()) {
                untried.add(command.getCommandSpec().qualifiedName());
            }
            valid.stream()
                    .filter(words -> isAccepted(root, words, "--no-such-option") || isAccepted(root, words, "-Z"))
                    .forEach(ignoring::add);
        }
        assertThat(ignoring).isEmpty();
        assertThat(untried).isEmpty();
    }
}
