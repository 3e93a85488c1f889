package io.holdfast.node.site;

import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tracks DR's probes of clients without a stand-in, and decides which to probe next and which are survivors. Times are
 * monotonic nanoseconds. Thread-safe, without I/O.
 */
final class SurvivorProbes {
    /** A survivor is suspended after being unreachable for this long, which outlasts a reboot. */
    static final Duration GRACE = Duration.ofMinutes(2);

    /** The probe interval for a reachable client, and the maximum for an unreachable one. */
    static final Duration INTERVAL = Duration.ofSeconds(30);

    private static final Duration SHORTEST_INTERVAL = Duration.ofSeconds(2);

    /** Limits a node to 200 probes a second, however large the fleet. */
    private static final Duration INTERVAL_PER_CLIENT = Duration.ofMillis(5);

    /** @param changedNanos when the outcome last changed */
    private record Result(Endpoint address, Epoch epoch, boolean answered, long since, long at) {}

    private final Map<UUID, Result> results = new HashMap<>();

    /** The clients to probe while DR is active, critical ones first. A silent one is probed less often as time passes. */
    synchronized List<Client> due(StateQueries lookup, long now) {
        return dueUnless(
                lookup,
                now,
                last ->
                        now - last.at()
                                < (last.answered()
                                        ? INTERVAL.toNanos()
                                        : Math.min((now - last.since()) / 10, INTERVAL.toNanos())));
    }

    /** The clients to probe for a pre-flight, which must not rest on an old answer. */
    synchronized List<Client> dueForPreflight(StateQueries lookup, long now) {
        return dueUnless(lookup, now, _ -> false);
    }

    private List<Client> dueUnless(StateQueries lookup, long now, Predicate<Result> isCurrent) {
        Epoch epoch = lookup.state().epoch();
        List<Client> candidates = lookup.possibleSurvivors();
        results.keySet().retainAll(ids(candidates, _ -> true));
        long shortest =
                Math.max(
                        SHORTEST_INTERVAL.toNanos(),
                        INTERVAL_PER_CLIENT.toNanos() * candidates.size());
        return candidates.stream()
                .filter(client ->
                        last(client)
                                .filter(last -> last.epoch().equals(epoch))
                                .filter(last -> now - last.at() < shortest || isCurrent.test(last))
                                .isEmpty())
                .sorted(Comparator.comparing(client -> !client.view().critical()))
                .toList();
    }

    /** @param epoch the epoch in which the probe began */
    synchronized void record(Client client, Epoch epoch, boolean answered, long now) {
        long since =
                last(client)
                        .filter(last -> last.answered() == answered && last.epoch().equals(epoch))
                        .map(Result::since)
                        .orElse(now);
        results.put(client.id(), new Result(client.view().address(), epoch, answered, since, now));
    }

    /** Whether the client's newest probe was answered, in any epoch. */
    synchronized boolean hasAnswered(Client client) {
        return last(client).filter(Result::answered).isPresent();
    }

    /** The clients that answered their newest probe, if that was recent. */
    synchronized Set<UUID> answering(StateQueries lookup, long now) {
        return ids(
                lookup.possibleSurvivors(),
                client -> recent(client, now).filter(Result::answered).isPresent());
    }

    /**
     * The survivors that the cluster state should have now. Only an answer in this epoch admits a client, since an earlier one may
     * precede the disaster. One with an open job stays, so that the job can still be addressed.
     */
    synchronized Set<UUID> survivors(StateQueries lookup, long now) {
        Set<UUID> busy =
                lookup.state().openJobs().stream()
                        .map(JobRecord::client)
                        .collect(Collectors.toSet());
        return ids(
                lookup.possibleSurvivors(),
                client -> {
                    Optional<Result> last =
                            last(client).filter(r -> r.epoch().equals(lookup.state().epoch()));
                    boolean lost =
                            last.filter(r -> !r.answered() && now - r.since() >= GRACE.toNanos())
                                    .isPresent();
                    return lookup.isSurvivor(client)
                            ? !lost || busy.contains(client.id())
                            : last.filter(Result::answered).isPresent();
                });
    }

    /** Whether every client is either a recorded survivor or was recently found silent. */
    synchronized boolean isSettled(StateQueries lookup, long now) {
        return lookup.possibleSurvivors().stream()
                .allMatch(client ->
                        lookup.isSurvivor(client)
                                || recent(client, now).filter(r -> !r.answered()).isPresent());
    }

    private Optional<Result> recent(Client client, long now) {
        return last(client).filter(last -> now - last.at() < GRACE.toNanos());
    }

    private Optional<Result> last(Client client) {
        return Optional.ofNullable(results.get(client.id()))
                .filter(last -> last.address().equals(client.view().address()));
    }

    private static Set<UUID> ids(List<Client> clients, Predicate<Client> wanted) {
        return clients.stream().filter(wanted).map(Client::id).collect(Collectors.toSet());
    }
}
