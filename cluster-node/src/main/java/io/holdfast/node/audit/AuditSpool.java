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
    static final int MOST = 50_000;

    /** The longest a request waits for the disk. */
    private static final Duration PATIENCE = Duration.ofMillis(100);

    private static final String DRAFT = "draft-";

    private final String node;
    private final String run = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    private final InstantSource clock;
    private final Runnable wake;
    private final WriteBehindMapFile file;
    private final Map<String, NotedDeed> waiting = new LinkedHashMap<>();
    private final Map<RefusalAggregator.Sum, Draft> sums = new LinkedHashMap<>();
    private RefusalAggregator flood = new RefusalAggregator();
    private Instant floodSince;
    private long serial;
    private long drafts;

    /** An unfinished event, and its key in the file. */
    record Draft(String key, NotedDeed noted) {}

    /**
     * Resumes with the events that the previous process left in the folder.
     *
     * @param onNewEvent called when an event is queued
     */
    public AuditSpool(Path folder, String node, InstantSource clock, Runnable wake)
            throws IOException {
        this.node = node;
        this.clock = clock;
        this.wake = wake;
        this.floodSince = clock.instant();
        Path path = folder.resolve("waiting");
        int damaged = 0;
        for (var left : WriteBehindMapFile.read(path).entrySet()) {
            try {
                NotedDeed found = NotedDeed.parse(left.getValue());

                // If the folder was copied from another node, that node submits its own events.
                if (found.node().equals(node)) {
                    NotedDeed noted =
                            found.run().equals(DRAFT) ? numbered(found, found.deed()) : found;
                    waiting.put(key(noted), noted);
                }
            } catch (FormatException e) {
                damaged++;
            }
        }
        Map<String, String> lines = new LinkedHashMap<>();
        waiting.forEach((key, noted) -> lines.put(key, noted.line()));
        this.file = new WriteBehindMapFile(path, lines);
        if (damaged > 0) {
            note(lost(damaged + " lines of " + path + " could not be read"), Origin.NONE);
        }
    }

    @Override
    public void note(Deed deed, Origin origin) {
        add(now(deed, origin), deed);
        await();
    }

    /** Persists a draft for a call that is starting. */
    synchronized Draft begin(Deed deed, Origin origin) {
        Draft draft =
                new Draft(
                        DRAFT + drafts++,
                        now(
                                deed.ended(
                                        Deed.Result.UNKNOWN,
                                        "node " + node + " ended before it had answered"),
                                origin));
        file.put(draft.key(), draft.noted().line());
        return draft;
    }

    /** Replaces a finished call's draft with its final events. */
    synchronized void end(Draft draft, List<Deed> deeds) {
        deeds.forEach(deed -> add(draft.noted(), deed));
        file.remove(draft.key());
    }

    /** Waits briefly for queued events to reach the disk. */
    void await() {
        file.await(PATIENCE);
    }

    private NotedDeed now(Deed deed, Origin origin) {
        return new NotedDeed(
                node,
                DRAFT,
                1,
                clock.instant().truncatedTo(ChronoUnit.MILLIS),
                origin.address(),
                origin.said(),
                1,
                deed);
    }

    private NotedDeed numbered(NotedDeed like, Deed deed) {
        return new NotedDeed(
                node, run, ++serial, like.time(), like.from(), like.said(), like.times(), deed);
    }

    private static String key(NotedDeed noted) {
        return noted.run() + "-" + noted.serial();
    }

    private Deed lost(String why) {
        return new Deed("node " + node, "keep audit log", "", Deed.Result.FAILED, why);
    }

    private synchronized void add(NotedDeed like, Deed deed) {
        endSums();
        boolean refused = deed.result() == Deed.Result.REFUSED;
        if (waiting.size() >= (refused ? MOST / 2 : MOST)) {
            Deed lost = lost("a deed was not kept: too many waited to enter");
            sum(new RefusalAggregator.Sum(lost.who(), lost.action(), Origin.NONE), lost);
            return;
        }
        Optional<RefusalAggregator.Sum> sum =
                refused
                        ? flood.count(deed, new Origin(like.from(), like.said()))
                        : Optional.empty();
        if (sum.isEmpty()) {
            keep(numbered(like, deed));
            return;
        }
        sum(
                sum.get(),
                new Deed(
                        sum.get().who(),
                        deed.action(),
                        deed.subject(),
                        deed.result(),
                        "the last at "
                                + like.time().truncatedTo(ChronoUnit.SECONDS)
                                + ", by "
                                + deed.who()
                                + " from "
                                + like.from()
                                + ": "
                                + deed.detail()));
    }

    private void keep(NotedDeed noted) {
        waiting.put(key(noted), noted);
        file.put(key(noted), noted.line());
        wake.run();
    }

    private void sum(RefusalAggregator.Sum sum, Deed deed) {
        Draft old = sums.get(sum);
        Draft next =
                old == null
                        ? new Draft(DRAFT + drafts++, now(deed, sum.origin()))
                        : new Draft(
                                old.key(),
                                new NotedDeed(
                                        node,
                                        DRAFT,
                                        1,
                                        old.noted().time(),
                                        old.noted().from(),
                                        old.noted().said(),
                                        old.noted().times() + 1,
                                        deed));
        sums.put(sum, next);
        file.put(next.key(), next.noted().line());
    }

    private void endSums() {
        if (Duration.between(floodSince, clock.instant()).abs().compareTo(RefusalAggregator.SPAN)
                        < 0
                || waiting.size() >= MOST) {
            return;
        }
        for (Draft sum : sums.values()) {
            keep(numbered(sum.noted(), sum.noted().deed()));
            file.remove(sum.key());
        }
        sums.clear();
        flood = new RefusalAggregator();
        floodSince = clock.instant();
    }

    /** Returns the oldest events that are ready to be submitted. */
    synchronized List<NotedDeed> oldest(int most) {
        endSums();
        return waiting.values().stream().limit(most).toList();
    }

    /** Returns all pending events, oldest first, followed by the unfinished aggregates. */
    synchronized List<NotedDeed> all() {
        return Stream.concat(waiting.values().stream(), sums.values().stream().map(Draft::noted))
                .toList();
    }

    /** Removes the events that the chain now contains. */
    synchronized void forget(AuditChain chain) {
        for (NotedDeed noted :
                waiting.values().stream().takeWhile(n -> chain.has(n, false)).toList()) {
            waiting.remove(key(noted));
            file.remove(key(noted));
        }
    }

    /** Returns why events may be lost, or an empty string. */
    synchronized String problem() {
        return waiting.size() >= MOST / 2
                ? waiting.size()
                        + " audit entries are queued; further ones will soon only be counted"
                : file.problem();
    }

    @Override
    public void close() {
        file.close();
    }
}
