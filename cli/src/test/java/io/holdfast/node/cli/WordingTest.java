package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Keeps the project's internal jargon out of help texts and pages. */
class WordingTest {
    private static final Pattern JARGON = Pattern.compile(
            "(?i)(?<=^|[ >\"])(data pieces?|(a|the|each|its) pieces?|holdfast pieces|the record|resource DB|lineages?|thief|mend(s|ed)?|anew|four eyes|needs? (some|any)body|(is|are) told|way home|dialled|by itself|are level|make room)\\b");

    private static List<String> jargon(String text) {
        return JARGON.matcher(text.replaceAll("\\s+", " "))
                .results()
                .map(MatchResult::group)
                .toList();
    }

    private static void check(CommandLine command) {
        assertThat(jargon(command.getUsageMessage()))
                .as(command.getCommandSpec().qualifiedName())
                .isEmpty();
        command.getSubcommands().values().forEach(WordingTest::check);
    }

    @Test
    void helpHasNoJargon() {
        check(HoldfastCommand.line());
    }

    @Test
    void templatesHaveNoJargon() throws IOException {
        for (String module : List.of("libs/web-kit", "server/console", "owner-portal")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/jte"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(jargon(Files.readString(file).replaceAll("(?s)<%--.*?--%>", "")))
                            .as("%s", file)
                            .isEmpty();
                }
            }
        }
    }

    @Test
    void helpListsTheTenCommonCommandsFirst() {
        String help = HoldfastCommand.line().getUsageMessage(CommandLine.Help.Ansi.OFF);
        List<String> listed = Pattern.compile("(?m)^  ([a-z][a-z-]+) ")
                .matcher(help)
                .results()
                .map(found -> found.group(1))
                .toList();
        assertThat(help).containsSubsequence("Common commands:", "  failover", "\nBackups:", "\nOther:");
        assertThat(String.join(" ", listed))
                .startsWith("init status client backup backups jobs find ls restore failover ");
        assertThat(listed).doesNotHaveDuplicates().contains("man").doesNotContain("pieces");
    }
}
