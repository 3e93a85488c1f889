package io.holdfast.node.console;

import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.standard.Rights;
import io.holdfast.web.page.PageLinks;
import io.holdfast.web.page.PageText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A problem from {@code status}, reworded for a page, with a button in place of its command. Pure.
 *
 * @param page where the user can resolve it; empty for a note that only informs
 */
public record ActionItem(String text, String button, String page) {
    private static final String CLIENT_PREFIX = "client ";
    private static final Pattern RESTORE_COMMAND_PATTERN = Pattern.compile("holdfast restore '?([0-9a-f-]{36})");
    private static final Pattern JOB_COMMAND_PATTERN = Pattern.compile("holdfast jobs [0-9a-f-]{36}");

    /** Patterns of command-line wording, each with its replacement on a page. */
    private static final List<Map.Entry<Pattern, String>> REPLACEMENTS = List.of(
            replacement(" \\((holdfast[a-z ]+|--[a-z-]+)\\)", ""),
            replacement("(?s)\\. To get it: holdfast restore .*(?=\\. Merge what)", ""),
            replacement("^UNPROTECTED: this", "This"),
            replacement("^RPO AT RISK", "Not safe at both sites"),
            replacement("replication is [A-Z_]+, ", ""),
            replacement("data piece", "backup"),
            replacement("ack policy protection: writes are refused", "changes are refused until both sites have them"),
            replacement("was fenced by (?:epoch|failover) \\S+:", "was replaced by the other site:"),
            replacement("has reconciled", "has caught up"),
            replacement(" FAILED\\b", " failed"),
            replacement(" (CANCELLED|CHECKPOINTED)\\b", " was stopped"),
            replacement(" COMPLETE(_WITH_WARNINGS)?\\b", " is incomplete"),
            replacement("^ALARM", "Alarm about"));

    private static Map.Entry<Pattern, String> replacement(String regex, String pageText) {
        return Map.entry(Pattern.compile(regex), pageText);
    }

    /** A problem without a remedy in the console leads to the page that shows its command. */
    public static ActionItem of(Need need) {
        CommandLink remedy = remedy(need).orElse(new CommandLink("Look", "/alerts"));
        return new ActionItem(toPageText(need.what()), remedy.label(), remedy.page());
    }

    /** Returns the notes of the status, each with the form of its command. A user with a scope gets only one, about that scope, which is left out. */
    public static List<ActionItem> ofNotes(StatusView status, boolean canViewAll) {
        return canViewAll ? status.notes().stream().map(ActionItem::ofNote).toList() : List.of();
    }

    private static ActionItem ofNote(String note) {
        return CommandLink.lastIn(note)
                .map(link -> new ActionItem(
                        toPageText(note.replaceFirst("[.;] (Next|[Ss]ee): holdfast .*", "")),
                        link.label(),
                        link.page()))
                .orElseGet(() -> new ActionItem(toPageText(note), "", ""));
    }

