package io.holdfast.harness;

import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.history.EnumNames;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A run's verdicts, and the folder with its history, logs and page. */
record RunResult(RunSpec spec, Path folder, List<CheckResult> checks) {
    private static final int MAX_SHOWN_PROBLEMS = 3;

    Verdict verdict() {
        return Verdict.of(checks);
    }

    /** Whether the checker that should find the planted bug has found a violation. */
    boolean foundPlantedBug() {
        Optional<String> detector = spec.bug().map(Suite::detectingWorkload).map(EnumNames::of);
        return checks.stream()
                .filter(check -> check.verdict() == Verdict.INVALID)
                .anyMatch(check -> detector.equals(Optional.of(check.name())));
    }

    String toText() {
        StringBuilder text = new StringBuilder();
        for (CheckResult check : checks) {
            text.append("  %-8s %-9s %s%n".formatted(EnumNames.of(check.verdict()), check.name(), check.summary()));
            check.problems().stream()
                    .limit(MAX_SHOWN_PROBLEMS)
                    .forEach(problem ->
                            text.append("           ! ").append(problem).append('\n'));
            if (check.problems().size() > MAX_SHOWN_PROBLEMS) {
                text.append("           ! and %d more, in result.json%n"
                        .formatted(check.problems().size() - MAX_SHOWN_PROBLEMS));
            }
        }
        return text + EnumNames.of(verdict()) + ": " + folder.resolve("report.html") + "\n";
    }

    Map<String, Object> toJson() {
        return new TreeMap<>(Map.of(
                "verdict", EnumNames.of(verdict()),
                "command", spec.command(),
                "folder", folder.toString(),
                "checks", checks.stream().map(RunResult::checkToJson).toList()));
    }

    private static Map<String, Object> checkToJson(CheckResult check) {
        return new TreeMap<>(Map.of(
                "name",
                check.name(),
                "verdict",
                EnumNames.of(check.verdict()),
                "summary",
                check.summary(),
                "problems",
                check.problems()));
    }
}
