package io.holdfast.node.alerts;

import io.holdfast.common.LogSanitizer;
import io.holdfast.standard.Json;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One message to a data owner. Pure.
 *
 * @param id stable when any node resends the same content
 * @param portal {@code https://HOST:PORT}
 * @param news at least one, oldest first
 */
public record OwnerMessage(UUID id, String cluster, String person, String portal, List<Line> news)
        implements OutgoingMessage {
    private static final int MAX_LINES = 30;

    /**
     * One notification in the message.
     *
     * @param kind a machine-readable category
     * @param page the portal page to link to
     */
    public record Line(String kind, String text, String page) {}

    /** Sanitizes the cluster name and the lines. */
    public OwnerMessage {
        cluster = AlertLine.sanitize(cluster);
        news = news.stream()
                .map(line -> new Line(line.kind(), AlertLine.sanitize(line.text()), line.page()))
                .toList();
    }

    /** Returns the lines that fit. Successful jobs are dropped first. */
    private List<Line> visibleLines() {
        return news.stream()
                .sorted(Comparator.comparing(line -> line.kind().equals("done")))
                .limit(MAX_LINES)
                .toList();
    }

    @Override
    public String subject() {
        String moreNote = news.size() > 1 ? " And " + (news.size() - 1) + " more" : "";
        return "[Backups at %s] %s%s"
                .formatted(cluster, LogSanitizer.of(visibleLines().getFirst().text(), 120), moreNote);
    }

    @Override
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        visibleLines().forEach(line -> lines.add(line.text() + " " + portal + line.page()));
        if (news.size() > MAX_LINES) {
            lines.add("And " + (news.size() - MAX_LINES) + " more: " + portal + "/");
        }
        lines.add("Sent to " + person + ". To change that: " + portal + "/settings");
        return lines;
    }

    @Override
    public Json json() {
        return Json.object()
                .put("id", id)
                .put("cluster", cluster)
                .put("person", person)
                .put("subject", subject())
                .put("text", text())
                .put(
                        "news",
                        Json.array(visibleLines().stream()
                                .map(line -> Json.strings(
                                        Map.of("kind", line.kind(), "what", line.text(), "page", portal + line.page())))
                                .toList()))
                .put("newsCount", news.size())
                .build();
    }
}
