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
public record CommandRunView(
        CommandRun run, CommandRun.State state, List<Part> parts, boolean shortened) {
    private static final int MOST_CHARS = 30_000;
    private static final Pattern TO_PASTE =
            Pattern.compile("(?m)(?<=:\n\n)  ((?:echo '|f=\\$\\(mktemp\\)).*)$");

    /** Some lines of text, or one line to paste. */
    public record Part(String text, boolean toPaste) {
        /** Whether it begins with the heading of a table, whose rows must not be broken. */
        public boolean isTable() {
            return text.lines().limit(1).anyMatch(line -> line.matches("[A-Z ]+"));
        }
    }

    static CommandRunView of(CommandRun run) {
        CommandRun.State state = run.state(); // read first: an ended run's output is complete
        String text = run.notes() + run.result();
        boolean shortened = text.length() > MOST_CHARS;
        // A command that lists file names must not be able to offer a line to paste into a root
        // shell.
        boolean invites = run.offer().commandName().matches("apply|.* (add|enrol)");
        return new CommandRunView(
                run, state, parts(shortened ? ends(text) : text, invites), shortened);
    }

    /** Keeps the first and the last lines, because errors are at the end. */
    private static String ends(String text) {
        String head = text.substring(0, MOST_CHARS / 2);
        String tail = text.substring(text.length() - MOST_CHARS / 2);
        return head.substring(0, head.lastIndexOf('\n') + 1)
                + "…\n"
                + tail.substring(tail.indexOf('\n') + 1);
    }

    static List<Part> parts(String text, boolean invites) {
        List<Part> parts = new ArrayList<>();
        int from = 0;
        for (Matcher line = TO_PASTE.matcher(text); invites && line.find(); from = line.end()) {
            parts.add(new Part(text.substring(from, line.start()).strip(), false));
            parts.add(new Part(line.group(1), true));
        }
        parts.add(new Part(text.substring(from).replaceFirst("^\n+", "").stripTrailing(), false));
        return parts.stream().filter(part -> !part.text().isEmpty()).toList();
    }
}
