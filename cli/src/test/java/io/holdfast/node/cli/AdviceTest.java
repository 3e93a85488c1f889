package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogException;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.modeswitch.AddressResolver;
import io.holdfast.reader.StoreSet;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.StringEntry;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Every command that a message of the program tells somebody to type: it exists, takes what the message
 * gives it, and is whole. Read from the compiled classes of all modules, so that a new message is seen,
 * too.
 */
class AdviceTest {
    /** Names of formats and certificates, what a server logs when it starts, and talk of the command itself. */
    private static final Pattern NO_ADVICE =
            Pattern.compile("[a-z]+( [a-z]+)? \\d|[\\u0001\\d].*|(server|agent)(:| \\u0001).*"
                    + "|(command|has|init\\.)\\b.*|init\\. .*");

    /** One for what a message fills in, or writes in capitals for the reader to fill in. */
    private static final List<String> VALUES =
            List.of("0192f3c1-0000-7000-8000-000000000000", "local", "10.0.0.1:6543", "7");

    private static final CommandLine LINE = HoldfastCommand.line();

    private static final Pattern ADVICE = Pattern.compile("(?<!O=)\\bholdfast ([^\\n]+)");

    @Test
    void everyCommandThatAMessageNamesCanBeTyped() throws Exception {
        List<String> wrong = new ArrayList<>();
        int found = 0;
        for (String text : texts()) {
            Matcher named = ADVICE.matcher(text);
            int from = 0;
            while (named.find(from)) {
                from = named.start(1);
                if (NO_ADVICE.matcher(named.group(1)).matches()) {
                    continue;
                }
                found++;
                String advice = named.group(1);
                problem(advice)
                        .ifPresent(p -> wrong.add(
                                p + "\n    in: " + text.replace('\u0001', '*').strip()));
            }
        }
        assertThat(wrong).isEmpty();
        assertThat(found).as("messages that name a command").isGreaterThan(100);
    }

    @Test
    void aWrongCommandIsDetected() {
        assertThat(problem("storage list)")).isEmpty();
        assertThat(problem("restore \u0001 --to CLIENT --target \u0001.")).isEmpty();
        assertThat(problem("status and the log of node \u0001")).isEmpty();
        assertThat(problem("storages list")).isPresent();
        assertThat(problem("storage")).isPresent();
        assertThat(problem("status --all")).isPresent();
        assertThat(problem("client revoke")).isPresent();
        assertThat(problem("gc status \u0001")).isPresent();
    }

    /**
     * What is wrong with a command in a sentence. It ends where the sentence does, or with the first
     * plain word that is none of its.
     */
    private static Optional<String> problem(String sentence) {
        List<String> words = new ArrayList<>();
        for (String word : sentence.replace("%n", "").split(" ", -1)) {
            String bare = word.replaceFirst("[.,;:)'\"]+$", "");
            words.add(bare);
            if (!bare.equals(word)) {
                break;
            }
        }
        String last = "";
        for (int length = words.size(); length > 0; length--) {
            Optional<String> refused = refused(words.subList(0, length));
            if (refused.isPresent()) {
                last = refused.get();
            } else if (length < words.size() && isMeant(words.get(length))) {
                break;
            } else {
                return Optional.empty();
            }
        }
        return Optional.of("holdfast " + String.join(" ", words).replace('\u0001', '*') + ": " + last);
    }

    /** Whether a word can only be a part of the command. */
    private static boolean isMeant(String word) {
        return word.startsWith("--") || isValue(word);
    }

    private static boolean isValue(String word) {
        return word.isEmpty() || word.contains("\u0001") || word.matches("%s|[A-Z]{2,}(:[A-Z]+)?");
    }

    /** What the parser of the command line says, with the kindest values; empty: it takes it. */
    static Optional<String> refused(List<String> words) {
        String why = "";
        for (String first : VALUES) {
            for (String others : VALUES) {
                List<String> typed = new ArrayList<>();
                String value = first;
                for (String word : words) {
                    typed.add(isValue(word) ? value : word);
                    value = isValue(word) ? others : value;
                }
                try {
                    CommandLine.ParseResult parsed = LINE.parseArgs(typed.toArray(String[]::new));
                    while (parsed.hasSubcommand()) {
                        parsed = parsed.subcommand();
                    }
                    if (parsed.isUsageHelpRequested() || parsed.commandSpec().userObject() instanceof Callable<?>) {
                        return Optional.empty();
                    }
                    why = "which command of " + parsed.commandSpec().qualifiedName() + "?";
                } catch (CommandLine.ParameterException e) {
                    why = String.valueOf(e.getMessage());
                }
            }
        }
        return Optional.of(why);
    }

    /** All texts in the classes of the program, with U+0001 where one is filled in. */
    private static NavigableSet<String> texts() throws IOException, URISyntaxException {
        TreeSet<String> texts = new TreeSet<>();
        // One class for each module that speaks to people, or whose exceptions reach them.
        for (Class<?> one : List.of(
                Resource.class,
                ClientKeys.class,
                AddressResolver.class,
                UnreadableFileExplainer.class,
                ClusterState.class,
                CatalogException.class,
                ForeignBackup.class,
                StoreSet.class,
                HoldfastCommand.class)) {
            URI place = one.getProtectionDomain().getCodeSource().getLocation().toURI();
            int before = texts.size();
            if (Files.isDirectory(Path.of(place))) {
                collect(Path.of(place), texts);
            } else {
                try (FileSystem jar = FileSystems.newFileSystem(Path.of(place))) {
                    collect(jar.getPath("/"), texts);
                }
            }
            assertThat(texts.size()).as("texts of %s", place).isGreaterThan(before);
        }
        return texts;
    }

    private static void collect(Path classes, NavigableSet<String> texts) throws IOException {
        try (Stream<Path> files = Files.walk(classes)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                if (file.toString().endsWith(".class")) {
                    ClassFile.of()
                            .parse(Files.readAllBytes(file))
                            .constantPool()
                            .forEach(entry -> {
                                if (entry instanceof StringEntry text) {
                                    texts.add(text.stringValue());
                                }
                            });
                }
            }
        }
    }
}
