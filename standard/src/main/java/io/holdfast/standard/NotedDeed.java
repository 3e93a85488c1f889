package io.holdfast.standard;

import java.time.Instant;
import java.time.format.DateTimeParseException;

/**
 * An audit event ({@link Deed}) as recorded by a node. Node, run and serial identify it, so it enters the audit log only once.
 *
 * @param node the recording node; empty for events that the cluster state generates itself
 * @param run identifies the run of that node's process; for the cluster state, its epoch
 * @param serial counts from 1 within the run, without gaps
 * @param time when the action began, by that node's clock
 * @param from the remote address that the node saw; empty if there is none
 * @param said unverified addresses from which the request claims to have been forwarded
 * @param times the number of occurrences: a flood of refusals is merged into one event
 */
public record NotedDeed(
        String node, String run, long serial, Instant time, String from, String said, long times, Deed deed) {
    /** The maximum length of an audit log line, in characters. */
    public static final int MOST_CHARS = 16_000;

    private static final Instant MAX_TIME = Instant.parse("9999-01-01T00:00:00Z");

    public NotedDeed {
        node = Deed.sanitize(node, 100);
        run = Deed.sanitize(run, 40);
        from = Deed.sanitize(from, 50);
        said = Deed.sanitize(said, 150);
        if (serial < 1 || serial > Long.MAX_VALUE / 2 || times < 1) {
            throw new FormatException("audit entry", serial + ", " + times, "counts from 1 on");
        }
    }

    /** Returns {@code node/run}, which identifies the sequence that {@link #serial} belongs to. */
    public String source() {
        return node + "/" + run;
    }

    /** Returns the event as one line of JSON. */
    public String line() {
        return toJsonBuilder().build().print();
    }

    public static NotedDeed parse(String line) {
        return of(Json.parse(line, MOST_CHARS));
    }

    Json.Builder toJsonBuilder() {
        return Json.object()
                .put("node", node)
                .put("run", run)
                .put("serial", serial)
                .put("time", time.toString())
                .put("from", from)
                .put("said", said)
                .put("times", times)
                .put("who", deed.who())
                .put("action", deed.action())
                .put("subject", deed.subject())
                .put("result", deed.result().word())
                .put("detail", deed.detail());
    }

    static NotedDeed of(Json json) {
        return new NotedDeed(
                json.string("node"),
                json.string("run"),
                json.longValue("serial"),
                parseInstant(json.get("time")),
                json.string("from"),
                json.string("said"),
                json.longValue("times"),
                new Deed(
                        json.string("who"),
                        json.string("action"),
                        json.string("subject"),
                        Deed.Result.ofWord(json.string("result")),
                        json.string("detail")));
    }

    static Instant parseInstant(JsonView value) {
        try {
            Instant time = Instant.parse(value.string());
            if (time.isBefore(Instant.EPOCH) || time.isAfter(MAX_TIME)) {
                throw value.refuse("a time between 1970 and 9999");
            }
            return time;
        } catch (DateTimeParseException e) {
            throw value.refuse("a time, as in 2026-12-19T14:30:00Z");
        }
    }
}
