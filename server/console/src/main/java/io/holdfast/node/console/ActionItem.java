package io.holdfast.node.console;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A problem from {@code status}, reworded for a page, with a button in place of its command. Pure.
 *
 * @param page where the user can resolve it
 */
public record ActionItem(String text, String button, String page) {
    private static final String CLIENT_PREFIX = "client ";
    private static final Pattern TIMESTAMP_PATTERN =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\dZ");
    private static final Pattern JOB_COMMAND_PATTERN =
            Pattern.compile("holdfast jobs [0-9a-f-]{36}");

    /** Patterns of command-line wording, each with its replacement on a page. */
    private static final List<Map.Entry<Pattern, String>> REPLACEMENTS =
            List.of(
                    replacement(" \\((holdfast[a-z ]+|--[a-z-]+)\\)", ""),
                    replacement("^RPO AT RISK", "Not safe at both sites"),
                    replacement("replication is [A-Z_]+, ", ""),
                    replacement("data piece", "backup"),
                    replacement(
                            "ack policy protection: writes are refused",
                            "changes are refused until both sites have them"),
                    replacement(
                            "was fenced by (?:epoch|failover) \\S+:",
                            "was replaced by the other site:"),
                    replacement("has reconciled", "has caught up"),
                    replacement(" FAILED\\b", " failed"),
                    replacement(" (CANCELLED|CHECKPOINTED)\\b", " was stopped"),
                    replacement(" COMPLETE(_WITH_WARNINGS)?\\b", " is incomplete"),
                    replacement("^ALARM", "Alarm about"));

    private static Map.Entry<Pattern, String> replacement(String regex, String pageText) {
        return Map.entry(Pattern.compile(regex), pageText);
    }

    public static ActionItem of(Need need) {
        String text = toPageText(need.what());
        if (JOB_COMMAND_PATTERN.matcher(need.next()).matches()) {
            return new ActionItem(text, "See why", "/jobs/" + lastWord(need.next()));
        }
        if (need.kind().matches("not-certified|owner-asks")) {
            return new ActionItem(
                    text,
                    "Read and answer",
                    PageLinks.to(
                            "/do/owner/messages",
                            "0",
                            need.subject().substring(CLIENT_PREFIX.length())));
        }
        if (need.subject().startsWith(CLIENT_PREFIX)) {
            return new ActionItem(
                    text,
                    "See the client",
                    PageLinks.clientPage(need.subject().substring(CLIENT_PREFIX.length())));
        }
        return switch (need.kind()) {
            case "active-silent", "waits" -> new ActionItem(text, "Go to takeover", "/takeover");
            case "rpo-at-risk", "fenced", "returned", "not-shipped", "stuck" ->
                    new ActionItem(text, "See the sites", "/dr");
            case "bucket",
                    "damage",
                    "deletion-fails",
                    "deletion-waits",
                    "device-elsewhere",
                    "disk",
                    "index",
                    "pool-member",
                    "storage-lost",
                    "record-not-copied" ->
                    new ActionItem(text, "See the storage", "/storage");
            case "no-alert" -> new ActionItem(text, "Add an alert", "/alerts");
            case "rehearsal-due", "rehearsal-failed" ->
                    new ActionItem(text, "See the rehearsals", "/dr");
            case "mass-expiry" -> new ActionItem(text, "See what goes", "/storage");
            case "group-incomplete" -> new ActionItem(text, "See the jobs", "/jobs");
            case "address-chain" -> new ActionItem(text, "See the addresses", "/replication");
            case "alarm", "audit-not-kept" -> new ActionItem(text, "See the audit log", "/audit");
            case "row-set-aside" -> new ActionItem(text, "See the catalogs", "/catalogs");
            case "clock", "console", "flood", "unreachable", "no-answer", "site-leaves" ->
                    new ActionItem(text, "See the nodes", "/cluster");
            case "certificate" -> new ActionItem(text, "See the certificates", "/keys");
            case "plan-stopped", "plan-test" ->
                    new ActionItem(
                            text,
                            "See the run",
                            "/plans/runs/" + PageLinks.urlEncode(lastWord(need.next())));
            case "approval" ->
                    new ActionItem(
                            text,
                            "Decide",
                            "/approvals/" + PageLinks.urlEncode(lastWord(need.subject())));
            default -> new ActionItem(text, "Look", "/alerts");
        };
    }

    private static String lastWord(String text) {
        return text.substring(text.lastIndexOf(' ') + 1);
    }

    /** Rewords a status line for a page. Text from the first quotation mark on is user input, and stays unchanged. */
    public static String toPageText(String line) {
        int quote = line.contains("\"") ? line.indexOf('"') : line.length();
        String unquoted =
                TIMESTAMP_PATTERN
                        .matcher(line.substring(0, quote))
                        .replaceAll(time -> formatDate(time.group()));
        for (Map.Entry<Pattern, String> word : REPLACEMENTS) {
            unquoted = word.getKey().matcher(unquoted).replaceAll(word.getValue());
        }
        return unquoted + line.substring(quote);
    }

    private static String formatDate(String time) {
        try {
            return PageFormat.date(Moment.at(Instant.parse(time)));
        } catch (DateTimeParseException e) {
            return time;
        }
    }
}
