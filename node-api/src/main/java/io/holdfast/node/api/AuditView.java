package io.holdfast.node.api;

import io.holdfast.standard.Deed;
import io.holdfast.standard.NotedDeed;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of the audit log.
 *
 * @param number its position in the hash chain; 0 while it is pending
 * @param time when it began, by the clock of the node
 * @param who the identity authenticated by certificate or sign-in
 * @param action as in {@code change client}
 * @param subject the name of the affected object, or empty
 * @param result done, waits, refused, failed or unknown
 * @param detail what was changed, the reason given, or why it was refused
 * @param times number of occurrences; floods of refusals are aggregated
 * @param from the address that the node saw, or empty
 * @param said earlier addresses, as reported by the sender; or empty
 * @param node the node that recorded it; empty for events of the cluster state itself
 * @param carriedBy the node that recovered it from a chain abandoned by a failover, or empty
 */
public record AuditView(
        long number,
        Moment time,
        String who,
        String action,
        String subject,
        String result,
        String detail,
        long times,
        String from,
        String said,
        String node,
        String carriedBy) {

    /** Creates the view of an event at the given position. */
    public static AuditView of(long number, NotedDeed noted, String carriedBy) {
        Deed deed = noted.deed();
        return new AuditView(
                number,
                Moment.at(noted.time()),
                deed.who(),
                deed.action(),
                deed.subject(),
                deed.result().word(),
                deed.detail(),
                noted.times(),
                noted.from(),
                noted.said(),
                noted.node(),
                carriedBy);
    }

    /** The origin, for display: {@code 192.0.2.7 (reported by 10.0.0.1)}. */
    public String where() {
        return said.isEmpty() ? from : said.replace(" ", " via ") + " (reported by " + from + ")";
    }

    /** The detail, with any further remarks on this entry. */
    public String remarks() {
        return Stream.of(
                        times > 1 ? times + " times" : "",
                        detail,
                        carriedBy.isEmpty() ? "" : "left behind by a failover, and brought by node " + carriedBy)
                .filter(s -> !s.isEmpty())
                .collect(Collectors.joining("; "));
    }
}
