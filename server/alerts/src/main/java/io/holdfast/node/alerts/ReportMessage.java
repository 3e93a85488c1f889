package io.holdfast.node.alerts;

import io.holdfast.node.api.AdminReport;
import io.holdfast.node.api.AdminReportText;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The administrator's report as a message. Pure.
 *
 * @param id the same for each attempt to send the report of one period, by any node
 */
record ReportMessage(
        UUID id, String cluster, String node, String alert, AlertTimes.Report frequency, AdminReport report)
        implements ChannelMessage {
    private static final int MAX_CLIENTS = 40;

    /** Keeps the message, including its subject and last line, within Slack's 50 blocks. */
    private static final int MAX_LINES = 90;

    ReportMessage {
        cluster = AlertLine.sanitize(cluster);
        alert = AlertLine.sanitize(alert);
    }

    @Override
    public String severity() {
        return "report";
    }

    @Override
    public String subject() {
        return "[Holdfast %s] %s report: %s"
                .formatted(
                        cluster,
                        frequency == AlertTimes.Report.DAILY ? "Daily" : "Weekly",
                        AdminReportText.headline(report));
    }

    @Override
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        AdminReportText.lines(report, MAX_CLIENTS).stream()
                .limit(MAX_LINES)
                .forEach(line -> lines.add(AlertLine.sanitize(line)));
        lines.add("Sent by node " + node + " for alert " + alert + ".");
        return lines;
    }

    /** Uses the same fields as an alert message, so that one receiver can parse both. */
    @Override
    public Json json() {
        return Json.object()
                .put("id", id)
                .put("cluster", cluster)
                .put("node", node)
                .put("alert", alert)
                .put("severity", severity())
                .put("subject", subject())
                .put("text", text())
                .put("allWell", report.problems().isEmpty())
                .put("stillOpen", report.problems().size())
                .put("news", Json.array(List.of()))
                .put("newsCount", 0)
                .put("over", Json.array(List.of()))
                .put("overCount", 0)
                .put("reminder", false)
                .build();
    }
}
