package io.holdfast.node.alerts;

import io.holdfast.standard.Json;
import java.util.List;
import java.util.UUID;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** A message in the forms that {@link MultiChannelAlertTransport} sends. None is read as markup. */
interface OutgoingMessage {
    /** Slack takes 3,000 characters in a block, and 50 blocks. */
    int LINES_PER_BLOCK = 2;

    /** Returns an id that stays the same when the same content is resent. */
    UUID id();

    String subject();

    /** Returns the body, short enough for every format. */
    List<String> lines();

    /** Returns the payload for webhooks and programs. */
    Json json();

    default String text() {
        return String.join("\n", lines()) + "\n";
    }

    /** Returns the Slack payload, as plain-text blocks. */
    default Json toSlack() {
        List<Json.Obj> blocks = subjectAndLines()
                .gather(Gatherers.windowFixed(LINES_PER_BLOCK))
                .map(some -> objectOfType("plain_text")
                        .put("text", String.join("\n", some))
                        .put("emoji", false)
                        .build())
                .map(text -> objectOfType("section").put("text", text).build())
                .toList();
        return Json.object()
                .put("text", subject())
                .put("mrkdwn", false)
                .put("unfurl_links", false)
                .put("blocks", Json.array(blocks))
                .build();
    }

    /** Returns the Teams payload: an Adaptive Card of text runs, which unlike text blocks are not parsed as Markdown. */
    default Json toTeams() {
        List<Json.Obj> body = subjectAndLines()
                .map(line -> objectOfType("TextRun").put("text", line).build())
                .map(run -> objectOfType("RichTextBlock")
                        .put("inlines", Json.array(List.of(run)))
                        .build())
                .toList();
        Json card = objectOfType("AdaptiveCard")
                .put("version", "1.2")
                .put("body", Json.array(body))
                .build();
        Json attachment = Json.object()
                .put("contentType", "application/vnd.microsoft.card.adaptive")
                .put("content", card)
                .build();
        return objectOfType("message")
                .put("attachments", Json.array(List.of(attachment)))
                .build();
    }

    private Stream<String> subjectAndLines() {
        return Stream.concat(Stream.of(subject()), lines().stream());
    }

    private static Json.Builder objectOfType(String type) {
        return Json.object().put("type", type);
    }
}
