package io.holdfast.node.site;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the <i>survivors</i>: clients without a stand-in whose own agent answers DR. While DR is active, its leader probes them and
 * records them in the cluster state; before that, a DR node probes only for a pre-flight. Idle at other sites. Thread-safe.
 */
public final class SurvivorMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SurvivorMonitor.class);

    /** How long a command waits for probes. Clients that answer later are admitted all the same. */
    private static final Duration COMMAND_WAIT = Duration.ofSeconds(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_CONCURRENT_PROBES = 256;
    private static final int MAX_CONCURRENT_HANDSHAKES = 8;
    private static final int MAX_NAMED_CLIENTS = 10;

    private final Site site;
    private final ClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final BooleanSupplier isServing;
    private final SurvivorProbes probes = new SurvivorProbes();
    private final Set<UUID> probesInFlight = ConcurrentHashMap.newKeySet();
    private final Semaphore connectPermits = new Semaphore(MAX_CONCURRENT_PROBES, true);
    private final Semaphore handshakePermits = new Semaphore(MAX_CONCURRENT_HANDSHAKES, true);
    private final Semaphore wakeUp = new Semaphore(0);
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    /** @param isServing whether this node leads the active site */
    public SurvivorMonitor(
            Site site, ClusterStateStore stateStore, NodeRpcClients rpcClients, BooleanSupplier isServing) {
        this.site = site;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.isServing = isServing;
    }

    public void start() {
        if (site == Site.DR) {
            executor.execute(this::run);
        }
    }

    private void run() {
        try {
            while (true) {
                var _ = wakeUp.tryAcquire(1, TimeUnit.SECONDS);
                var _ = wakeUp.drainPermits();
                try {
                    if (isServing.getAsBoolean()) {
                        runOnce();
                    }
                } catch (ApiException e) {
                    LOG.info("The surviving clients are not recorded yet: {}", e.getMessage());
                } catch (RuntimeException e) {
                    LOG.warn("Cannot look for surviving clients", e);
                }
            }
        } catch (InterruptedException e) {
            // The monitor was closed.
        }
    }

    private void runOnce() throws InterruptedException {
        StateQueries queries = stateStore.queries();
        probe(queries, probes.dueClients(queries, System.nanoTime()));
        Set<UUID> survivors = probes.survivors(queries, System.nanoTime());
        // Do not write during a switchover, which waits for the cluster state to stop changing.
        if (!survivors.equals(queries.state().survivors())
                && queries.state().pendingSwitchover().isEmpty()) {
            stateStore.submit(queries.withSurvivors(survivors).suspensionCommand(site));
            LOG.info("{} without a stand-in answer DR", Counts.of(survivors.size(), "client"));
            // Each write lists all clients, so a large fleet's answers are collected for a while.
            Thread.sleep(queries.clients().size());
        }
    }

    private void probe(StateQueries queries, List<Client> clients) {
        Epoch epoch = queries.state().epoch();
        for (Client client : clients) {
            if (probesInFlight.add(client.id())) {
                executor.execute(() -> probe(client, epoch));
            }
        }
    }

    private void probe(Client client, Epoch epoch) {
        try {
            Endpoint at = client.view().address();
            BooleanSupplier handshake = () -> rpcClients.isAgentReachable(at, client.id(), HANDSHAKE_TIMEOUT);
            boolean before = probes.hasAnswered(client);
            // Handshake only once, since it costs as much as fifty connects. Each job checks the
            // certificate anyway.
            boolean answers = withPermit(connectPermits, () -> NodeRpcClients.isListening(at))
                    && (before || withPermit(handshakePermits, handshake));
            probes.record(client, epoch, answers, System.nanoTime());
            if (answers && !stateStore.queries().isSurvivor(client)) {
                wakeUp.release();
            }
        } catch (InterruptedException e) {
            // The monitor was closed.
        } finally {
            probesInFlight.remove(client.id());
        }
    }

    private static boolean withPermit(Semaphore permits, BooleanSupplier work) throws InterruptedException {
        permits.acquire();
        try {
            return work.getAsBoolean();
        } finally {
            permits.release();
        }
    }

    private boolean isStandbyDr(StateQueries queries) {
        return site == Site.DR && queries.state().isSeeded() && queries.activeSite() != site;
    }

    /** The cluster state as it would be after a failover, by the probes of the last pre-flight. */
    public StateQueries withExpectedSurvivors(StateQueries queries) {
        return isStandbyDr(queries)
                ? queries.withSurvivors(probes.reachableClients(queries, System.nanoTime()))
                : queries;
    }

    /** Runs a pre-flight while probing the clients, and lists those that respond as still backed up after a failover. */
    public PreflightView preflight(Supplier<PreflightView> check) {
        StateQueries before = stateStore.queries();
        if (!isStandbyDr(before) || before.possibleSurvivors().isEmpty()) {
            return check.get();
        }
        Retry retry = Retry.upTo(COMMAND_WAIT, POLL_INTERVAL);
        probe(before, probes.dueForPreflight(before, System.nanoTime()));
        PreflightView view = check.get();
        var _ = retry.until(probesInFlight::isEmpty);
        StateQueries after = withExpectedSurvivors(before);
        List<String> names = after.clients().stream()
                .filter(after::isSurvivor)
                .map(c -> c.name())
                .toList();
        String seen = "own agents answer for %d of %s without a stand-in%s%s"
                .formatted(
                        names.size(),
                        Counts.of(before.possibleSurvivors().size(), "client"),
                        names.isEmpty() || names.size() > MAX_NAMED_CLIENTS ? "" : ": " + String.join(", ", names),
                        probesInFlight.isEmpty() ? "" : "; still waiting for " + probesInFlight.size());
        return view.withClients(
                        ApiViewFactory.backedUpClients(after, site),
                        ApiViewFactory.suspendedClients(after, site),
                        ApiViewFactory.unmappedIdentifiers(after, site))
                .alsoSeen(List.of(seen));
    }

    /** Completes a failover's report with the clients that answer at once. The site is active meanwhile. */
    public FailoverView withSurvivors(FailoverView view) {
        if (site != Site.DR) {
            return view;
        }
        StateQueries before = stateStore.queries();
        probe(before, probes.dueClients(before, System.nanoTime()));
        var _ = Retry.upTo(COMMAND_WAIT, POLL_INTERVAL)
                .until(() -> probes.areAllClassified(stateStore.queries(), System.nanoTime()));
        StateQueries after = stateStore.queries();
        return view.withClients(
                ApiViewFactory.resolvedIdentifiers(after),
                ApiViewFactory.backedUpClients(after, site),
                ApiViewFactory.suspendedClients(after, site));
    }

    /** Completes the report of a switchover to DR with the clients that answer DR at once. */
    public SwitchoverView withSurvivors(SwitchoverView view) {
        if (!view.to().equals(Site.DR.word()) || stateStore.state().epoch().site() != Site.DR) {
            return view;
        }
        int possible = stateStore.queries().possibleSurvivors().size();
        var _ = Retry.upTo(COMMAND_WAIT, POLL_INTERVAL)
                .until(() -> stateStore.state().survivors().size() >= possible);
        StateQueries after = stateStore.queries();
        return view.withClients(
                ApiViewFactory.resolvedIdentifiers(after), ApiViewFactory.suspendedClients(after, Site.DR));
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
