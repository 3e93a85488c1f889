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
    static final String KIND_ALARM = "alarm";
    static final String KIND_FAILOVER = "failover";
    static final String KIND_SWITCHOVER = "switchover";
    static final String CLIENT_PREFIX = "client ";

    /** Most severe first, and cluster problems before client problems, so that clients cannot crowd them out of a message. */
    static final Comparator<AlertLine> ORDER = Comparator.comparing(AlertLine::severity)
            .thenComparing(n -> n.kind().equals(KIND_ALARM))
            .thenComparing(AlertLine::isAboutClient)
            .thenComparing(AlertLine::key);

    /** Problems known only to the node that has them. That node reports them even if it is not the leader. */
    private static final Set<String> NODE_LOCAL_KINDS =
            Set.of(NO_LEADER, KIND_ALARM, "audit-not-kept", "console", "index", "not-pushed", "stuck");

    /** Kinds whose text may contain client-supplied words after the first {@link #QUOTE_PATTERN} match. */
    private static final Set<String> QUOTING_KINDS = Set.of(
            KIND_ALARM,
            "certificate",
            "failed-backup",
            "group-incomplete",
            "not-pushed",
            "row-set-aside",
            "warned-backup");

    /** Group 1 is the trusted start of the text. For an alarm it includes the alarm's kind, which follows the first colon. */
    private static final Pattern QUOTE_PATTERN = Pattern.compile("^((?:ALARM .*?: )?.*?)(?:: |, \")");

    private static final int MAX_CHARS = 500;

    /** Kinds whose text may end in a command listing 30 backup ids, which must not be truncated. */
    private static final Set<String> LISTING_KINDS = Set.of("damage", "deletion-fails", "pool-member");

    private static final int MAX_LISTING_CHARS = 2_200;
    private static final Pattern LINK_PATTERN = Pattern.compile("(?i):(?=//)|(?<=\\bwww)\\.");

    AlertLine {
        subject = sanitize(subject);
        what = sanitize(what, LISTING_KINDS.contains(kind) ? MAX_LISTING_CHARS : MAX_CHARS);
        next = sanitize(next);
    }

    static AlertLine of(Need need) {
        return new AlertLine(need.kind(), need.subject(), need.what(), need.next());
    }

    /** Rebuilds a line's kind and subject from its {@link #key}. */
    static AlertLine ofKey(String key) {
        String[] parts = key.split(": ", 2);
        return new AlertLine(parts[0], parts[parts.length - 1], "", "");
    }

    static String sanitize(String text) {
        return sanitize(text, MAX_CHARS);
    }

    private static String sanitize(String text, int maxChars) {
        String line =
                LINK_PATTERN.matcher(text).replaceAll("[$0]").replace('<', '‹').replace('>', '›');
        return LogSanitizer.of(line, maxChars);
    }

    /** Removes client-supplied text, which could make a mail filter drop the whole message. */
    AlertLine withoutClientText() {
        Matcher ours = QUOTE_PATTERN.matcher(what);
        return QUOTING_KINDS.contains(kind) && ours.find() ? new AlertLine(kind, subject, ours.group(1), next) : this;
    }

    /** Identifies the problem for deduplication. Excludes the text, which a client could vary at will. */
    String key() {
        return kind + ": " + subject;
    }

    Severity severity() {
        return NeedSeverity.isCritical(kind) ? Severity.CRITICAL : Severity.WARNING;
    }

    boolean isNodeLocal() {
        return NODE_LOCAL_KINDS.contains(kind);
    }

    boolean isAboutClient() {
        return subject.startsWith(CLIENT_PREFIX);
    }

    /** Whether this is a one-time event, which is never reported as resolved. */
    boolean isEvent() {
        return kind.equals(KIND_FAILOVER) || kind.equals(KIND_SWITCHOVER);
    }

    /** Whether the problem is critical and cannot be caused by a client. */
    boolean isUrgent() {
        return severity() == Severity.CRITICAL && !isAboutClient() && !kind.equals(KIND_ALARM);
    }
}
