package io.holdfast.node.console.actions;

import io.holdfast.node.console.CommandRun;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot of a command's run, as its page shows it.
 *
 * @param parts the sections of the output
 * @param truncated whether the output is longer than a page shows
 */
public record CommandRunView(CommandRun run, CommandRun.State state, List<Part> parts, boolean truncated) {
    private static final int MAX_CHARS = 30_000;
    private static final Pattern JOIN_COMMAND_PATTERN =
            Pattern.compile("(?m)(?<=:\n\n)  ((?:echo '|f=\\$\\(mktemp\\)).*)$");

    /** Some lines of text, or one line to paste. */
    public record Part(String text, boolean isJoinCommand) {
        /** Whether it begins with the heading of a table, whose rows must not be broken. */
        public boolean isTable() {
            return text.lines().limit(1).anyMatch(line -> line.matches("[A-Z ]+"));
        }
    }

    static CommandRunView of(CommandRun run) {
        CommandRun.State state = run.state(); // read first: an ended run's output is complete
        String text = run.stderr() + run.stdout();
        boolean truncated = text.length() > MAX_CHARS;
        // A command that lists file names must not be able to offer a line to paste into a root
        // shell.
        boolean allowJoinCommands = run.spec().commandName().matches("apply|.* (add|enrol)");
        return new CommandRunView(
                run, state, splitOutput(truncated ? headAndTail(text) : text, allowJoinCommands), truncated);
    }

    /** Keeps the first and the last lines, because errors are at the end. */
    private static String headAndTail(String text) {
        String head = text.substring(0, MAX_CHARS / 2);
        String tail = text.substring(text.length() - MAX_CHARS / 2);
        return head.substring(0, head.lastIndexOf('\n') + 1) + "…\n" + tail.substring(tail.indexOf('\n') + 1);
    }

    static List<Part> splitOutput(String text, boolean allowJoinCommands) {
        List<Part> parts = new ArrayList<>();
        int from = 0;
        for (Matcher line = JOIN_COMMAND_PATTERN.matcher(text); allowJoinCommands && line.find(); from = line.end()) {
            parts.add(new Part(text.substring(from, line.start()).strip(), false));
            parts.add(new Part(line.group(1), true));
        }
        parts.add(new Part(text.substring(from).replaceFirst("^\n+", "").stripTrailing(), false));
        return parts.stream().filter(part -> !part.text().isEmpty()).toList();
    }
}
