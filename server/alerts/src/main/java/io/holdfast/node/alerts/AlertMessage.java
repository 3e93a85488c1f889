package io.holdfast.node.alerts;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.Counts;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * One alert message, in each of its formats. Pure. Each form is bounded, and says what it leaves out; none is read as markup.
 *
 * @param id stable when any node resends the same content
 * @param newProblems problems not yet reported to the recipients
 * @param resolved reported problems that are now resolved
 * @param stillOpen keys of the problems reported earlier that are not resolved
 * @param clusterWide whether the sender speaks for the cluster, not only for itself
 * @param reminder whether its problems were reported before and are still open
 */
record AlertMessage(
        UUID id,
        String cluster,
        String node,
        String alert,
        List<AlertLine> newProblems,
        List<AlertLine> resolved,
        List<String> stillOpen,
        boolean clusterWide,
        boolean reminder)
        implements ChannelMessage {
    private static final int MAX_LINES = 60;

    /** Teams accepts 28 kB, including the JSON around the lines. */
    private static final int MAX_BYTES = 18_000;

    private static final int MAX_JSON_ITEMS = 1_000;

    AlertMessage {
        cluster = AlertLine.sanitize(cluster);
        alert = AlertLine.sanitize(alert);
        newProblems = newProblems.stream().sorted(AlertLine.ORDER).toList();
        resolved = resolved.stream().sorted(AlertLine.ORDER).toList();
    }

    boolean isAllClear() {
        return clusterWide && newProblems.isEmpty() && stillOpen.isEmpty();
    }

    /** Returns {@code critical} or {@code warning}, or {@code over} if there are no new problems. */
    @Override
    public String severity() {
        return newProblems.isEmpty()
                ? "over"
                : AlertResource.word(newProblems.getFirst().severity());
    }

    /** Built only from kinds and names, never from client-supplied text. */
    @Override
    public String subject() {
        List<AlertLine> about = newProblems.isEmpty() ? resolved : newProblems;
        String moreNote = about.size() > 1 ? ", and " + (about.size() - 1) + " more" : "";
        String headline = isAllClear()
                ? "All problems are resolved"
                : "%s %s%s"
                        .formatted(
                                severity().toUpperCase(Locale.ROOT),
                                LogSanitizer.of(about.getFirst().key(), 80),
                                moreNote);
        return "[Holdfast %s] %s%s".formatted(cluster, reminder ? "Still open: " : "", headline);
    }

    @Override
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        Map<String, Integer> left = new TreeMap<>();
        int bytes = 0;
        for (int i = 0; i < newProblems.size() + resolved.size(); i++) {
            boolean isNew = i < newProblems.size();
            AlertLine notice = isNew ? newProblems.get(i) : resolved.get(i - newProblems.size());
            String line = isNew
                    ? notice.severity() + " " + notice.what() + ". Next: " + notice.next()
                    : "OVER " + notice.key();
            bytes += Json.of(line).print().getBytes(StandardCharsets.UTF_8).length;
            if (i < MAX_LINES && bytes <= MAX_BYTES) {
                lines.add(line);
            } else {
                left.merge(isNew ? notice.kind() : "over", 1, Integer::sum);
            }
        }
        if (!left.isEmpty()) {
            lines.add(left.entrySet().stream()
                    .map(e -> e.getValue() + " " + e.getKey())
                    .collect(Collectors.joining(", ", "And more: ", ". See: holdfast status")));
        }
        if (!stillOpen.isEmpty()) {
            lines.add(Counts.of(stillOpen.size(), "earlier problem")
                    + " may still be open: "
                    + LogSanitizer.of(String.join(", ", stillOpen), 300)
                    + ". See: holdfast status");
        } else if (isAllClear()) {
            lines.add("No open problems for this alert.");
        }
        lines.add("Sent by node " + node + " for alert " + alert + ".");
        return lines;
    }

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
                .put("allWell", isAllClear())
                .put("stillOpen", stillOpen.size())
                .put("news", items(newProblems))
                .put("newsCount", newProblems.size())
                .put("over", items(resolved))
                .put("overCount", resolved.size())
                .put("reminder", reminder)
                .build();
    }

    private static Json items(List<AlertLine> notices) {
        return Json.array(
                notices.stream().limit(MAX_JSON_ITEMS).map(AlertMessage::item).toList());
    }

    private static Json item(AlertLine line) {
        return Json.strings(Map.of(
                "kind",
                line.kind(),
                "subject",
                line.subject(),
                "severity",
                AlertResource.word(line.severity()),
                "what",
                line.what(),
                "next",
                line.next()));
    }
}
