package io.holdfast.node.service;

import io.holdfast.common.OwnedThreads;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.JobScheduler;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects dead agents between backups: a node of the active site probes their ports. A probe is a plain TCP connect, since a
 * handshake costs fifty times as much. It does not authenticate the listener, so it only drives warnings. A round makes at most
 * twice {@value #PROBE_BATCH_SIZE} probes. Thread-safe.
 */
public final class AgentLivenessMonitor implements AutoCloseable {
    static final int KNOCKS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(AgentLivenessMonitor.class);

    /** New agents are probed more often, because the person installing them is watching the status. */
    private static final Duration NEW_AGENTS = Duration.ofSeconds(3);

    private static final Duration NEW_FOR = Duration.ofHours(1);

    private record Silence(Endpoint address, long sinceMicros, long triedMicros) {}

    private final Site site;
    private final Supplier<ClusterState> record;
    private final Predicate<Endpoint> listens;
    private final InstantSource clock;
    private final Map<UUID, Silence> silent = new ConcurrentHashMap<>();

    /** Clients without a backup whose agents have answered this node. */
    private final Set<UUID> reached = ConcurrentHashMap.newKeySet();

    private final OwnedThreads thread = new OwnedThreads();

    /** Index of the next client to probe. */
    private int next;

    AgentLivenessMonitor(
            Site site,
            Supplier<ClusterState> record,
            Predicate<Endpoint> listens,
            InstantSource clock) {
        this.site = site;
        this.record = record;
        this.listens = listens;
        this.clock = clock;
    }

    /** Creates and starts the monitor for a node of the given site. */
    public static AgentLivenessMonitor start(
            Site site, Supplier<ClusterState> record, Timing timing) {
        AgentLivenessMonitor watch =
                new AgentLivenessMonitor(site, record, NodeRpcClients::listens, timing.clock());
        watch.thread.start("agent-watch", () -> watch.run(timing.of(Timing.Wait.AGENT_PROBE)));
        return watch;
    }

    private void run(Duration period) {
        try {
            long last = System.nanoTime();
            while (true) {
                Thread.sleep(Collections.min(List.of(NEW_AGENTS, period)));
                try {
                    if (System.nanoTime() - last < period.toNanos()) {
                        tryNewAgents();
                    } else {
                        last = System.nanoTime();
                        round();
                    }
                } catch (RuntimeException e) {
                    LOG.warn("Cannot monitor agents: {}", e.toString());
                }
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    /** Probes the least recently probed agents, among the unreachable and among all. Not thread-safe. */
    void round() {
        ClusterState state = record.get();
        if (!state.isSeeded() || state.epoch().site() != site) {
            silent.clear();
            return;
        }
        Set<UUID> due = new HashSet<>();
        silent.entrySet().stream()
                .sorted(Comparator.comparingLong(one -> one.getValue().triedMicros()))
                .limit(KNOCKS)
                .forEach(one -> due.add(one.getKey()));
        List<VersionedResource> clients = state.resources(Resource.Type.CLIENT);
        for (int n = Math.min(KNOCKS, clients.size()); n > 0; n--) {
            next %= clients.size();
            due.add(clients.get(next++).resource().id());
        }
        reached.removeIf(client ->
                state.backedMicros(client).isPresent() || state.resource(client).isEmpty());
        knockAt(due, state);
    }

    /** Probes the agents of recently added clients that were never reached. Call only on the thread of {@link #probeAgents}. */
    void tryNewAgents() {
        ClusterState state = record.get();
        if (state.isSeeded() && state.epoch().site() == site) {
            long since = clock.instant().minus(NEW_FOR).toEpochMilli() * 1000;
            knockAt(
                    state.resources(Resource.Type.CLIENT).stream()
                            .map(client -> client.resource().id())
                            .filter(id ->
                                    BackupFreshness.addedMicros(id) > since
                                            && isNeverReached(state, id))
                            .limit(KNOCKS)
                            .collect(Collectors.toSet()),
                    state);
        }
    }

    private boolean isNeverReached(ClusterState state, UUID client) {
        return state.backedMicros(client).isEmpty() && !reached.contains(client);
    }

    private void knockAt(Set<UUID> due, ClusterState state) {
        StateQueries lookup = StateQueries.in(state);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (UUID client : due) {
                watched(lookup, client)
                        .ifPresentOrElse(
                                address -> threads.execute(() -> knock(client, address)),
                                () -> silent.remove(client));
            }
        }
    }

    private void knock(UUID client, Endpoint address) {
        long now = clock.millis() * 1000;
        if (listens.test(address)) {
            reached.add(client);
            silent.remove(client);
        } else {
            silent.merge(
                    client,
                    new Silence(address, now, now),
                    (was, is) ->
                            was.address().equals(address)
                                    ? new Silence(address, was.sinceMicros(), now)
                                    : is);
        }
    }

    /** The address of a client's agent, if it was not revoked since its last backup, and is scheduled at this site or was never reached. */
    private Optional<Endpoint> watched(StateQueries lookup, UUID id) {
        ClusterState state = lookup.state();
        return lookup.client(id)
                .filter(client -> state.epoch().site() == site && !client.view().roaming())
                .filter(_ -> !state.revokedSince().test(id, state.backedMicros(id).orElse(0L)))
                .filter(client -> lookup.unbacked(client, site).isEmpty())
                .filter(client ->
                        JobScheduler.schedule(lookup, client).isPresent()
                                || isNeverReached(state, id))
                .flatMap(client -> lookup.at(client.view().address(), site));
    }

    /** Returns a health fact, sorted by name, for each agent that has missed more than one probe and made no backup since. */
    public Stream<Fact> facts() {
        return facts(StateQueries.in(record.get()));
    }

    /** Like {@link #healthFacts()}, limited to the clients that {@code queries} lists. */
    public Stream<Fact> facts(StateQueries lookup) {
        if (silent.isEmpty()) {
            return Stream.empty();
        }
        return lookup.clients().stream()
                .flatMap(client ->
                        Optional.ofNullable(silent.get(client.id()))
                                .flatMap(silence -> fact(lookup, client.id(), silence))
                                .stream())
                .sorted(Comparator.comparing(Fact.AgentSilent::client))
                .map(Fact.class::cast);
    }

    private Optional<Fact.AgentSilent> fact(StateQueries lookup, UUID id, Silence silence) {
        return watched(lookup, id)
                .filter(silence.address()::equals)
                .filter(_ -> silence.triedMicros() > silence.sinceMicros())
                .filter(_ -> lookup.state().backedMicros(id).orElse(0L) < silence.triedMicros())
                .flatMap(_ -> lookup.client(id))
                .map(client ->
                        new Fact.AgentSilent(
                                client.view().name(),
                                silence.address(),
                                silence.sinceMicros(),
                                isNeverReached(lookup.state(), id)));
    }

    @Override
    public void close() {
        thread.close();
    }
}
