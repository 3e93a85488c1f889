package io.holdfast.node.cli;

import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints man pages generated from the {@code --help} texts. */
@Command(
        name = "man",
        description = "Print the man page of a command, or write those of all commands.",
        footer = {
            "",
            "Example: holdfast man client add | man -l -",
            "         holdfast man --dir /usr/local/share/man/man1"
        })
final class ManCommand implements Callable<Integer> {
    @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "The command. Default: holdfast itself.")
    private List<String> commandPath = List.of();

    @Option(names = "--dir", paramLabel = "DIR", description = "Write all pages into this folder.")
    private @Nullable Path dir;

    @Option(names = "--markdown", description = "As Markdown: a page has the help of a command and of those below it.")
    private boolean markdown;

    @Option(names = "--json", description = "Print one JSON value: the page, or the files written.")
    private boolean json;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        CommandOutput output = CommandOutput.of(spec, json);
        Map<String, CommandLine> all = new LinkedHashMap<>();
        CommandLine root = HoldfastCommand.line();
        collect("holdfast", root, all);
        Path into = dir;
        if (into != null) {
            Files.createDirectories(into);
            List<String> written = new ArrayList<>();
            Map<String, CommandLine> pages = markdown ? root.getSubcommands() : all;
            for (Map.Entry<String, CommandLine> command : pages.entrySet()) {
                Path file = into.resolve(command.getKey() + (markdown ? ".md" : ".1"));
                Files.writeString(file, renderPage(command.getKey(), command.getValue()));
                written.add(file.toString());
            }
            output.result(written, written.size() + " man pages are in " + into + ".\n");
            return ExitCode.DONE;
        }
        String name = String.join("-", commandPath.isEmpty() ? List.of("holdfast") : commandPath);
        String asked = name.startsWith("holdfast") ? name : "holdfast-" + name;
        CommandLine command = all.get(asked);
        if (command == null) {
            throw CliException.usage(
                    "There is no command " + String.join(" ", commandPath) + ".", "See: holdfast --help.");
        }
        String page = renderPage(asked, command);
        output.result(Map.of("command", asked, "page", page), page);
        return ExitCode.DONE;
    }

    private static void collect(String name, CommandLine command, Map<String, CommandLine> into) {
        into.put(name, command);
        command.getSubcommands().forEach((sub, line) -> collect(name + "-" + sub, line, into));
    }

    private String renderPage(String name, CommandLine command) {
        return markdown ? renderMarkdown("#", command) : renderRoff(name, command);
    }

    private static String renderMarkdown(String heading, CommandLine command) {
        command.getCommandSpec().usageMessage().width(100);
        StringBuilder page = new StringBuilder(heading);
        page.append(' ').append(command.getCommandSpec().qualifiedName()).append("\n\n```text\n");
        page.append(command.getUsageMessage(CommandLine.Help.Ansi.OFF)).append("```\n\n");
        command.getSubcommands().values().forEach(sub -> page.append(renderMarkdown(heading + "#", sub)));
        return page.toString();
    }

    private static String renderRoff(String name, CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        String words = name.replace('-', ' ');
        String[] description = spec.usageMessage().description();
        StringBuilder page = new StringBuilder();
        page.append(".TH \"").append(escapeRoff(name.toUpperCase(java.util.Locale.ROOT)));
        page.append("\" 1 \"\" \"Holdfast\"\n.SH NAME\n");
        appendLine(
                page,
                name + " - " + (description.length == 0 ? words : description[0].split("[.:]", 2)[0]));
        page.append(".SH SYNOPSIS\n.nf\n");
        appendLine(page, command.getHelp().abbreviatedSynopsis().strip());
        page.append(".fi\n.SH DESCRIPTION\n");
        for (String text : description) {
            appendLine(page, text);
            page.append(".PP\n");
        }
        if (!spec.positionalParameters().isEmpty() || !spec.options().isEmpty()) {
            page.append(".SH OPTIONS\n");
        }
        for (PositionalParamSpec parameter : spec.positionalParameters()) {
            appendItem(page, parameter.paramLabel(), parameter.description());
        }
        for (OptionSpec option : spec.options()) {
            boolean takes = option.arity().max() > 0;
            appendItem(
                    page,
                    String.join(", ", option.names()) + (takes ? " " + option.paramLabel() : ""),
                    option.description());
        }
        if (!command.getSubcommands().isEmpty()) {
            page.append(".SH COMMANDS\n");
        }
        command.getSubcommands()
                .forEach((sub, line) -> appendItem(
                        page, sub, line.getCommandSpec().usageMessage().description()));
        page.append(".SH NOTES\n.nf\n");
        for (String text : spec.usageMessage().footer()) {
            appendLine(page, text);
        }
        return page.append(".fi\n").toString();
    }

    private static void appendItem(StringBuilder page, String term, String... description) {
        page.append(".TP\n.B ");
        page.append(escapeRoff(term)).append('\n');
        appendLine(page, String.join(" ", description));
    }

    /** Escapes a leading dot or quote, which roff would read as a request. */
    private static void appendLine(StringBuilder page, String text) {
        String escaped = escapeRoff(text);
        page.append(escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" : "")
                .append(escaped.isEmpty() ? "\\&" : escaped)
                .append('\n');
    }

    private static String escapeRoff(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replace("%n", "");
    }
}
