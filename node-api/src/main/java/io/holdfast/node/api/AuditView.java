package io.holdfast.node.api;

import io.holdfast.standard.Deed;
import io.holdfast.standard.NotedDeed;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of the audit log.
 *
 * @param number its place in the chain; 0 while it waits to enter
 * @param time when it began, by the clock of the node
 * @param who as a certificate or a log-in has proved
 * @param action as in {@code change client}
 * @param subject the thing's name, or empty
 * @param result done, waits, refused, failed or unknown
 * @param detail what was changed, the reason given, or why it was refused
 * @param times how often: refusals of a flood are summed
 * @param from the address that the node saw, or empty
 * @param said the addresses before that one, as it was told; or empty
 * @param node that has noted it; empty for what the record says of itself
 * @param carriedBy the node that brought it from a chain which a failover left behind, or empty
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

    /** Of a deed at this place. */
    public static AuditView of(long number, NotedDeed noted, String carriedBy) {
        Deed deed = noted.deed();
        return new AuditView(
                number,
                Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, noted.time())),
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

    /** From where, for people: {@code 192.0.2.7 (said by 10.0.0.1)}. */
    public String where() {
        return said.isEmpty() ? from : said.replace(" ", " via ") + " (reported by " + from + ")";
    }

    /** The detail, with what else is to be said of this entry. */
    public String remarks() {
        return Stream.of(
                        times > 1 ? times + " times" : "",
                        detail,
                        carriedBy.isEmpty()
                                ? ""
                                : "left behind by a failover, and brought by node " + carriedBy)
                .filter(s -> !s.isEmpty())
                .collect(Collectors.joining("; "));
    }
}
