package io.holdfast.node.service.status;

import io.holdfast.node.alerts.AlertDispatcher;
import io.holdfast.node.alerts.HealthSnapshot;
import io.holdfast.node.api.AdminReportReader;
import io.holdfast.node.api.AlertApi.AlertTrial;
import io.holdfast.node.api.AlertApi.AlertTried;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import java.security.PrivateKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodically feeds the cluster's health to this node's {@link AlertDispatcher}, and has all nodes send test alerts. */
public final class AlertService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AlertService.class);
    private static final Duration BUSY_INTERVAL = Duration.ofSeconds(5);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(30);

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private final String nodeId;
    private final RaftClusterStateStore stateStore;
    private final PeerMonitor peerMonitor;
    private final AlertDispatcher dispatcher;

    /**
     * @param key the private key of this node's certificate
     * @param api the source of reports, which is assembled after this service has started
     */
    public AlertService(
            NodeConfig config,
            PrivateKey key,
            RaftClusterStateStore stateStore,
            PeerMonitor peerMonitor,
            Supplier<NodeApi> api,
            Timing timing) {
        this.nodeId = config.node();
        this.stateStore = stateStore;
        this.peerMonitor = peerMonitor;
        this.dispatcher = new AlertDispatcher(
                nodeId,
                config.data(),
                key,
                stateStore::submit,
                scope -> AdminReportReader.read(api.get(), scope, timing.clock().instant()),
                executor,
                timing);
    }

    /** Starts the periodic health checks. */
    public void start(SiteStateMachineDriver controller, HealthCollector collector) {
        executor.execute(() -> {
            long began = System.nanoTime();
            while (!executor.isShutdown()) {
                try {
                    controller.idleBackoff().sleep(BUSY_INTERVAL, IDLE_INTERVAL);
                    if (controller.state().config().isOwnSiteLeaving()) {
                        continue; // a node that is being removed has an outdated view of the
                        // cluster
                    }
                    dispatcher.dispatch(
                            stateStore.state(),
                            () -> snapshot(controller, collector),
                            Duration.ofNanos(System.nanoTime() - began));
                } catch (InterruptedException e) {
                    return;
                } catch (RuntimeException e) {
                    LOG.warn("Checking for alerts failed; retrying", e);
                }
            }
        });
    }

    private HealthSnapshot snapshot(SiteStateMachineDriver controller, HealthCollector collector) {
        boolean led = controller.isServing();
        ClusterState state = stateStore.state();
        List<Need> needs = collector.needsWithOwnAlarms();
        Set<String> silent = new HashSet<>();
        Map<String, Set<String>> peers = new HashMap<>();
        for (PeerMonitor.PeerStatus seen : peerMonitor.all()) {
            String node = seen.node().id();
            if (seen.reachable()) {
                seen.description()
                        .filter(d -> d.epoch().isPresent())
                        .ifPresent(d -> peers.put(
                                node,
                                d.machine().unsentAlerts().stream()
                                        .map(HostHealthReport.UnsentAlert::alert)
                                        .collect(Collectors.toSet())));
            } else if (state.mbr()
                    .flatMap(m -> m.siteOf(node))
                    .filter(state::isAbandoned)
                    .isEmpty()) {
                silent.add(node);
            }
        }
        // Check leadership before and after, because only the leader knows some findings.
        HealthSnapshot.Leader leader = led && controller.isServing()
                ? HealthSnapshot.Leader.SELF
                : controller.activeLeader().isPresent() ? HealthSnapshot.Leader.OTHER : HealthSnapshot.Leader.NONE;
        return new HealthSnapshot(state, needs, leader, silent, peers);
    }

    public List<HostHealthReport.UnsentAlert> unsentAlerts() {
        return dispatcher.unsentAlerts();
    }

    List<AlertTried> sendTestAlert(AlertTrial trial, Function<NodeAddress, NodeApi> nodes) {
        ClusterState state = stateStore.state();
        String name = trial.alert();
        Resource alert = state.resource(Resource.Type.ALERT, name)
                .orElseThrow(() ->
                        ApiException.notFound("Node " + nodeId + " knows no alert " + name, "See: holdfast alert list"))
                .resource();
        Mbr mbr = StateQueries.of(state).mbr();
        List<AlertTried> all = new ArrayList<>();
        all.add(new AlertTried(
                name, nodeId, dispatcher.sendTest(mbr.name(), alert).orElse(null)));
        if (!LeaderRouter.isForwarded()) {
            for (PeerMonitor.PeerStatus other : peerMonitor.pollAll()) {
                try {
                    all.addAll(
                            other.reachable()
                                    ? nodes.apply(other.node()).testAlert(trial)
                                    : List.of(new AlertTried(name, other.node().id(), "the node does not answer")));
                } catch (ApiException e) {
                    all.add(new AlertTried(name, other.node().id(), String.valueOf(e.getMessage())));
                }
            }
        }
        return all;
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
