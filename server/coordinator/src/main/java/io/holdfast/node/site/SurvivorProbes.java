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
    static final Duration SUSPEND_TIMEOUT = Duration.ofMinutes(2);

    /** The probe interval for a reachable client, and the maximum for an unreachable one. */
    static final Duration PROBE_INTERVAL = Duration.ofSeconds(30);

    private static final Duration MIN_PROBE_INTERVAL = Duration.ofSeconds(2);

    /** Limits a node to 200 probes a second, however large the fleet. */
    private static final Duration INTERVAL_PER_CLIENT = Duration.ofMillis(5);

    /** @param changedNanos when the outcome last changed */
    private record Result(Endpoint address, Epoch epoch, boolean answered, long changedNanos, long probedNanos) {}

    private final Map<UUID, Result> resultsByClient = new HashMap<>();

    /** The clients to probe while DR is active, critical ones first. A silent one is probed less often as time passes. */
    synchronized List<Client> dueClients(StateQueries queries, long nowNanos) {
        return dueUnless(
                queries,
                nowNanos,
                last -> nowNanos - last.probedNanos()
                        < (last.answered()
                                ? PROBE_INTERVAL.toNanos()
                                : Math.min((nowNanos - last.changedNanos()) / 10, PROBE_INTERVAL.toNanos())));
    }

    /** The clients to probe for a pre-flight, which must not rest on an old answer. */
    synchronized List<Client> dueForPreflight(StateQueries queries, long nowNanos) {
        return dueUnless(queries, nowNanos, _ -> false);
    }

    private List<Client> dueUnless(StateQueries queries, long nowNanos, Predicate<Result> isCurrent) {
        Epoch epoch = queries.state().epoch();
        List<Client> candidates = queries.possibleSurvivors();
        resultsByClient.keySet().retainAll(ids(candidates, _ -> true));
        long shortest = Math.max(MIN_PROBE_INTERVAL.toNanos(), INTERVAL_PER_CLIENT.toNanos() * candidates.size());
        return candidates.stream()
                .filter(client -> lastResult(client)
                        .filter(last -> last.epoch().equals(epoch))
                        .filter(last -> nowNanos - last.probedNanos() < shortest || isCurrent.test(last))
                        .isEmpty())
                .sorted(Comparator.comparing(client -> !client.view().critical()))
                .toList();
    }

    /** @param epoch the epoch in which the probe began */
    synchronized void record(Client client, Epoch epoch, boolean answered, long nowNanos) {
        long changedNanos = lastResult(client)
                .filter(last -> last.answered() == answered && last.epoch().equals(epoch))
                .map(Result::changedNanos)
                .orElse(nowNanos);
        resultsByClient.put(client.id(), new Result(client.view().address(), epoch, answered, changedNanos, nowNanos));
    }

    /** Whether the client's newest probe was answered, in any epoch. */
    synchronized boolean hasAnswered(Client client) {
        return lastResult(client).filter(Result::answered).isPresent();
    }

    /** The clients that answered their newest probe, if that was recent. */
    synchronized Set<UUID> reachableClients(StateQueries queries, long nowNanos) {
        return ids(
                queries.possibleSurvivors(),
                client ->
                        recentResult(client, nowNanos).filter(Result::answered).isPresent());
    }

    /**
     * The survivors that the cluster state should have now. Only an answer in this epoch admits a client, since an earlier one may
     * precede the disaster. One with an open job stays, so that the job can still be addressed.
     */
    synchronized Set<UUID> survivors(StateQueries queries, long nowNanos) {
        Set<UUID> busy =
                queries.state().openJobs().stream().map(JobRecord::client).collect(Collectors.toSet());
        return ids(queries.possibleSurvivors(), client -> {
            Optional<Result> last = lastResult(client)
                    .filter(r -> r.epoch().equals(queries.state().epoch()));
            boolean lost = last.filter(r -> !r.answered() && nowNanos - r.changedNanos() >= SUSPEND_TIMEOUT.toNanos())
                    .isPresent();
            return queries.isSurvivor(client)
                    ? !lost || busy.contains(client.id())
                    : last.filter(Result::answered).isPresent();
        });
    }

    /** Whether every client is either a recorded survivor or was recently found silent. */
    synchronized boolean areAllClassified(StateQueries queries, long nowNanos) {
        return queries.possibleSurvivors().stream()
                .allMatch(client -> queries.isSurvivor(client)
                        || recentResult(client, nowNanos)
                                .filter(r -> !r.answered())
                                .isPresent());
    }

    private Optional<Result> recentResult(Client client, long nowNanos) {
        return lastResult(client).filter(last -> nowNanos - last.probedNanos() < SUSPEND_TIMEOUT.toNanos());
    }

    private Optional<Result> lastResult(Client client) {
        return Optional.ofNullable(resultsByClient.get(client.id()))
                .filter(last -> last.address().equals(client.view().address()));
    }

    private static Set<UUID> ids(List<Client> clients, Predicate<Client> wanted) {
        return clients.stream().filter(wanted).map(Client::id).collect(Collectors.toSet());
    }
}
