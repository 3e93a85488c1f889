package io.holdfast.node.audit;

import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Origin;
import io.holdfast.replication.state.AuditChain;
import io.holdfast.standard.Deed;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.NotedDeed;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Holds this node's audit entries until the cluster state has them. A <em>draft</em> is an unfinished event: a running call or a
 * growing count. It is persisted in the form that should be logged if the process crashed now. Thread-safe.
 */
public final class AuditSpool implements Audit, AutoCloseable {
    /** The maximum number of pending events, of which refusals take at most half. The excess is only counted. */
    static final int MAX_PENDING = 50_000;

    /** The longest a request waits for the disk. */
    private static final Duration WRITE_TIMEOUT = Duration.ofMillis(100);

    private static final String DRAFT_PREFIX = "draft-";

    private final String nodeId;
    private final String runId = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    private final InstantSource clock;
    private final Runnable onNewEvent;
    private final WriteBehindMapFile file;
    private final Map<String, NotedDeed> pending = new LinkedHashMap<>();
    private final Map<RefusalAggregator.Sum, Draft> aggregates = new LinkedHashMap<>();
    private RefusalAggregator aggregator = new RefusalAggregator();
    private Instant windowStart;
    private long serial;
    private long draftCount;

    /** An unfinished event, and its key in the file. */
    record Draft(String key, NotedDeed noted) {}

    /**
     * Resumes with the events that the previous process left in the folder.
     *
     * @param onNewEvent called when an event is queued
     */
    public AuditSpool(Path folder, String nodeId, InstantSource clock, Runnable onNewEvent) throws IOException {
        this.nodeId = nodeId;
        this.clock = clock;
        this.onNewEvent = onNewEvent;
        this.windowStart = clock.instant();
        Path path = folder.resolve("waiting");
        int damaged = 0;
        for (var left : WriteBehindMapFile.read(path).entrySet()) {
            try {
                NotedDeed found = NotedDeed.parse(left.getValue());

                // If the folder was copied from another node, that node submits its own events.
                if (found.node().equals(nodeId)) {
                    NotedDeed noted = found.run().equals(DRAFT_PREFIX) ? withNextSerial(found, found.deed()) : found;
                    pending.put(key(noted), noted);
                }
            } catch (FormatException e) {
                damaged++;
            }
        }
        Map<String, String> lines = new LinkedHashMap<>();
        pending.forEach((key, noted) -> lines.put(key, noted.line()));
        this.file = new WriteBehindMapFile(path, lines);
        if (damaged > 0) {
            note(lossEvent(damaged + " lines of " + path + " could not be read"), Origin.NONE);
        }
    }

    @Override
    public void note(Deed event, Origin origin) {
        add(withTimestamp(event, origin), event);
        awaitWritten();
    }

    /** Persists a draft for a call that is starting. */
    synchronized Draft begin(Deed event, Origin origin) {
        Draft draft = new Draft(
                DRAFT_PREFIX + draftCount++,
                withTimestamp(
                        event.ended(Deed.Result.UNKNOWN, "node " + nodeId + " ended before it had answered"), origin));
        file.put(draft.key(), draft.noted().line());
        return draft;
    }

    /** Replaces a finished call's draft with its final events. */
    synchronized void end(Draft draft, List<Deed> events) {
        events.forEach(event -> add(draft.noted(), event));
        file.remove(draft.key());
    }

    /** Waits briefly for queued events to reach the disk. */
    void awaitWritten() {
        file.awaitWritten(WRITE_TIMEOUT);
    }

    private NotedDeed withTimestamp(Deed event, Origin origin) {
        return new NotedDeed(
                nodeId,
                DRAFT_PREFIX,
                1,
                clock.instant().truncatedTo(ChronoUnit.MILLIS),
                origin.address(),
                origin.said(),
                1,
                event);
    }

    private NotedDeed withNextSerial(NotedDeed template, Deed event) {
        return new NotedDeed(
                nodeId, runId, ++serial, template.time(), template.from(), template.said(), template.times(), event);
    }

    private static String key(NotedDeed noted) {
        return noted.run() + "-" + noted.serial();
    }

    private Deed lossEvent(String why) {
        return new Deed("node " + nodeId, "keep audit log", "", Deed.Result.FAILED, why);
    }

    private synchronized void add(NotedDeed template, Deed event) {
        closeWindowIfDue();
        boolean refused = event.result() == Deed.Result.REFUSED;
        if (pending.size() >= (refused ? MAX_PENDING / 2 : MAX_PENDING)) {
            Deed lost = lossEvent("a deed was not kept: too many waited to enter");
            aggregate(new RefusalAggregator.Sum(lost.who(), lost.action(), Origin.NONE), lost);
            return;
        }
        Optional<RefusalAggregator.Sum> sum =
                refused ? aggregator.count(event, new Origin(template.from(), template.said())) : Optional.empty();
        if (sum.isEmpty()) {
            enqueue(withNextSerial(template, event));
            return;
        }
        aggregate(
                sum.get(),
                new Deed(
                        sum.get().who(),
                        event.action(),
                        event.subject(),
                        event.result(),
                        "the last at %s, by %s from %s: %s"
                                .formatted(
                                        template.time().truncatedTo(ChronoUnit.SECONDS),
                                        event.who(),
                                        template.from(),
                                        event.detail())));
    }

    private void enqueue(NotedDeed noted) {
        pending.put(key(noted), noted);
        file.put(key(noted), noted.line());
        onNewEvent.run();
    }

    private void aggregate(RefusalAggregator.Sum sum, Deed event) {
        Draft old = aggregates.get(sum);
        Draft next = old == null
                ? new Draft(DRAFT_PREFIX + draftCount++, withTimestamp(event, sum.origin()))
                : new Draft(
                        old.key(),
                        new NotedDeed(
                                nodeId,
                                DRAFT_PREFIX,
                                1,
                                old.noted().time(),
                                old.noted().from(),
                                old.noted().said(),
                                old.noted().times() + 1,
                                event));
        aggregates.put(sum, next);
        file.put(next.key(), next.noted().line());
    }

    private void closeWindowIfDue() {
        if (Duration.between(windowStart, clock.instant()).abs().compareTo(RefusalAggregator.WINDOW) < 0
                || pending.size() >= MAX_PENDING) {
            return;
        }
        for (Draft sum : aggregates.values()) {
            enqueue(withNextSerial(sum.noted(), sum.noted().deed()));
            file.remove(sum.key());
        }
        aggregates.clear();
        aggregator = new RefusalAggregator();
        windowStart = clock.instant();
    }

    /** Returns the oldest events that are ready to be submitted. */
    synchronized List<NotedDeed> oldest(int limit) {
        closeWindowIfDue();
        return pending.values().stream().limit(limit).toList();
    }

    /** Returns all pending events, oldest first, followed by the unfinished aggregates. */
    synchronized List<NotedDeed> all() {
        return Stream.concat(
                        pending.values().stream(), aggregates.values().stream().map(Draft::noted))
                .toList();
    }

    /** Removes the events that the chain now contains. */
    synchronized void removeCommitted(AuditChain chain) {
        for (NotedDeed noted : pending.values().stream()
                .takeWhile(n -> chain.contains(n, false))
                .toList()) {
            pending.remove(key(noted));
            file.remove(key(noted));
        }
    }

    /** Returns why events may be lost, or an empty string. */
    synchronized String problem() {
        return pending.size() >= MAX_PENDING / 2
                ? pending.size() + " audit entries are queued; further ones will soon only be counted"
                : file.problem();
    }

    @Override
    public void close() {
        file.close();
    }
}
