package io.holdfast.harness.report;

import static io.holdfast.harness.report.Svg.escape;

import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.RecoveryTimes;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Renders the report of a chaos run as a self-contained HTML page without scripts. */
public final class ReportPage {
    private static final int SHOWN_PROBLEMS = 10;

    private static final String STYLE = """
            body { font: 14px/1.45 system-ui, sans-serif; color: #1c2330; max-width: 1200px; margin: 24px auto; padding: 0 16px }
            h1 { font-size: 24px; margin: 0 } h2 { font-size: 17px; margin: 26px 0 6px } p { margin: 6px 0 }
            code { overflow-wrap: anywhere } table { border-collapse: collapse; width: 100% } ul { margin: 2px 0 }
            td, th { text-align: left; vertical-align: top; padding: 3px 14px 3px 0; border-top: 1px solid #e1e5eb }
            b.valid { color: #146c38 } b.invalid { color: #b3261e } b.unknown { color: #8a5a00 }
            svg { width: 100%; font-size: 11px; fill: #1c2330 } .name { font-weight: 600; font-size: 13px }
            .middle { text-anchor: middle } .end { text-anchor: end } .label { pointer-events: none }
            .rule { fill: #e1e5eb } .shade { fill: #f3ebfb } .legend span { margin-right: 14px; white-space: nowrap }
            i { display: inline-block; width: 11px; height: 11px; margin-right: 4px; background: var(--c) }
            rect:not(.rule, .shade) { fill: var(--c) }
            .fault { --c: #d7bdf2 } .active { --c: #9fdcb4 } .standby { --c: #c5dcf5 } .changing { --c: #f8d57e }
            .silent { --c: #8b93a1 } .exit { --c: #000 } .ok { --c: #1f8a4c } .failed { --c: #d2453a }
            .unknown { --c: #e69500 } .job { --c: #2f6fc4 }
            .figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(240px, 1fr)); gap: 24px } figure { margin: 0 }
            """;

    private ReportPage() {}

    public static String render(
            String command, List<CheckResult> checks, List<String> machines, List<Operation> history) {
        Timeline timeline = new Timeline(history);
        List<RecoveryTimes> times =
                Operation.successful(history, OperationType.WRITE).isEmpty() ? List.of() : RecoveryTimes.of(history);
        return "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">"
                + "<title>Chaos run: "
                + EnumNames.of(Verdict.of(checks))
                + "</title><style>"
                + STYLE
                + "</style>"
                + "<h1>Chaos run: "
                + verdict(Verdict.of(checks))
                + "</h1><p><code>"
                + escape(command)
                + "</code></p>"
                + "<h2>Checks</h2><table>"
                + checks.stream().map(ReportPage::checkRow).collect(Collectors.joining())
                + "</table>"
                + "<h2>Machines</h2>"
                + legend(
                        "fault:fault",
                        "active:active",
                        "standby:standby",
                        "changing:changing role",
                        "silent:no answer",
                        "exit:exit",
                        "ok:operation ok",
                        "failed:failed",
                        "unknown:unknown")
                + timeline.renderLanes(machines)
                + "<h2>Latency</h2>"
                + legend("ok:write", "job:backup or restore", "failed:failed", "unknown:unknown")
                + timeline.renderLatencies()
                + "<h2>Recovery</h2><p>RTO: from a fault to the first success that began after it. RPO: how long writes were acknowledged at one site only.</p><div class=\"figures\">"
                + histogram("RTO, write", times, RecoveryTimes::writeRto)
                + histogram("RTO, restore", times, RecoveryTimes::restoreRto)
                + histogram("RTO, backup", times, RecoveryTimes::backupRto)
                + histogram("RPO", times, one -> OptionalDouble.of(one.rpo()))
                + "</div><h2>Faults</h2><table><tr><th>Start<th>End<th>Fault<th>Machines<th>Evidence"
                + Operation.ofType(history, OperationType.FAULT).stream()
                        .map(ReportPage::faultRow)
                        .collect(Collectors.joining())
                + "</table></html>\n";
    }

    private static String verdict(Verdict verdict) {
        return "<b class=\"%1$s\">%1$s</b>".formatted(EnumNames.of(verdict));
    }

    private static String checkRow(CheckResult check) {
        int more = check.problems().size() - SHOWN_PROBLEMS;
        String problems = check.problems().stream()
                        .limit(SHOWN_PROBLEMS)
                        .map(problem -> "<li>" + escape(problem))
                        .collect(Collectors.joining())
                + (more > 0 ? "<li>and " + more + " more, in result.json" : "");
        return "<tr><td>%s<th>%s<td>%s%s"
                .formatted(
                        verdict(check.verdict()),
                        escape(check.name()),
                        escape(check.summary()),
                        problems.isEmpty() ? "" : "<ul>" + problems + "</ul>");
    }

    private static String faultRow(Operation fault) {
        return String.format(
                Locale.ROOT,
                "<tr><td>%.1f s<td>%.1f s<td>%s<td>%s<td>%s",
                fault.start() / 1e6,
                fault.end() / 1e6,
                escape(fault.text("fault") + ":" + fault.text("target")),
                escape(String.join(", ", fault.list("machines"))),
                escape(fault.text("evidence") + fault.text("error")));
    }

    /** Renders a chart's legend from entries of the form {@code cssClass:label}. */
    private static String legend(String... entries) {
        StringBuilder html = new StringBuilder("<p class=\"legend\">");
        for (String entry : entries) {
            String[] parts = entry.split(":");
            html.append("<span><i class=\"%s\"></i>%s</span> ".formatted(parts[0], parts[1]));
        }
        return html + "</p>";
    }

    private static String histogram(
            String title, List<RecoveryTimes> times, Function<RecoveryTimes, OptionalDouble> figure) {
        return Histogram.render(
                title,
                times.stream()
                        .flatMapToDouble(one -> figure.apply(one).stream())
                        .toArray());
    }
}
