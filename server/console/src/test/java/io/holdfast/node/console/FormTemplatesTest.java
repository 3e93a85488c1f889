package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every page of the console and the portal acts on what the user sees selected. */
class FormTemplatesTest {
    private static final Path SHARED = Path.of("../../libs/web-kit/src/main/jte");
    private static final Pattern FORM = Pattern.compile("(?s)<form\\b([^>]*)>.*?</form>");
    private static final Pattern CHOICE =
            Pattern.compile("(?s)<select\\b.*?</select>|<input\\b[^>]*type=\"(?:radio|checkbox|date)\"[^>]*>");
    private static final Pattern SUBMIT_BUTTON = Pattern.compile("<button\\b(?![^>]*type=\"button\")[^>]*>");

    /** Consent is given anew, the list of clients leads to a review, a day leads to a backup, and the rest have only one state. */
    private static final Pattern NOT_SHOWN_AGAIN = Pattern.compile(
            "name=\"(?:accept|overwrite|all|client|day)\"|Group to move to|checkbox\" name=\"system|checked autofocus");

    static List<Named<String>> pages() throws IOException {
        List<Named<String>> pages = new ArrayList<>();
        for (Path folder : List.of(Path.of("src/main/jte"), Path.of("../../owner-portal/src/main/jte"))) {
            try (Stream<Path> files = Files.walk(folder)) {
                files.filter(file -> Files.isRegularFile(file)
                                && read(file).matches("(?s).*@template\\.(kit\\.)?(page|bare)\\(.*"))
                        .forEach(file -> pages.add(Named.of(file.toString(), withFragments(folder, file))));
            }
        }
        assertThat(pages).hasSizeGreaterThan(50);
        return pages;
    }

    /** A template with the text of those that it calls, and without the operators that look like the end of a tag. */
    private static String withFragments(Path folder, Path template) {
        return Pattern.compile("@template\\.([\\w.]+)\\(")
                .matcher(read(template).replace("->", "").replace(" > ", ""))
                .replaceAll(call -> {
                    String name = call.group(1).replace('.', '/') + ".jte";
                    return Matcher.quoteReplacement(withFragments(
                            folder, (Files.exists(folder.resolve(name)) ? folder : SHARED).resolve(name)));
                });
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> all(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).toList();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyChoiceIsSentWithAForm(String page) {
        assertThat(all(CHOICE, FORM.matcher(page).replaceAll(""))).allMatch(choice -> choice.contains(" form=\""));
    }

    @ParameterizedTest
    @MethodSource("pages")
    void aFormThatIsShownAgainKeepsItsChoices(String page) {
        assertThat(all(CHOICE, page))
                .filteredOn(choice -> !NOT_SHOWN_AGAIN.matcher(choice).find())
                .allMatch(choice -> choice.matches("(?s).* (selected|checked)=\"\\$\\{.*"));
    }

    /** A list either belongs to the page's action, or only filters, or holds the other actions up until its choice is shown. */
    @ParameterizedTest
    @MethodSource("pages")
    void nothingActsBesideAChoiceThatIsNotShownYet(String page) {
        assertThat(all(FORM, page))
                .filteredOn(form -> form.contains("<select") || form.contains("type=\"date\""))
                .allMatch(
                        form -> form.matches(
                                "(?s)<form[^>]*(method=\"post\"|role=\"search\"|data-shows).*|.*<button class=\"btn primary\">.*"));
        if (page.contains("data-shows")) {
            String rest = FORM.matcher(page).replaceAll(form -> form.group(1).contains("data-shows") ? "" : "$0");
            assertThat(page).contains("data-shown");
            assertThat(all(SUBMIT_BUTTON, rest)).allMatch(button -> button.contains("data-shown"));
        }
    }
}
