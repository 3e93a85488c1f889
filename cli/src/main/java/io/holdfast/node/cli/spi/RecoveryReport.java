package io.holdfast.node.cli.spi;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.CommandOutput;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The actions and findings of a {@link RecoveryRunner} command, for people and for programs. Not thread-safe. */
public final class RecoveryReport {
    private static final int MAX_PROBLEMS_LISTED = 100;
    private static final int MAX_PROBLEM_CHARS = 1_000;

    private final Consumer<String> progress;
    private final Map<String, Object> jsonFields = new LinkedHashMap<>();
    private final List<String> lines = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> nextSteps = new ArrayList<>();
    private long problemCount;

    public RecoveryReport(Consumer<String> progress) {
        this.progress = progress;
    }

    /** Shows the current activity, which does not become part of the report. */
    public void progress(String line) {
        progress.accept(line);
    }

    /** Adds a result, as a line for text output and as fields for JSON output. */
    public void addResult(String line, Map<String, ?> fields) {
        lines.add(line);
        jsonFields.putAll(new TreeMap<>(fields));
    }

    /** Adds a problem. All are counted, and the first hundred are listed, sanitized because they may contain text from a client. */
    public void addProblem(String message) {
        if (problemCount++ < MAX_PROBLEMS_LISTED) {
            problems.add(LogSanitizer.of(message, MAX_PROBLEM_CHARS));
        }
    }

    /** Whether there was no problem so far. */
    public boolean isClean() {
        return problemCount == 0;
    }

    public void addNextStep(String step) {
        nextSteps.add(step);
    }

    public void print(CommandOutput output) {
        Map<String, Object> value = new LinkedHashMap<>(jsonFields);
        value.put("problemCount", problemCount);
        value.put("problems", problems);
        value.put("next", nextSteps);
        List<String> text = new ArrayList<>(lines);
        problems.forEach(problem -> text.add("! " + problem));
        if (problemCount > MAX_PROBLEMS_LISTED) {
            text.add("! and " + CliFormat.count(problemCount - MAX_PROBLEMS_LISTED) + " more");
        }
        nextSteps.forEach(step -> text.add("Next: " + step));
        output.result(value, String.join("\n", text));
    }
}
