package io.holdfast.node.console;

import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FormField;
import io.holdfast.web.page.PageLinks;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The page that does what a suggested command does. Pure. */
public record CommandLink(String label, String page) {
    private static final String PROGRAM = "holdfast ";
    private static final Pattern WORD_PATTERN = Pattern.compile("'([^']*)'|(\\S+)");

    /** Returns the page for the last command in a text; empty if there is none, or the console does not offer it. */
    public static Optional<CommandLink> lastIn(String text) {
        int start = text.lastIndexOf(PROGRAM);
        if (start < 0) {
            return Optional.empty();
        }
        String command = text.substring(start + PROGRAM.length()).replaceFirst("(?s)[.;,)](\\s.*)?$", "");
        if (command.equals("reconcile")) {
            return Optional.of(new CommandLink("See the report", "/dr#report"));
        }
        return CommandFormSpec.all().stream()
                .filter(spec -> (command + " ").startsWith(spec.commandName() + " "))
                .max(Comparator.comparingInt(spec -> spec.commandName().length()))
                .map(spec -> new CommandLink(
                        spec.title() + " …",
                        filledForm(spec, command.substring(spec.commandName().length()))));
    }

    /** Fills in the first parameter and the flags. Other values may be placeholders, so the user types them. */
    private static String filledForm(CommandFormSpec spec, String arguments) {
        List<String> words = WORD_PATTERN
                .matcher(arguments)
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .toList();
        String page = PageLinks.to(
                CommandRunner.formPath(spec),
                "0",
                words.isEmpty() || words.getFirst().matches("--.*|[A-Z_]+") ? null : words.getFirst());
        for (FormField input : spec.inputs()) {
            if (input.form() == FormField.Form.FLAG && words.contains(input.option())) {
                page = PageLinks.to(page, input.key(), "true");
            }
        }
        return page;
    }
}
