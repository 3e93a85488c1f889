package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.ClusterWaits;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A page of docs/runbooks, and a reader who types all of it, in its order.
 *
 * <p>In a block, a line with a prompt ({@code $} or {@code root@l1#}) is a command, which must succeed. Each line
 * below it must be in what it prints: {@code ...} stands for anything, and {@code ID} for a UUID that
 * later commands use. The command {@code LINE} is the next one that was printed to be pasted.
 * A command is typed once, unless its comment says {@code repeat until}.
 */
final class Runbook {
    private static final Path FOLDER = Path.of("../docs/runbooks");

    private static final Pattern TO_PASTE = Pattern.compile("Paste this .*\\s+(.*)");
    private static final Pattern TYPED = Pattern.compile("(?:\\$|\\w+@(\\S+)[#$]) (.*?)(?: +# (.*))?");

    private final Deque<Step> steps = new ArrayDeque<>();
    private final Deque<String> toPaste = new ArrayDeque<>();
    private final Map<String, String> values;
    private final Keyboard keyboard;

    /** Where commands are typed. */
    interface Keyboard {
        /** Runs one at the machine that its prompt names; at the operator's, when that is empty. */
        Result type(String machine, String command) throws Exception;
    }

    private record Step(
            String place, String heading, String machine, String command, boolean repeated, List<String> prints) {}

    /**
     * Reads a page.
     *
     * @param values what the reader has in place of the page's examples
     */
    Runbook(String page, Map<String, String> values, Keyboard keyboard) throws IOException {
        this.values = new HashMap<>(values);
        this.keyboard = keyboard;
        String heading = "";
        boolean inBlock = false;
        int number = 0;
        for (String line : Files.readAllLines(FOLDER.resolve(page))) {
            String place = page + ":" + ++number;
            Matcher typed = TYPED.matcher(line);
            if (line.startsWith("```")) {
                inBlock = !inBlock;
            } else if (inBlock && typed.matches()) {
                steps.add(new Step(
                        place,
                        heading,
                        typed.group(1) == null ? "" : typed.group(1),
                        typed.group(2),
                        line.contains("# repeat until"),
                        new ArrayList<>()));
            } else if (inBlock) {
                steps.getLast().prints().add(line);
            } else if (line.startsWith("#")) {
                heading = line;
            }
        }
    }

    /** Types everything before the heading that ends so: there the world has to do its part. */
    void followUpTo(String heading) throws Exception {
        assertThat(steps).as(heading).anyMatch(step -> step.heading().endsWith(heading));
        while (!steps.getFirst().heading().endsWith(heading)) {
            follow(steps.removeFirst());
        }
    }

    /** Types all the rest. */
    void follow() throws Exception {
        assertThat(steps).isNotEmpty();
        while (!steps.isEmpty()) {
            follow(steps.removeFirst());
        }
    }

    private void follow(Step step) throws Exception {

        String command = step.command().equals("LINE") ? toPaste.removeFirst() : filled(step.command());
        if (step.repeated()) {
            ClusterWaits.atMost(Duration.ofMinutes(2)).untilAsserted(() -> type(step, command));
        } else {
            type(step, command);
        }
    }

    private void type(Step step, String command) throws Exception {
        Result said = keyboard.type(filled(step.machine()), command);
        String printed = said.err() + said.out();
        String told = "%s: %s -> %d%n%s".formatted(step.place(), command, said.exit(), printed);
        boolean done = said.exit() == ExitCode.DONE
                || (said.exit() == ExitCode.NEEDS_ATTENTION && command.startsWith("holdfast status"));
        if (!done || !step.prints().stream().allMatch(line -> isIn(line, printed))) {
            throw new AssertionError(told + "The page promises success, and " + step.prints());
        }
        System.out.println(told);
        TO_PASTE.matcher(printed).results().forEach(line -> toPaste.add(line.group(1)));
    }

    /** Whether a line of the page was printed; then its ID is known. */
    private boolean isIn(String line, String printed) {
        List<String> words = List.of(line.strip().split(" +"));
        String regex = words.stream().map(this::regex).collect(Collectors.joining(" *"));
        Matcher found = Pattern.compile(regex).matcher(printed);
        if (!found.find()) {
            return false;
        }
        if (words.contains("ID")) {
            values.put("ID", found.group(1));
        }
        return true;
    }

    private String regex(String word) {
        return switch (word) {
            case "ID" -> "([0-9a-f-]{36})";
            case "..." -> ".*";
            default -> Pattern.quote(filled(word));
        };
    }

    private String filled(String text) {
        String any = values.keySet().stream()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .map(Pattern::quote)
                .collect(Collectors.joining("|"));
        return Pattern.compile(any)
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(values.get(found.group())));
    }
}
