package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The README and docs/ say what the program has: its commands, its messages, its files. */
class DocsTest {
    private static final Path DOCS = Path.of("../docs");
    private static final int MAX_WORDS = 50_000;
    private static final String BLOCK = "(?s)```[a-z]*\n(.*?)```";
    private static final CommandLine LINE = HoldfastCommand.line();

    @Test
    void everyCommandIsTaken() throws IOException {
        List<String> wrong = new ArrayList<>();
        int found = 0;
        for (Path page : pages()) {
            String text = Files.readString(page);
            found += typed(text).size();
            wrongCommands(text).forEach(why -> wrong.add(page + ": " + why));
        }
        assertThat(wrong).isEmpty();
        assertThat(found).isGreaterThan(100);
    }

    @Test
    void aWrongCommandIsFound() {
        assertThat(wrongCommands("""
                                `holdfast restore --to` is named, `holdfast client forget` and `holdfast gc --now` are wrong.
                                ```sh
                                holdfast status ; holdfast backup      without a client
                                $ holdfast jobs \\
                                    --every
                                sudo ./holdfast stat # a comment
                                holdfast hold add --client db1 --reason 'case 4711' | less
                                ```
                                """))
                .map(why -> why.split(":", 2)[0])
                .containsExactly("backup", "jobs --every", "stat", "client forget", "gc --now");
    }

