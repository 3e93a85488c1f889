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
 * @param news problems not yet reported to the recipients
 * @param over reported problems that are now resolved
 * @param still keys of the problems reported earlier that are not resolved
 * @param whole whether the sender speaks for the cluster, not only for itself
 * @param reminder whether its problems were reported before and are still open
 */
record AlertMessage(
        UUID id,
        String cluster,
        String node,
        String alert,
        List<AlertLine> news,
        List<AlertLine> over,
        List<String> still,
        boolean whole,
        boolean reminder)
        implements ChannelMessage {
    private static final int MOST_LINES = 60;

    /** Teams accepts 28 kB, including the JSON around the lines. */
    private static final int MOST_BYTES = 18_000;

    private static final int MOST_ITEMS = 1_000;

    AlertMessage {
        cluster = AlertLine.harmless(cluster);
        alert = AlertLine.harmless(alert);
        news = news.stream().sorted(AlertLine.ORDER).toList();
        over = over.stream().sorted(AlertLine.ORDER).toList();
    }

    /** Creates a message that is not a reminder. */
    AlertMessage(
            UUID id,
            String cluster,
            String node,
            String alert,
            List<AlertLine> news,
            List<AlertLine> over,
            List<String> still,
            boolean whole) {
        this(id, cluster, node, alert, news, over, still, whole, false);
    }

    boolean isAllWell() {
        return whole && news.isEmpty() && still.isEmpty();
    }

    /** Returns {@code critical} or {@code warning}, or {@code over} if there are no new problems. */
    @Override
    public String severity() {
        return news.isEmpty() ? "over" : AlertResource.word(news.getFirst().severity());
    }

    /** Built only from kinds and names, never from client-supplied text. */
    @Override
    public String subject() {
        List<AlertLine> about = news.isEmpty() ? over : news;
        return "[Holdfast "
                + cluster
                + "] "
                + (reminder ? "Still open: " : "")
                + (isAllWell()
                        ? "All problems are resolved"
                        : severity().toUpperCase(Locale.ROOT)
                                + " "
                                + LogSanitizer.of(about.getFirst().key(), 80)
                                + (about.size() > 1
                                        ? ", and " + (about.size() - 1) + " more"
                                        : ""));
    }

    @Override
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        Map<String, Integer> left = new TreeMap<>();
        int bytes = 0;
        for (int i = 0; i < news.size() + over.size(); i++) {
            boolean isNew = i < news.size();
            AlertLine notice = isNew ? news.get(i) : over.get(i - news.size());
            String line =
                    isNew
                            ? notice.severity() + " " + notice.what() + ". Next: " + notice.next()
                            : "OVER " + notice.key();
            bytes += Json.of(line).print().getBytes(StandardCharsets.UTF_8).length;
            if (i < MOST_LINES && bytes <= MOST_BYTES) {
                lines.add(line);
            } else {
                left.merge(isNew ? notice.kind() : "over", 1, Integer::sum);
            }
        }
        if (!left.isEmpty()) {
            lines.add(
                    left.entrySet().stream()
                            .map(e -> e.getValue() + " " + e.getKey())
                            .collect(
                                    Collectors.joining(
                                            ", ", "And more: ", ". See: holdfast status")));
        }
        if (!still.isEmpty()) {
            lines.add(
                    Counts.of(still.size(), "earlier problem")
                            + " may still be open: "
                            + LogSanitizer.of(String.join(", ", still), 300)
                            + ". See: holdfast status");
        } else if (isAllWell()) {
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
                .put("allWell", isAllWell())
                .put("stillOpen", still.size())
                .put("news", items(news))
                .put("newsCount", news.size())
                .put("over", items(over))
                .put("overCount", over.size())
                .put("reminder", reminder)
                .build();
    }

    private static Json items(List<AlertLine> notices) {
        return Json.array(
                notices.stream()
                        .limit(MOST_ITEMS)
                        .map(n ->
                                Json.strings(
                                        Map.of(
                                                "kind",
                                                n.kind(),
                                                "subject",
                                                n.subject(),
                                                "severity",
                                                AlertResource.word(n.severity()),
                                                "what",
                                                n.what(),
                                                "next",
                                                n.next())))
                        .toList());
    }
}
