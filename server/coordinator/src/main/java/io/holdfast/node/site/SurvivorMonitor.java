package io.holdfast.node.site;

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

    private static final Duration POLL = Duration.ofMillis(20);
    private static final Duration HANDSHAKE = Duration.ofSeconds(10);
    private static final int MOST_PROBES = 256;
    private static final int MOST_HANDSHAKES = 8;
    private static final int MOST_NAMES = 10;

    private final Site site;
    private final ClusterStateStore log;
    private final NodeRpcClients peers;
    private final BooleanSupplier serves;
    private final SurvivorProbes probes = new SurvivorProbes();
    private final Set<UUID> probing = ConcurrentHashMap.newKeySet();
    private final Semaphore connections = new Semaphore(MOST_PROBES, true);
    private final Semaphore handshakes = new Semaphore(MOST_HANDSHAKES, true);
    private final Semaphore news = new Semaphore(0);
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    /** @param isServing whether this node leads the active site */
    public SurvivorMonitor(
            Site site, ClusterStateStore log, NodeRpcClients peers, BooleanSupplier serves) {
        this.site = site;
        this.log = log;
        this.peers = peers;
        this.serves = serves;
    }

    public void start() {
        if (site == Site.DR) {
            threads.execute(this::run);
        }
    }

    private void run() {
        try {
            while (true) {
                var _ = news.tryAcquire(1, TimeUnit.SECONDS);
                var _ = news.drainPermits();
                try {
                    if (serves.getAsBoolean()) {
                        round();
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

    private void round() throws InterruptedException {
        StateQueries lookup = StateQueries.in(log.state());
        probe(lookup, probes.due(lookup, System.nanoTime()));
        Set<UUID> survivors = probes.survivors(lookup, System.nanoTime());
        // Do not write during a switchover, which waits for the cluster state to stop changing.
        if (!survivors.equals(lookup.state().survivors()) && lookup.state().draining().isEmpty()) {
            log.submit(lookup.assuming(survivors).suspensions(site));
            LOG.info("{} without a stand-in answer DR", Counts.of(survivors.size(), "client"));
            // Each write lists all clients, so a large fleet's answers are collected for a while.
            Thread.sleep(lookup.clients().size());
        }
    }

    private void probe(StateQueries lookup, List<Client> clients) {
        Epoch epoch = lookup.state().epoch();
        for (Client client : clients) {
            if (probing.add(client.id())) {
                threads.execute(() -> probe(client, epoch));
            }
        }
    }

    private void probe(Client client, Epoch epoch) {
        try {
            boolean before = probes.hasAnswered(client);
            // Handshake only once, since it costs as much as fifty connects. Each job checks the
            // certificate anyway.
            boolean answers =
                    limited(connections, () -> NodeRpcClients.listens(client.view().address()))
                            && (before
                                    || limited(
                                            handshakes,
                                            () ->
                                                    peers.answers(
                                                            client.view().address(),
                                                            client.id(),
                                                            HANDSHAKE)));
            probes.record(client, epoch, answers, System.nanoTime());
            if (answers && !StateQueries.in(log.state()).isSurvivor(client)) {
                news.release();
            }
        } catch (InterruptedException e) {
            // The monitor was closed.
        } finally {
            probing.remove(client.id());
        }
    }

    private static boolean limited(Semaphore places, BooleanSupplier work)
            throws InterruptedException {
        places.acquire();
        try {
            return work.getAsBoolean();
        } finally {
            places.release();
        }
    }

    private boolean standsBy(StateQueries lookup) {
        return site == Site.DR
                && lookup.state().isSeeded()
                && lookup.state().epoch().site() != site;
    }

    /** The cluster state as it would be after a failover, by the probes of the last pre-flight. */
    public StateQueries expected(StateQueries lookup) {
        return standsBy(lookup)
                ? lookup.assuming(probes.answering(lookup, System.nanoTime()))
                : lookup;
    }

    /** Runs a pre-flight while probing the clients, and lists those that respond as still backed up after a failover. */
    public PreflightView preflight(Supplier<PreflightView> check) {
        StateQueries before = StateQueries.in(log.state());
        if (!standsBy(before) || before.possibleSurvivors().isEmpty()) {
            return check.get();
        }
        long began = System.nanoTime();
        probe(before, probes.dueForPreflight(before, began));
        PreflightView view = check.get();
        await(began, probing::isEmpty);
        StateQueries after = expected(before);
        List<String> names =
                after.clients().stream()
                        .filter(after::isSurvivor)
                        .map(c -> c.view().name())
                        .toList();
        String seen =
                "own agents answer for %d of %s without a stand-in%s%s"
                        .formatted(
                                names.size(),
                                Counts.of(before.possibleSurvivors().size(), "client"),
                                names.isEmpty() || names.size() > MOST_NAMES
                                        ? ""
                                        : ": " + String.join(", ", names),
                                probing.isEmpty() ? "" : "; still waiting for " + probing.size());
        return view.withClients(
                        ApiViewFactory.goOn(after, site),
                        ApiViewFactory.suspended(after, site),
                        ApiViewFactory.unmapped(after, site))
                .alsoSeen(List.of(seen));
    }

    /** Completes a failover's report with the clients that answer at once. The site is active meanwhile. */
    public FailoverView completed(FailoverView view) {
        if (site != Site.DR) {
            return view;
        }
        long began = System.nanoTime();
        StateQueries before = StateQueries.in(log.state());
        probe(before, probes.due(before, began));
        await(began, () -> probes.isSettled(StateQueries.in(log.state()), System.nanoTime()));
        StateQueries after = StateQueries.in(log.state());
        return view.withClients(
                ApiViewFactory.rewritten(after),
                ApiViewFactory.goOn(after, site),
                ApiViewFactory.suspended(after, site));
    }

    /** Completes the report of a switchover to DR with the clients that answer DR at once. */
    public SwitchoverView completed(SwitchoverView view) {
        if (!view.to().equals(Site.DR.word()) || log.state().epoch().site() != Site.DR) {
            return view;
        }
        int possible = StateQueries.in(log.state()).possibleSurvivors().size();
        await(System.nanoTime(), () -> log.state().survivors().size() >= possible);
        StateQueries after = StateQueries.in(log.state());
        return view.withClients(
                ApiViewFactory.rewritten(after), ApiViewFactory.suspended(after, Site.DR));
    }

    private void await(long began, BooleanSupplier done) {
        try {
            while (!done.getAsBoolean() && System.nanoTime() - began < COMMAND_WAIT.toNanos()) {
                Thread.sleep(POLL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