    @Test
    void everyLinkLeadsToAFileAndToAHeadingInIt() throws IOException {
        List<String> wrong = new ArrayList<>();
        for (Path page : pages()) {
            for (String link : all("\\]\\((?![a-z]+:)([^)\\s]+)\\)", prose(page))) {
                String[] parts = link.split("#", 2);
                Path file = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]);
                if (!Files.isRegularFile(file)
                        || (parts.length > 1 && !anchors(file).contains(parts[1]))) {
                    wrong.add(page + ": " + link);
                }
            }
        }
        assertThat(wrong).isEmpty();
    }

    @Test
    void everyPageIsListed() throws IOException {
        assertThat(Files.readString(DOCS.resolve("README.md")))
                .contains(files(DOCS, ".md").stream()
                        .map(page -> "(" + DOCS.relativize(page) + ")")
                        .filter(link -> !link.equals("(README.md)"))
                        .toList());
    }

    @Test
    void theManualIsShort() throws IOException {
        int words = 0;
        for (Path page : manual()) {
            words += all("(\\S+)", Files.readString(page)).size();
        }
        assertThat(words).isPositive().isLessThanOrEqualTo(MAX_WORDS);
    }

    /** A figure that looks like a release, such as 0.4 GB, needs a smaller unit. */
    @Test
    void theManualNamesNoRelease() throws IOException {
        for (Path page : manual()) {
            assertThat(all("(?<![\\d.])(0\\.[1-9])(?!\\d)", Files.readString(page)))
                    .as("%s: only CHANGELOG.md names releases", page)
                    .isEmpty();
        }
    }

    @Test
    void everyExitCodeErrorAndAlarmIsExplained() throws Exception {
        assertThat(explained("Exit codes")).hasSameElementsAs(constants(ExitCode.class));
        assertThat(explained("Alarms")).hasSameElementsAs(constants(SecurityAlarmSink.class));
        assertThat(explained("Errors"))
                .hasSameElementsAs(Stream.of(ApiException.Kind.values())
                        .map(ApiException.Kind::word)
                        .toList());
    }

    @Test
    void everyKindOfLineInStatusIsExplained() throws IOException {
        List<String> kinds = new ArrayList<>();
        for (Path source : Stream.concat(
                        files(Path.of("../cluster-node/src/main/java"), ".java").stream(),
                        files(Path.of("../server"), ".java").stream())
                .filter(file -> file.toString().contains("/src/main/"))
                .toList()) {
            for (String first :
                    all("(?:new (?:StatusView\\.)?Need|Fact\\.stated)\\(([^,]+),", Files.readString(source))) {
                kinds.addAll(all("\"([a-z-]+)\"", first));
            }
        }
        assertThat(explained("What needs attention")).as("docs/messages.md").hasSameElementsAs(kinds);
    }

    @Test
    void aCommandNamesWhatANewClusterHasOrItsPageAdds() throws IOException {
        List<String> given = List.of("policy keep-35-days", "device backup-media", "schedule nightly", "catalog main");
        for (Path file : files(DOCS, ".md")) {
            String page = Files.readString(file);
            for (String named : all(" --((?:policy|device|schedule|catalog) [a-z][\\w-]*)", page)) {
                assertThat(given.contains(named) || page.contains(named.replace(" ", " add ")))
                        .as("%s: %s", file, named)
                        .isTrue();
            }
        }
    }

    @Test
    void theSiteGetsTheHelpOfEachCommand(@TempDir Path folder) throws IOException {
        PrintWriter said = new PrintWriter(new StringWriter());
        assertThat(HoldfastCommand.run(said, said, "man", "--markdown", "--dir", folder.toString()))
                .isZero();
        assertThat(files(folder, ".md")).hasSize(LINE.getSubcommands().size());
        assertThat(folder.resolve("hold.md"))
                .content()
                .startsWith("# holdfast hold\n")
                .containsSubsequence("\n## holdfast hold add\n", "--piece", "Example: holdfast hold add");
    }

    /** A command in a block must be whole. A sentence may name one without what it needs. */
    private static List<String> wrongCommands(String page) {
        List<String> wrong = new ArrayList<>();
        for (List<String> words : typed(page)) {
            AdviceTest.refused(words).ifPresent(why -> wrong.add(String.join(" ", words) + ": " + why));
        }
        for (List<String> words : commands(all("`(?:\\./)?holdfast\\s([^`]+)`", page.replaceAll(BLOCK, "")))) {
            unknown(words).ifPresent(word -> wrong.add(String.join(" ", words) + ": there is no " + word));
        }
        return wrong;
    }

    private static List<List<String>> typed(String page) {
        String blocks =
                String.join("", all(BLOCK, page)).replaceAll(" *\\\\\n *", " ").replaceAll(" ; | && | \\| ", "\n");
        return commands(all("(?m)^ *(?:\\w*\\$ |\\S+# )?(?:sudo )?(?:\\S*/)?holdfast ([a-z-].*)", blocks));
    }

    /**
     * As a shell parts them, without brackets around what may be left out, redirections, and remarks. The drill is
     * not in this module.
     */
    private static List<List<String>> commands(List<String> lines) {
        return lines.stream()
                .filter(line -> !line.startsWith("drill"))
                .map(line -> line.replaceAll("[\\[\\]]| [<>#&].*| {3,}.*", ""))
                .map(line -> all("('[^']*'|\"[^\"]*\"|\\S+)", line).stream()
                        .map(word -> word.replaceAll("^['\"]|['\"]$", ""))
                        .toList())
                .toList();
    }

    private static Optional<String> unknown(List<String> words) {
        CommandLine command = LINE;
        for (String word : words) {
            CommandLine below = command.getSubcommands().get(word);
            if (below != null) {
                command = below;
            } else if (word.startsWith("--")
                    ? command.getCommandSpec().findOption(word) == null
                    : word.matches("[a-z-]+") && !command.getSubcommands().isEmpty()) {
                return Optional.of(word);
            }
        }
        return Optional.empty();
    }

    /** The first column of the tables below a heading of messages.md. */
    private static List<String> explained(String heading) throws IOException {
        String section = all("(?s)\n## " + heading + "\n(.*?)(?:\n## |$)", prose(DOCS.resolve("messages.md")))
                .getFirst();
        return all("(?m)^\\| `([^`]+)`", section);
    }

    private static List<String> constants(Class<?> type) throws IllegalAccessException {
        List<String> values = new ArrayList<>();
        for (Field field : type.getFields()) {
            values.add(String.valueOf(field.get(null)));
        }
        return values;
    }

    private static List<String> anchors(Path page) throws IOException {
        return all("(?m)^#+ (.*)", prose(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w -]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static String prose(Path page) throws IOException {
        return Files.readString(page).replaceAll(BLOCK, "");
    }

    private static List<Path> pages() throws IOException {
        return Stream.concat(Stream.of(Path.of("../README.md")), files(DOCS, ".md").stream())
                .toList();
    }

    /** The users' pages: all but those in docs/dev. */
    private static List<Path> manual() throws IOException {
        return files(DOCS, ".md").stream()
                .filter(page -> !page.startsWith(DOCS.resolve("dev")))
                .toList();
    }

    private static List<Path> files(Path folder, String ending) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(ending))
                    .sorted()
                    .toList();
        }
    }

    /** The first group of every match. */
    private static List<String> all(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
