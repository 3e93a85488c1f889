package io.holdfast.node.cli;

import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the shell completion script for {@code holdfast}. */
@Command(
        name = "completion",
        description = "Print a shell completion script for bash, zsh or fish.",
        footer = {
            "",
            "Example: holdfast completion bash > /etc/bash_completion.d/holdfast",
            "         holdfast completion fish > ~/.config/fish/completions/holdfast.fish"
        })
final class CompletionCommand implements Callable<Integer> {
    private static final String FISH_LINE_SUFFIX = " -c holdfast\n";
    private static final List<String> SHELLS = List.of("bash", "zsh", "fish");

    @Parameters(index = "0", paramLabel = "SHELL", description = "bash, zsh or fish.")
    private String shell = "";

    @Option(names = "--json", description = "Print one JSON value: the script as a text.")
    private boolean json;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        if (!SHELLS.contains(shell)) {
            throw CliException.usage(
                    "There is no completion for '" + shell + "'.", "Shells: " + String.join(", ", SHELLS) + ".");
        }
        CommandLine holdfast = HoldfastCommand.line();
        String script = shell.equals("fish") ? fishScript(holdfast, "") : AutoComplete.bash("holdfast", holdfast);
        CommandOutput.of(spec, json).result(Map.of("shell", shell, "script", script), script);
        return ExitCode.DONE;
    }

    /** Returns the fish completions for a command and its subcommands. {@code words} is the command's path. */
    private static String fishScript(CommandLine command, String words) {
        StringBuilder text = new StringBuilder();
        String seen = words.isEmpty()
                ? "__fish_use_subcommand"
                : "string match -q 'holdfast " + words + "*' (commandline -cp)";
        for (Map.Entry<String, CommandLine> sub : command.getSubcommands().entrySet()) {
            text.append("complete -f -n \"%s\" -a %s -d %s%s"
                    .formatted(
                            seen,
                            sub.getKey(),
                            quotedSummary(sub.getValue()
                                    .getCommandSpec()
                                    .usageMessage()
                                    .description()),
                            FISH_LINE_SUFFIX));
        }
        for (OptionSpec option : command.getCommandSpec().options()) {
            if (!words.isEmpty() && option.longestName().startsWith("--")) {
                text.append("complete -n \"")
                        .append(seen)
                        .append("\" -l ")
                        .append(option.longestName().substring(2))
                        .append(option.arity().max() > 0 ? " -r" : "")
                        .append(" -d ")
                        .append(quotedSummary(option.description()))
                        .append(FISH_LINE_SUFFIX);
            }
        }
        command.getSubcommands().forEach((name, sub) -> text.append(fishScript(sub, words + name + " ")));
        return text.toString();
    }

    private static String quotedSummary(String... description) {
        String first = description.length == 0 ? "" : description[0];
        return "'" + first.split("[.:]", 2)[0].replace("\\", "").replace("'", "") + "'";
    }
}