    private static Optional<CommandLink> remedy(Need need) {
        if (JOB_COMMAND_PATTERN.matcher(need.next()).matches()) {
            return to("See why", "/jobs/" + lastWord(need.next()));
        }
        String name = need.subject().substring(need.subject().indexOf(' ') + 1);
        boolean isOfClient = need.subject().startsWith(CLIENT_PREFIX);
        Optional<CommandLink> client = to("See the client", PageLinks.clientPage(name));
        Optional<CommandLink> command = CommandLink.lastIn(need.next());
        return switch (need.kind()) {
            case "agent-silent",
                    "bad-backup",
                    "empty-backup",
                    "failed-backup",
                    "future-backup",
                    "incomplete-backup",
                    "late-backup",
                    "missed-backup",
                    "program-failed",
                    "rpo",
                    "rto",
                    "suspect-backup",
                    "suspended",
                    "test-due",
                    "unconfirmed",
                    "vanished",
                    "wal-stopped",
                    "continuous-stopped",
                    "warned-backup" -> client;
            case "group-incomplete", "key-waits", "not-pushed", "orphaned", "warm-stopped" -> command;
            case "not-certified", "owner-asks" -> to("Read and answer", PageLinks.to("/do/owner/messages", "0", name));
            case "not-theirs" -> to("Choose its owner", PageLinks.to("/do/client/set", "0", name));
            case "stranded-backup" -> to("See what may be lost", "/dr?show=loss");
            case "active-silent", "waits" -> to("Go to takeover", "/takeover");
            case "rpo-at-risk", "fenced", "not-shipped", "stuck" -> to("See the sites", "/dr");
            case "returned" -> to("See the report", "/dr#report");
            case "bucket",
                    "bucket-unlocked",
                    "damage",
                    "deletion-fails",
                    "deletion-waits",
                    "device-elsewhere",
                    "disk",
                    "index",
                    "pool-member",
                    "storage-lost",
                    "record-not-copied" -> to("See the storage", "/storage");
            case "vault-fails", "vault-behind", "one-copy", "few-copies" -> to("See the vaults", "/storage#vaults");
            case "unreachable" ->
                need.subject().startsWith("catalog")
                        ? to("See the catalogs", "/catalogs")
                        : to("See the storage", "/storage");
            case "no-alert" -> to("Add an alert", "/alerts/channel");
            case "alert-fails" ->
                to(
                        "Change the alert",
                        PageLinks.to("/alerts/channel", "alert", name.replaceFirst(" at node \\S+$", "")));
            case "rehearsal-due", "rehearsal-failed" -> to("See the rehearsals", "/dr#rehearsals");
            case "mass-expiry" -> to("See what goes", "/storage#endings");
            case "address-chain" -> to("See the addresses", "/replication");
            case "alarm" -> isOfClient ? client : to("See the audit log", "/audit");
            case "audit-not-kept" -> to("See the audit log", "/audit");
            case "row-set-aside" -> to("See the catalogs", "/catalogs");
            case "clock" -> command.or(() -> to("See the nodes", "/cluster"));
            case "console", "dial-in", "flood", "no-answer", "site-leaves" -> to("See the nodes", "/cluster");
            case "certificate" -> isOfClient ? command : to("See the certificates", "/keys");
            case "portal-ends" -> to("See the portals", "/do/portal/list");
            case "plan-stopped", "plan-test" ->
                need.next().startsWith("holdfast plan runs ")
                        ? to("See the run", "/plans/runs/" + PageLinks.urlEncode(lastWord(need.next())))
                        : to("See the plans", "/plans");
            case "approval" -> to("Decide", "/approvals/" + PageLinks.urlEncode(name));
            default -> Optional.empty();
        };
    }

    private static Optional<CommandLink> to(String label, String page) {
        return Optional.of(new CommandLink(label, page));
    }

    /** Links to the backups that a problem's text advises to restore. */
    public static List<String> restoreLinks(Need need) {
        return RESTORE_COMMAND_PATTERN
                .matcher(need.what())
                .results()
                .map(found -> PageLinks.to("/restore", "piece", found.group(1)))
                .distinct()
                .toList();
    }

    /** Whether the user may open the page. Otherwise the problem is shown without a link. */
    public boolean isOpenTo(Rights rights) {
        return !page.isEmpty() && ConsoleMenu.mayOpen(rights, page);
    }

    private static String lastWord(String text) {
        return text.substring(text.lastIndexOf(' ') + 1);
    }

    /** Rewords a status line for a page. Text from the first quotation mark on is user input, and stays unchanged. */
    public static String toPageText(String line) {
        int quote = line.contains("\"") ? line.indexOf('"') : line.length();
        String unquoted = line.substring(0, quote);
        for (Map.Entry<Pattern, String> word : REPLACEMENTS) {
            unquoted = word.getKey().matcher(unquoted).replaceAll(word.getValue());
        }
        return PageText.of(unquoted) + line.substring(quote);
    }
}
