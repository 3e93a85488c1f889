package io.holdfast.node.alerts;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.NeedSeverity;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.standard.AlertResource.Severity;
import java.util.Comparator;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One line of an alert message. Its text is untrusted, so it is reduced to one short line without tags or URLs. */
record AlertLine(String kind, String subject, String what, String next) {
    static final String NO_LEADER = "no-leader";
    static final String ALARM = "alarm";
    static final String FAILOVER = "failover";
    static final String SWITCHOVER = "switchover";
    static final String CLIENT = "client ";

    /** The worst first, and the cluster before its clients: no client pushes it out of a message. */
    static final Comparator<AlertLine> ORDER =
            Comparator.comparing(AlertLine::severity)
                    .thenComparing(n -> n.kind().equals(ALARM))
                    .thenComparing(AlertLine::isOfClient)
                    .thenComparing(AlertLine::key);

    /** What one node alone knows. It tells that itself, whether it leads or not. */
    private static final Set<String> OWN =
            Set.of(NO_LEADER, ALARM, "audit-not-kept", "console", "index", "not-pushed", "stuck");

    /** Their rules end in words that a client may have chosen, behind the first {@link #QUOTE}. */
    private static final Set<String> QUOTING =
            Set.of(
                    ALARM,
                    "certificate",
                    "failed-backup",
                    "group-incomplete",
                    "not-pushed",
                    "row-set-aside",
                    "warned-backup");

    /** An alarm has its kind behind the first colon. */
    private static final Pattern QUOTE = Pattern.compile("^((?:ALARM .*?: )?.*?)(?:: |, \")");

    private static final int MOST_CHARS = 500;

    /** Their text may end in a command with the ids of 30 backups, which must not be cut. */
    private static final Set<String> LISTING = Set.of("damage", "deletion-fails", "pool-member");

    private static final int MOST_LISTING_CHARS = 2_200;
    private static final Pattern LINK = Pattern.compile("(?i):(?=//)|(?<=\\bwww)\\.");

    AlertLine {
        subject = harmless(subject);
        what = harmless(what, LISTING.contains(kind) ? MOST_LISTING_CHARS : MOST_CHARS);
        next = harmless(next);
    }

    static AlertLine of(Need need) {
        return new AlertLine(need.kind(), need.subject(), need.what(), need.next());
    }

    /** As much as a {@link #key} says. */
    static AlertLine ofKey(String key) {
        String[] parts = key.split(": ", 2);
        return new AlertLine(parts[0], parts[parts.length - 1], "", "");
    }

    static String harmless(String text) {
        return harmless(text, MOST_CHARS);
    }

    private static String harmless(String text, int most) {
        String line = LINK.matcher(text).replaceAll("[$0]").replace('<', '‹').replace('>', '›');
        return LogSanitizer.of(line, most);
    }

    /** Without a word that a client has chosen: a mail filter drops a whole message for one. */
    AlertLine unquoted() {
        Matcher ours = QUOTE.matcher(what);
        return QUOTING.contains(kind) && ours.find()
                ? new AlertLine(kind, subject, ours.group(1), next)
                : this;
    }

    /** What makes it the same as another. Not its words: a client could change them at will. */
    String key() {
        return kind + ": " + subject;
    }

    Severity severity() {
        return NeedSeverity.isCritical(kind) ? Severity.CRITICAL : Severity.WARNING;
    }

    boolean isOwn() {
        return OWN.contains(kind);
    }

    boolean isOfClient() {
        return subject.startsWith(CLIENT);
    }

    /** Whether it happened once, and so is never over. */
    boolean isEvent() {
        return kind.equals(FAILOVER) || kind.equals(SWITCHOVER);
    }

    /** Whether it is critical, and no client can bring it about. */
    boolean isUrgent() {
        return severity() == Severity.CRITICAL && !isOfClient() && !kind.equals(ALARM);
    }
}
