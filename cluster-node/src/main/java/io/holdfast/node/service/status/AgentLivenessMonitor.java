package io.holdfast.node.service.status;

import io.holdfast.common.OwnedThreads;
import io.holdfast.common.Retry;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.schedule.JobScheduler;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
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
    static final int PROBE_BATCH_SIZE = 50;

    private static final Logger LOG = LoggerFactory.getLogger(AgentLivenessMonitor.class);

    /** New agents are probed more often, because the person installing them is watching the status. */
    private static final Duration NEW_AGENT_INTERVAL = Duration.ofSeconds(3);

    private static final Duration NEW_AGENT_MAX_AGE = Duration.ofHours(1);

    private record Outage(Endpoint address, long sinceMicros, long triedMicros) {}

    private final Site site;
    private final Supplier<ClusterState> clusterState;
    private final Predicate<Endpoint> isListening;
    private final InstantSource clock;
    private final Map<UUID, Outage> silentClients = new ConcurrentHashMap<>();

    /** Clients without a backup whose agents have answered this node. */
    private final Set<UUID> reachedNewClients = ConcurrentHashMap.newKeySet();

    private final OwnedThreads thread = new OwnedThreads();

    /** Index of the next client to probe. */
    private int cursor;

    AgentLivenessMonitor(
            Site site, Supplier<ClusterState> clusterState, Predicate<Endpoint> isListening, InstantSource clock) {
        this.site = site;
        this.clusterState = clusterState;
        this.isListening = isListening;
        this.clock = clock;
    }

    /** Creates and starts the monitor for a node of the given site. */
    public static AgentLivenessMonitor start(Site site, Supplier<ClusterState> clusterState, Timing timing) {
        AgentLivenessMonitor monitor =
                new AgentLivenessMonitor(site, clusterState, NodeRpcClients::isListening, timing.clock());
        monitor.thread.start("agent-watch", () -> monitor.run(timing.durationOf(Timing.Wait.AGENT_PROBE)));
        return monitor;
    }

    private void run(Duration period) {
        long last = System.nanoTime();
        while (Retry.trySleep(Collections.min(List.of(NEW_AGENT_INTERVAL, period)))) {
            try {
                if (System.nanoTime() - last < period.toNanos()) {
                    probeNewAgents();
                } else {
                    last = System.nanoTime();
                    probeAgents();
                }
            } catch (RuntimeException e) {
                LOG.warn("Cannot monitor agents: {}", e.toString());
            }
        }
    }

    /** Probes the least recently probed agents, among the unreachable and among all. Not thread-safe. */
    void probeAgents() {
        ClusterState state = clusterState.get();
        if (!state.isSeeded() || state.epoch().site() != site) {
            silentClients.clear();
            return;
        }
        Set<UUID> due = new HashSet<>();
        silentClients.entrySet().stream()
                .sorted(Comparator.comparingLong(one -> one.getValue().triedMicros()))
                .limit(PROBE_BATCH_SIZE)
                .forEach(one -> due.add(one.getKey()));
        List<VersionedResource> clients = state.resources(Resource.Type.CLIENT);
        for (int n = Math.min(PROBE_BATCH_SIZE, clients.size()); n > 0; n--) {
            cursor %= clients.size();
            due.add(clients.get(cursor++).resource().id());
        }
        reachedNewClients.removeIf(client -> state.lastGoodBackupMicros(client).isPresent()
                || state.resource(client).isEmpty());
        probeAll(due, state);
    }

    /** Probes the agents of recently added clients that were never reached. Call only on the thread of {@link #probeAgents}. */
    void probeNewAgents() {
        ClusterState state = clusterState.get();
        if (state.isSeeded() && state.epoch().site() == site) {
            long since = Micros.of(clock.instant().minus(NEW_AGENT_MAX_AGE));
            probeAll(
                    state.resources(Resource.Type.CLIENT).stream()
                            .map(client -> client.resource().id())
                            .filter(id -> BackupStartTimes.addedMicros(id) > since && isNeverReached(state, id))
                            .limit(PROBE_BATCH_SIZE)
                            .collect(Collectors.toSet()),
                    state);
        }
    }

    private boolean isNeverReached(ClusterState state, UUID client) {
        return state.lastGoodBackupMicros(client).isEmpty() && !reachedNewClients.contains(client);
    }

    private void probeAll(Set<UUID> due, ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (UUID client : due) {
                monitoredAddress(queries, client)
                        .ifPresentOrElse(
                                address -> threads.execute(() -> probe(client, address)),
                                () -> silentClients.remove(client));
            }
        }
    }

    private void probe(UUID client, Endpoint address) {
        long now = Micros.now(clock);
        if (isListening.test(address)) {
            reachedNewClients.add(client);
            silentClients.remove(client);
        } else {
            silentClients.merge(
                    client,
                    new Outage(address, now, now),
                    (was, is) -> was.address().equals(address) ? new Outage(address, was.sinceMicros(), now) : is);
        }
    }

    /** The address of a client's agent, if it was not revoked since its last backup, and is scheduled at this site or was never reached. */
    private Optional<Endpoint> monitoredAddress(StateQueries queries, UUID id) {
        ClusterState state = queries.state();
        return queries.client(id)
                .filter(client -> state.epoch().site() == site && !client.view().roaming())
                .filter(_ -> !state.revokedSince()
                        .test(id, state.lastGoodBackupMicros(id).orElse(0L)))
                .filter(client -> queries.noBackupReason(client, site).isEmpty())
                .filter(client ->
                        JobScheduler.backupScheduleOf(queries, client).isPresent() || isNeverReached(state, id))
                .flatMap(client -> queries.addressAt(client.view().address(), site));
    }

    /** Returns a health fact, sorted by name, for each agent that has missed more than one probe and made no backup since. */
    public Stream<Fact> healthFacts() {
        return healthFacts(StateQueries.of(clusterState.get()));
    }

    /** Like {@link #healthFacts()}, limited to the clients that {@code queries} lists. */
    public Stream<Fact> healthFacts(StateQueries queries) {
        if (silentClients.isEmpty()) {
            return Stream.empty();
        }
        return queries.clients().stream()
                .flatMap(client -> Optional.ofNullable(silentClients.get(client.id()))
                        .flatMap(silence -> fact(queries, client.id(), silence))
                        .stream())
                .sorted(Comparator.comparing(Fact.AgentSilent::client))
                .map(Fact.class::cast);
    }

    private Optional<Fact.AgentSilent> fact(StateQueries queries, UUID id, Outage silence) {
        return monitoredAddress(queries, id)
                .filter(silence.address()::equals)
                .filter(_ -> silence.triedMicros() > silence.sinceMicros())
                .filter(_ -> queries.state().lastGoodBackupMicros(id).orElse(0L) < silence.triedMicros())
                .flatMap(_ -> queries.client(id))
                .map(client -> new Fact.AgentSilent(
                        client.name(), silence.address(), silence.sinceMicros(), isNeverReached(queries.state(), id)));
    }

    @Override
    public void close() {
        thread.close();
    }
}
